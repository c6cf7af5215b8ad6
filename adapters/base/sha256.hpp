// SHA-256 of bytes that come in pieces.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace quorate {

class Sha256 {
  public:
    Sha256();
    ~Sha256();
    Sha256(const Sha256&) = delete;
    Sha256& operator=(const Sha256&) = delete;

    void add(std::string_view bytes);
    // 32 bytes; nothing can be added afterwards. Empty when OpenSSL failed.
    std::string finish();

  private:
    struct Context;
    std::unique_ptr<Context> context_;
};

// 32 bytes (RFC 2104).
std::string hmac_sha256(std::string_view key, std::string_view message);

// Two lower-case digits for each byte.
std::string hex_of(std::string_view bytes);

}  // namespace quorate
