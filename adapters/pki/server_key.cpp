#include "adapters/pki/server_key.hpp"

#include <algorithm>
#include <charconv>

#include "adapters/base/sha256.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/pki/x509.hpp"

namespace quorate::pki {
namespace {

constexpr const char* the_server_key = "the key of a server";
// Each handshake carries them, and has 8 KiB for all certificates. A server whose list has none of
// the last ten admitting servers must join again.
constexpr std::size_t admissions_max = 10;

Order order_of_admission(std::uint64_t admission) {
    return {.role = Role::server_key,
            .names = {std::string(server_key_name)},
            .now = clock::wall(),
            .common_name = std::to_string(admission)};
}

// The other end chooses the key, and some take a hundred times as long for a signature.
bool has_usual_key(X509* certificate) {
    const EVP_PKEY* key = X509_get0_pubkey(certificate);
    return key != nullptr && EVP_PKEY_get_id(key) == EVP_PKEY_EC && EVP_PKEY_get_bits(key) == 256;
}

std::uint64_t admission_in(X509* certificate) {
    const std::string name = common_name_of(certificate);
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    return number;
}

}  // namespace

Result<ServerIdentity> new_server_identity() {
    const Identity made = QUORATE_TRY(issue(order_of_admission(0), the_server_key));
    auto key = QUORATE_TRY(encoded(made.key.get(), the_server_key));
    auto certificate = QUORATE_TRY(encoded(made.certificate.get(), the_server_key));
    return ServerIdentity{std::move(key), std::move(certificate)};
}

Result<std::string> certify_admission(const std::string& applicant, std::uint64_t admission,
                                      const ServerIdentity& admitting) {
    const std::vector<Certificate> shown = certificates_in(applicant);
    std::vector<Certificate> own = certificates_in(admitting.certificates);
    Key key = key_in(admitting.key);
    if (shown.empty() || own.empty() || !key) return refused("is damaged", the_server_key);
    own.resize(std::min(own.size(), admissions_max - 1));
    std::string earlier;
    for (const Certificate& one : own)
        earlier += QUORATE_TRY(encoded(one.get(), the_server_key));

    const Identity issuer{std::move(own.front()), std::move(key)};
    Order order = order_of_admission(admission);
    order.issuer = &issuer;
    order.key = X509_get0_pubkey(shown.front().get());
    if (order.key == nullptr) return refused("cannot be used: " + openssl_text(), the_server_key);
    const Identity made = QUORATE_TRY(issue(order, the_server_key));
    return QUORATE_TRY(encoded(made.certificate.get(), the_server_key)) + earlier;
}

consensus::ServerKey server_key_in(const std::string& certificates) {
    const std::vector<Certificate> all = certificates_in(certificates);
    return all.empty() ? consensus::ServerKey{} : server_key_of(all.front().get());
}

consensus::ServerKey server_key_of(const X509* certificate) {
    // With its curve: on one of an attacker's choice, the same point has another private key.
    unsigned char* der = nullptr;
    const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der);
    if (size <= 0) return {};
    Sha256 digest;
    digest.add({reinterpret_cast<const char*>(der), static_cast<std::size_t>(size)});
    OPENSSL_free(der);
    return {hex_of(digest.finish())};
}

std::string pem_of(const X509* certificate) {
    return encoded(const_cast<X509*>(certificate), the_server_key).value_or("");
}

consensus::KeyChain key_chain_of(const X509* proven, const std::vector<X509*>& sent) {
    consensus::KeyChain chain{{server_key_of(proven)}};
    if (chain.front().key == consensus::ServerKey{}) return {};
    std::vector<X509*> links = sent;
    std::erase_if(links, [](X509* one) {
        return names_in(one) != std::vector{std::string(server_key_name)};
    });
    if (links.empty() || server_key_of(links.front()) != chain.front().key) return chain;
    for (std::size_t i = 1; i < std::min(links.size(), admissions_max); ++i) {
        if (!has_usual_key(links[i]) || !signed_by(links[i - 1], links[i])) break;
        chain.back().admission = admission_in(links[i - 1]);
        chain.push_back({server_key_of(links[i])});
    }
    return chain;
}

}  // namespace quorate::pki
