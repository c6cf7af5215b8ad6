#include "adapters/backup/packed.hpp"

#include <algorithm>
#include <memory>

#include "adapters/base/sha256.hpp"
#include "adapters/object_store/packing.hpp"
#include "adapters/object_store/program_filter.hpp"

namespace quorate::backup {
namespace {

// A skippable frame (RFC 8878, 3.1.2) of 64 bytes.
constexpr std::string_view signature_frame("\x51\x2a\x4d\x18\x40\0\0\0", 8);

// The name binds the object to its snapshot and to its place among the others.
std::string signed_part_of(const std::string& object, const std::string& sha256) {
    return "quorate object\n" + object + "\n" + sha256;
}

Result<void> read_bounded(store::ObjectStore& store, const Packed& packed, const store::Sink& to) {
    std::uint64_t size = 0;
    return store.read(packed.object, [&](std::string_view bytes) -> Result<void> {
        size += bytes.size();
        if (size > packed.stored_max) return refused("is damaged: it is too large", packed.object);
        return to(bytes);
    });
}

// Gives the object without its signature, and nothing unless that holds.
Result<void> read_signed(store::ObjectStore& store, const Packed& packed, const store::Sink& to) {
    std::string whole;
    QUORATE_TRY(read_bounded(store, packed, [&](std::string_view bytes) {
        whole += bytes;
        return Result<void>();
    }));
    const std::size_t frame_size = signature_frame.size() + pki::signature_size;
    const std::string_view body(whole.data(), whole.size() - std::min(whole.size(), frame_size));
    const std::string_view frame = std::string_view(whole).substr(body.size());
    Sha256 hash;
    hash.add(body);
    const std::string sha256 = hex_of(hash.finish());
    if (!packed.sha256.empty() && sha256 != packed.sha256)
        return refused("is damaged or forged: it has changed since the new key endorsed it",
                       packed.object);
    if (!frame.starts_with(signature_frame) ||
        !pki::is_signed_by(packed.signer, signed_part_of(packed.object, sha256),
                           frame.substr(signature_frame.size())))
        return refused("is damaged or forged: it lacks the signature of its snapshot's key",
                       packed.object);
    return to(body);
}

Result<void> read_stored(store::ObjectStore& store, const Packed& packed, const store::Sink& to) {
    return packed.signer.empty() ? read_bounded(store, packed, to) : read_signed(store, packed, to);
}

Result<void> check_sha256(const Packed& packed, const std::string& found) {
    if (packed.sha256.empty() || found == packed.sha256) return {};
    return refused("is damaged: its SHA-256 does not match the manifest", packed.object);
}

Result<void> pack(const Give& give, const store::Sink& to) {
    store::Packer packer(to);
    auto given = give([&](std::string_view bytes) { return packer.write(bytes); });
    return given ? packer.finish() : given;
}

Result<void> encrypt(const Give& give, const std::vector<std::string>& public_keys,
                     const store::Sink& to) {
    std::vector<std::string> command{"age", "--encrypt"};
    for (const std::string& key : public_keys)
        command.insert(command.end(), {"--recipient", key});
    auto age = QUORATE_TRY(store::ProgramFilter::start(command, to));
    auto given = give([&](std::string_view bytes) { return age->write(bytes); });
    return given ? age->finish() : given;
}

// `give`: writes compressed bytes.
Result<Stored> put_protected(store::ObjectStore& store, const std::string& name,
                             const std::vector<std::string>& public_keys, const Give& give,
                             const pki::SigningKey& key) {
    auto upload = QUORATE_TRY(store.create(name));
    Sha256 hash;
    Stored stored;
    const store::Sink sink = [&](std::string_view bytes) {
        hash.add(bytes);
        stored.size += bytes.size();
        return upload->write(bytes);
    };
    QUORATE_TRY(public_keys.empty() ? give(sink) : encrypt(give, public_keys, sink));
    stored.sha256 = hex_of(hash.finish());
    if (!key.pem.empty()) {
        const auto signature = QUORATE_TRY(pki::sign(key, signed_part_of(name, stored.sha256)));
        const std::string frame = std::string(signature_frame) + signature;
        QUORATE_TRY(upload->write(frame));
        stored.size += frame.size();
    }
    QUORATE_TRY(upload->finish());
    return stored;
}

// Gives the compressed bytes.
Result<void> read_decrypted(store::ObjectStore& store, const Packed& packed,
                            const std::filesystem::path& private_key, const store::Sink& to) {
    if (packed.encrypted && private_key.empty())
        return failure_of(FailureCause::needs_key,
                          "is encrypted; specify the private key file with --identity",
                          packed.object);
    std::unique_ptr<store::ProgramFilter> age;
    if (packed.encrypted) {
        auto started = QUORATE_TRY(store::ProgramFilter::start_decryption(private_key, to));
        age = std::move(started);
    }
    Sha256 hash;
    const store::Sink take = [&](std::string_view bytes) {
        if (!packed.sha256.empty()) hash.add(bytes);
        return age ? age->write(bytes) : to(bytes);
    };
    const auto explained = [&](const Failure& failure) {
        if (failure.what.find("no identity matched") == std::string::npos)
            return std::unexpected(failure);
        return failure_of(FailureCause::needs_key,
                          "was not encrypted to the key in " + private_key.string() +
                              "; give another file with --identity",
                          packed.object);
    };
    if (auto read = read_stored(store, packed, take); !read) return explained(read.error());
    QUORATE_TRY(check_sha256(packed, hex_of(hash.finish())));
    if (age)
        if (auto whole = age->finish(); !whole) return explained(whole.error());
    return {};
}

// `give`: writes the compressed bytes.
Result<void> unpack(const Give& give, const Packed& packed, const store::Sink& to) {
    std::uint64_t unpacked = 0;
    store::Unpacker unpacker([&](std::string_view bytes) -> Result<void> {
        unpacked += bytes.size();
        if (unpacked <= packed.unpacked_max) return to(bytes);
        return refused("is damaged: it unpacks to more than the " +
                           std::to_string(packed.unpacked_max) + " bytes that it may have",
                       packed.object);
    });
    auto read = give([&](std::string_view bytes) { return unpacker.write(bytes); });
    if (read) read = unpacker.finish();
    if (read || read.error().where != "zstd") return read;
    return refused("is damaged: " + read.error().what, packed.object);
}

}  // namespace

Result<Stored> put_packed(store::ObjectStore& store, const std::string& name,
                          const std::vector<std::string>& public_keys, const Give& give,
                          const pki::SigningKey& key) {
    return put_protected(
        store, name, public_keys, [&](const store::Sink& to) { return pack(give, to); }, key);
}

Result<Stored> put_compressed(store::ObjectStore& store, const std::string& name,
                              const std::vector<std::string>& public_keys,
                              std::string_view compressed, const pki::SigningKey& key) {
    return put_protected(
        store, name, public_keys, [&](const store::Sink& to) { return to(compressed); }, key);
}

Result<std::string> verify_packed(store::ObjectStore& store, const Packed& packed) {
    Sha256 hash;
    const store::Sink take = [&](std::string_view bytes) {
        hash.add(bytes);
        return Result<void>();
    };
    QUORATE_TRY(read_stored(store, packed, take));
    std::string sha256 = hex_of(hash.finish());
    QUORATE_TRY(check_sha256(packed, sha256));
    return sha256;
}

Result<void> read_packed(store::ObjectStore& store, const Packed& packed,
                         const std::filesystem::path& private_key, const store::Sink& to) {
    return unpack(
        [&](const store::Sink& sink) { return read_decrypted(store, packed, private_key, sink); },
        packed, to);
}

Result<std::string> fetch_compressed(store::ObjectStore& store, const Packed& packed,
                                     const std::filesystem::path& private_key) {
    std::string compressed;
    QUORATE_TRY(read_decrypted(store, packed, private_key, [&](std::string_view bytes) {
        compressed += bytes;
        return Result<void>();
    }));
    return compressed;
}

Result<void> decompress(std::string_view compressed, const Packed& packed, const store::Sink& to) {
    return unpack([&](const store::Sink& sink) { return sink(compressed); }, packed, to);
}

}  // namespace quorate::backup
