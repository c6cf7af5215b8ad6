// The key that signs a cluster's backups: Ed25519. It is not derived from the CA, so the public key
// that the cluster's owner keeps stays valid when the CA is replaced.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::pki {

// Its file in the directory of a cluster's certificates.
inline constexpr const char* signing_key_file = "backup-signing.key";
inline constexpr std::size_t signature_size = 64;  // in bytes

struct SigningKey {
    std::string pem = {};         // the private key; empty: there is none, and nothing is signed
    std::string public_key = {};  // "ed25519:" and 64 hexadecimal digits
    // Of a key that a lock-out has made. Both are lines before the key in `pem`.
    std::vector<std::string> replaced_keys = {};  // public ones, the newest first
    Instant made_at = {};                         // since the Unix epoch
};

Result<SigningKey> new_signing_key();
// The key that replaces the one in `former_pem`, which may be empty or damaged.
Result<SigningKey> next_signing_key(const std::string& former_pem, Instant wall);
// Refused: the text is not such a key. `where`: for errors.
Result<SigningKey> parse_signing_key(std::string pem, const std::string& where);
// Empty when there is no such file. Refused: it holds something else.
Result<SigningKey> read_signing_key(const std::filesystem::path& file);
// Of the private key in this file; empty when there is no such file.
Result<std::string> public_signing_key(const std::filesystem::path& file);

bool is_public_signing_key(std::string_view text);

Result<std::string> sign(const SigningKey& key, std::string_view message);
// False also when the public key or the signature is malformed.
bool is_signed_by(std::string_view public_key, std::string_view message,
                  std::string_view signature);

}  // namespace quorate::pki
