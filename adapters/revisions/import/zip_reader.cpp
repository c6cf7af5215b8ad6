#include "adapters/revisions/import/zip_reader.hpp"

#include <zlib.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "adapters/disk/bytes.hpp"
#include "adapters/object_store/inflater.hpp"

namespace quorate::revisions {
namespace {

constexpr const char* of_zip = "zip";
constexpr std::size_t zip_header_size = 30;     // without the name and the extra fields
constexpr std::uint64_t zip_wide = 0xFFFFFFFF;  // in place of a size that needs 64 bits

// The compressed size in the extra field of zip64: APPNOTE.TXT 4.5.3
std::optional<std::uint64_t> zip64_size(std::string_view extras) {
    while (extras.size() >= 4) {
        const std::string_view field = extras.substr(4, disk::load_le16(extras.substr(2)));
        if (disk::load_le16(extras) == 1 && field.size() >= 16)
            return disk::load_le64(field.substr(8));
        extras.remove_prefix(4 + field.size());
    }
    return std::nullopt;
}

std::unexpected<Failure> unusual_zip() {
    return failure_of(FailureCause::input,
                      "is a zip archive of an unusual kind; unpack all of it first");
}

}  // namespace

struct ZipReader::Parts {
    enum class Expects : std::uint8_t { header, content, descriptor, nothing };

    // Moves bytes to `held`. True: it has `size` of them.
    bool hold(std::size_t size, std::string_view& bytes) {
        const std::string_view taken = bytes.substr(0, size - std::min(size, held.size()));
        held += taken;
        bytes.remove_prefix(taken.size());
        return held.size() >= size;
    }

    Result<void> take_header(std::string_view& bytes) {
        if (!hold(4, bytes)) return {};
        if (held == "PK\x01\x02") {  // the list of all files, which ends the archive
            expects = Expects::nothing;
            return {};
        }
        if (!held.starts_with("PK\x03\x04")) return damage("an archive entry is damaged");
        if (!hold(zip_header_size, bytes)) return {};
        const auto number = [&](std::size_t at, std::size_t size) {
            return disk::load_le(std::string_view(held).substr(at), size);
        };
        const std::size_t name_size = number(26, 2);
        if (!hold(zip_header_size + name_size + number(28, 2), bytes)) return {};
        const auto wide_size =
            zip64_size(std::string_view(held).substr(zip_header_size + name_size));
        const bool is_encrypted = (number(6, 2) & 1) != 0;
        const std::uint64_t method = number(8, 2);
        has_descriptor = (number(6, 2) & 8) != 0;
        is_wide = wide_size.has_value();
        expected_crc = number(14, 4);
        left = number(18, 4) == zip_wide ? wide_size.value_or(zip_wide) : number(18, 4);
        const std::string name = std::exchange(held, {}).substr(zip_header_size, name_size);
        constexpr std::uint64_t stored = 0;
        constexpr std::uint64_t deflated = 8;
        if (is_encrypted || (method != stored && method != deflated)) return unusual_zip();
        lacks_size = method == stored && has_descriptor && left == 0;
        crc = 0;
        unpacked = 0;
        inflater.reset();
        if (method == deflated)
            inflater.emplace(store::Wrapping::none,
                             [this](std::string_view content) { return give(content); });
        expects = Expects::content;
        return see.begin(name);
    }

    Result<void> give(std::string_view content) {
        crc = ::crc32_z(crc, reinterpret_cast<const Bytef*>(content.data()), content.size());
        unpacked += content.size();
        return see.content(content);
    }

    Result<void> take_content(std::string_view& bytes) {
        if (inflater) {
            QUORATE_TRY(inflater->write(bytes));
            bytes.remove_prefix(bytes.size() - inflater->unused());
            if (!inflater->finish()) return {};
        } else {
            const std::string_view content = bytes.substr(0, left);
            bytes.remove_prefix(content.size());
            left -= content.size();
            QUORATE_TRY(content.empty() ? Result<void>() : give(content));
            if (left > 0) return {};
        }
        if (!has_descriptor) return end_file();
        expects = Expects::descriptor;
        return {};
    }

    // Go's zip writer, and any that writes to a pipe, puts checksum and sizes after the content.
    Result<void> take_descriptor(std::string_view& bytes) {
        if (!hold(4, bytes)) return {};
        const std::size_t signature = held.starts_with("PK\x07\x08") ? 4 : 0;
        if (!hold(signature + (is_wide || unpacked >= zip_wide ? 20 : 12), bytes)) return {};
        expected_crc = disk::load_le32(std::exchange(held, {}).substr(signature));
        return end_file();
    }

    Result<void> end_file() {
        if (crc != expected_crc) return damage("a file in it differs from its checksum");
        expects = Expects::header;
        return see.end();
    }

    // A stream does not show where a file ends that is neither compressed nor has its size before
    // it. Such a file is read as an empty one, so what follows proves no damage.
    Result<void> damage(const char* what) const {
        return lacks_size ? unusual_zip() : refused(what, of_zip);
    }

    TarReader::See see;
    Expects expects = Expects::header;
    std::string held;  // of a header or a descriptor, as much as arrived
    std::optional<store::Inflater> inflater;
    bool has_descriptor = false;
    bool is_wide = false;
    bool lacks_size = false;
    std::uint64_t left = 0;  // bytes of a file that is not compressed
    std::uint64_t unpacked = 0;
    std::uint64_t expected_crc = 0;
    uLong crc = 0;
};

ZipReader::ZipReader(TarReader::See see) : parts_(std::make_unique<Parts>()) {
    parts_->see = std::move(see);
}

ZipReader::~ZipReader() = default;

Result<void> ZipReader::write(std::string_view bytes) {
    using enum Parts::Expects;
    while (!bytes.empty() && parts_->expects != nothing) {
        QUORATE_TRY(parts_->expects == header    ? parts_->take_header(bytes)
                    : parts_->expects == content ? parts_->take_content(bytes)
                                                 : parts_->take_descriptor(bytes));
    }
    return {};
}

Result<void> ZipReader::finish() const {
    if (parts_->expects != Parts::Expects::nothing)
        return refused("the archive is truncated", of_zip);
    return {};
}

}  // namespace quorate::revisions
