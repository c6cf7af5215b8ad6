// Objects of a store that are compressed with zstd and, if wanted, encrypted with age. A snapshot
// is authenticated by the hash in its manifest. An object without a manifest of its own ends with a
// signature, in a frame that zstd skips.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/pki/signing_key.hpp"

namespace quorate::backup {

// As it lies in the store.
struct Stored {
    std::uint64_t size = 0;  // in bytes
    std::string sha256;      // in hex
};

using Give = std::function<Result<void>(const store::Sink& to)>;
// Stores what `give` writes. `public_keys`: of age or SSH; none: it is not encrypted. `key`: signs
// the object's name and bytes; empty: it is not signed.
Result<Stored> put_packed(store::ObjectStore& store, const std::string& name,
                          const std::vector<std::string>& public_keys, const Give& give,
                          const pki::SigningKey& key = {});

// The same for bytes that store::Packer has compressed already.
Result<Stored> put_compressed(store::ObjectStore& store, const std::string& name,
                              const std::vector<std::string>& public_keys,
                              std::string_view compressed, const pki::SigningKey& key);

struct Packed {
    std::string object;
    bool encrypted = false;
    std::string sha256;              // in hex; empty: not known
    std::uint64_t unpacked_max = 0;  // in bytes
    std::uint64_t stored_max = 0;    // in bytes
    // The public key of the signature at its end; empty: none is demanded. Then the whole object
    // is held in memory, because nothing is unpacked before the signature holds.
    std::string signer = {};
};
// Checks its SHA-256 and its signature, and unpacks nothing. Returns that SHA-256, which leaves the
// signature out. Refused: it is damaged or forged.
Result<std::string> verify_packed(store::ObjectStore& store, const Packed& packed);
// Refused: it is damaged, forged or too large, or it is encrypted and the key does not fit.
Result<void> read_packed(store::ObjectStore& store, const Packed& packed,
                         const std::filesystem::path& private_key, const store::Sink& to);
// Its two halves, for a reader that fetches on one thread and decompresses on another.
Result<std::string> fetch_compressed(store::ObjectStore& store, const Packed& packed,
                                     const std::filesystem::path& private_key);
Result<void> decompress(std::string_view compressed, const Packed& packed, const store::Sink& to);

}  // namespace quorate::backup
