#include "adapters/pki/password_digest.hpp"

#include <openssl/evp.h>

#include <array>
#include <vector>

#include "adapters/base/base64.hpp"
#include "adapters/base/random.hpp"
#include "adapters/pki/x509.hpp"

namespace quorate::pki {
namespace {

// A guess must cost no less than one against etcd's own hash, which is bcrypt with the cost 10.
constexpr int digest_iterations = 600'000;

// "SALT:HASH", by PBKDF2 with HMAC-SHA-256.
Result<std::string> salted_digest(const std::string& salt, const std::string& password) {
    const std::vector<unsigned char> salt_bytes(salt.begin(), salt.end());
    std::array<unsigned char, 32> hash{};
    if (PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt_bytes.data(),
                          static_cast<int>(salt_bytes.size()), digest_iterations, EVP_sha256(),
                          static_cast<int>(hash.size()), hash.data()) != 1)
        return refused(openssl_text(), "the digest of the password");
    return salt + ":" + to_base64(std::string(hash.begin(), hash.end()));
}

}  // namespace

Result<std::string> password_digest(const std::string& password) {
    return salted_digest(std::to_string(random_number()) + std::to_string(random_number()),
                         password);
}

bool is_digest_of(const std::string& digest, const std::string& password) {
    return salted_digest(digest.substr(0, digest.find(':')), password) == digest;
}

}  // namespace quorate::pki
