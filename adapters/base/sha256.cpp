#include "adapters/base/sha256.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include "core/base/check.hpp"

namespace quorate {

struct Sha256::Context {
    EVP_MD_CTX* handle = EVP_MD_CTX_new();
    bool good = handle != nullptr && EVP_DigestInit_ex(handle, EVP_sha256(), nullptr) == 1;

    Context() = default;
    Context(const Context&) = delete;
    Context& operator=(const Context&) = delete;
    ~Context() { EVP_MD_CTX_free(handle); }
};

Sha256::Sha256() : context_(std::make_unique<Context>()) {}
Sha256::~Sha256() = default;

void Sha256::add(std::string_view bytes) {
    context_->good =
        context_->good && EVP_DigestUpdate(context_->handle, bytes.data(), bytes.size()) == 1;
}

std::string Sha256::finish() {
    std::array<unsigned char, 32> digest{};
    context_->good =
        context_->good && EVP_DigestFinal_ex(context_->handle, digest.data(), nullptr) == 1;
    return context_->good ? std::string(digest.begin(), digest.end()) : std::string();
}

std::string hmac_sha256(std::string_view key, std::string_view message) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    QUORATE_REQUIRE(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                         reinterpret_cast<const unsigned char*>(message.data()), message.size(),
                         digest.data(), &size) != nullptr);
    return {digest.begin(), digest.begin() + size};
}

std::string hex_of(std::string_view bytes) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    for (const char byte : bytes) {
        const auto value = static_cast<unsigned char>(byte);
        text += digits[value >> 4];
        text += digits[value & 15];
    }
    return text;
}

}  // namespace quorate
