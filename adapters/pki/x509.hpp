// Issues and reads certificates and keys with OpenSSL. Internal header of adapters/pki.
#pragma once

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::pki {

template <class T, void (*free_it)(T*)>
struct Freed {
    void operator()(T* held) const { free_it(held); }
};
using Key = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY, EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Freed<X509, X509_free>>;

struct Identity {
    Certificate certificate;
    Key key;
};

enum class Role { ca, peer, agent, client, server_key };

struct Order {
    Role role;
    const Identity* issuer = nullptr;  // nullptr: the certificate signs itself
    std::vector<std::string> names = {};
    Instant now = {};
    std::optional<std::string> common_name = {};  // absent: the role's name; empty: no name
    EVP_PKEY* key = nullptr;                      // that the certificate is for; nullptr: a new one
};
// The key with its certificate. `where`: for errors.
Result<Identity> issue(const Order& order, const std::string& where);
// Gives it a new serial number, and a life as long as its present one.
Result<void> sign_again(X509* certificate, const Identity& issuer, Instant now,
                        const std::string& where);

// As PEM.
Result<std::string> encoded(X509* certificate, const std::string& where);
Result<std::string> encoded(EVP_PKEY* key, const std::string& where);
std::vector<Certificate> certificates_in(const std::string& pem);
Key key_in(const std::string& pem);  // null: no key, or one that needs a password

bool belong_together(X509* certificate, EVP_PKEY* key);
bool signed_by(X509* certificate, X509* ca);
bool is_address(const std::string& name);
bool covers(X509* certificate, const std::string& name);

// The DNS names and addresses in the certificate.
std::vector<std::string> names_in(X509* certificate);
std::string common_name_of(X509* certificate);
// The first 16 hexadecimal digits of its SHA-256.
std::string fingerprint_of(X509* certificate);
Instant begin_of(X509* certificate);
Instant end_of(X509* certificate);
// The time for renewal: after two thirds of its life.
Instant due_of(X509* certificate);
bool needs_renewal(X509* certificate, X509* ca, Instant now);

// The text of OpenSSL's last error, which is then cleared.
std::string openssl_text();

}  // namespace quorate::pki
