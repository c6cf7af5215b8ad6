// Compressed snapshots: every byte comes back, and a damaged or cut one is refused.
#include "adapters/object_store/packing.hpp"

#include <gtest/gtest.h>
#include <zlib.h>
#include <zstd.h>

#include <random>

#include "adapters/object_store/inflater.hpp"

namespace quorate::store {
namespace {

Sink into(std::string& text) {
    return [&text](std::string_view bytes) {
        text += bytes;
        return Result<void>();
    };
}

std::string packed(const std::string& plain, std::size_t piece) {
    std::string text;
    Packer packer(into(text));
    for (std::size_t at = 0; at < plain.size(); at += piece)
        EXPECT_TRUE(packer.write(std::string_view(plain).substr(at, piece)));
    EXPECT_TRUE(packer.finish());
    return text;
}

Result<std::string> unpacked(const std::string& bytes, std::size_t piece) {
    std::string text;
    Unpacker unpacker(into(text));
    for (std::size_t at = 0; at < bytes.size(); at += piece)
        if (auto taken = unpacker.write(std::string_view(bytes).substr(at, piece)); !taken)
            return std::unexpected(taken.error());
    if (auto whole = unpacker.finish(); !whole) return std::unexpected(whole.error());
    return text;
}

// Half of it is noise, so that frames differ in size.
std::string content(std::size_t size) {
    std::mt19937 noise(7);
    std::string text(size, 'x');
    for (std::size_t i = 0; i < size; i += 2)
        text[i] = static_cast<char>(noise());
    return text;
}

constexpr std::size_t frame = 4 << 20;

TEST(Packing, GivesBackWhatItTookHoweverItIsCut) {
    for (const std::size_t size : {std::size_t{0}, std::size_t{1}, frame - 1, frame, 2 * frame + 5})
        for (const std::size_t piece : {std::size_t{4096}, std::size_t{1 << 20}}) {
            const std::string plain = content(size);
            const auto back = unpacked(packed(plain, piece), piece + 13);
            ASSERT_TRUE(back) << size << ": " << back.error().what;
            EXPECT_TRUE(*back == plain) << size;
        }
}

// The files of other programs end with their content; those of a Packer end with a table.
TEST(Packing, TakesAFileOfZstdThatEndsWithAFullBuffer) {
    const std::size_t buffer = ZSTD_DStreamOutSize();
    for (const std::size_t size : {buffer - 1, buffer, buffer + 1, 3 * buffer}) {
        const std::string plain = content(size);
        std::string file(ZSTD_compressBound(size), '\0');
        file.resize(ZSTD_compress(file.data(), file.size(), plain.data(), size, 1));
        for (const std::size_t piece : {std::size_t{1000}, file.size()}) {
            EXPECT_TRUE(unpacked(file, piece) == plain) << size;
            EXPECT_FALSE(unpacked(file.substr(0, file.size() - 1), piece)) << size;
        }
    }
}

TEST(Packing, TakesAFileOfZlibThatEndsWithAFullBuffer) {
    const std::string plain(std::size_t{2} << 20, 'x');
    std::string file(::compressBound(plain.size()), '\0');
    uLongf size = file.size();
    ASSERT_EQ(::compress(reinterpret_cast<Bytef*>(file.data()), &size,
                         reinterpret_cast<const Bytef*>(plain.data()), plain.size()),
              Z_OK);
    std::string text;
    Inflater inflater(Wrapping::gzip_or_zlib, into(text));
    EXPECT_TRUE(inflater.write(std::string_view(file).substr(0, size)));
    EXPECT_TRUE(inflater.finish());
    EXPECT_TRUE(text == plain);
}

TEST(Packing, RefusesWhatIsDamagedOrCut) {
    const std::string whole = packed(content(frame + 1000), 1 << 20);
    for (const std::size_t at : {std::size_t{10}, std::size_t{100'000}, std::size_t{2'000'000}}) {
        std::string damaged = whole;
        damaged[at] = static_cast<char>(damaged[at] ^ 4);
        EXPECT_FALSE(unpacked(damaged, 1 << 16)) << at;
    }
    EXPECT_FALSE(unpacked(whole.substr(0, 1'000'000), 1 << 16));
    EXPECT_FALSE(unpacked("no zstd at all", 1 << 16));
}

}  // namespace
}  // namespace quorate::store
