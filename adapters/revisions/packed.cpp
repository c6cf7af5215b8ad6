#include "adapters/revisions/packed.hpp"

#include <memory>

#include "adapters/base/sha256.hpp"
#include "adapters/store/packing.hpp"
#include "adapters/store/program_filter.hpp"

namespace quorate::revisions {
namespace {

Result<void> pack(const Give& give, const store::Sink& to) {
    store::Packer packer(to);
    auto given = give([&](std::string_view bytes) { return packer.write(bytes); });
    return given ? packer.finish() : given;
}

Result<void> pack_and_encrypt(const Give& give, const std::vector<std::string>& public_keys,
                              const store::Sink& to) {
    std::vector<std::string> command{"age", "--encrypt"};
    for (const std::string& key : public_keys)
        command.insert(command.end(), {"--recipient", key});
    auto age = store::ProgramFilter::start(command, to);
    if (!age) return tl::unexpected(age.error());
    auto packed = pack(give, [&](std::string_view bytes) { return (*age)->write(bytes); });
    return packed ? (*age)->finish() : packed;
}

}  // namespace

Result<Stored> put_packed(store::ObjectStore& store, const std::string& name,
                          const std::vector<std::string>& public_keys, const Give& give) {
    auto upload = store.create(name);
    if (!upload) return tl::unexpected(upload.error());
    Sha256 hash;
    Stored stored;
    const store::Sink sink = [&](std::string_view bytes) {
        hash.add(bytes);
        stored.size += bytes.size();
        return (*upload)->write(bytes);
    };
    const auto put =
        public_keys.empty() ? pack(give, sink) : pack_and_encrypt(give, public_keys, sink);
    if (!put) return tl::unexpected(put.error());
    if (auto finished = (*upload)->finish(); !finished) return tl::unexpected(finished.error());
    stored.sha256 = hex_of(hash.finish());
    return stored;
}

Result<void> read_packed(store::ObjectStore& store, const Packed& packed,
                         const std::filesystem::path& private_key, const store::Sink& to) {
    if (packed.encrypted && private_key.empty())
        return refused("is encrypted; specify the private key file with --identity", packed.object);
    store::Unpacker unpacker(to);
    const store::Sink unpack = [&](std::string_view bytes) { return unpacker.write(bytes); };
    std::unique_ptr<store::ProgramFilter> age;
    if (packed.encrypted) {
        auto started = store::ProgramFilter::start(
            {"age", "--decrypt", "--identity", private_key.string()}, unpack);
        if (!started) return tl::unexpected(started.error());
        age = std::move(*started);
    }
    Sha256 hash;
    auto read = store.read(packed.object, [&](std::string_view bytes) {
        if (!packed.sha256.empty()) hash.add(bytes);
        return age ? age->write(bytes) : unpack(bytes);
    });
    const auto damaged = [&](const Failure& failure) {
        return refused("is damaged: " + failure.what, packed.object);
    };
    if (!read) return read.error().where == "zstd" ? damaged(read.error()) : read;
    if (!packed.sha256.empty() && hex_of(hash.finish()) != packed.sha256)
        return refused("is damaged: its SHA-256 does not match the manifest", packed.object);
    if (age)
        if (auto whole = age->finish(); !whole) return whole;
    if (auto whole = unpacker.finish(); !whole) return damaged(whole.error());
    return {};
}

}  // namespace quorate::revisions
