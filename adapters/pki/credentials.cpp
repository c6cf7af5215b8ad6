#include "adapters/pki/credentials.hpp"

#include <utility>

#include "adapters/pki/x509.hpp"

namespace quorate::pki {
namespace {

bool can_be_kept(const Credentials& held, const std::string& name, X509* signer, Instant now) {
    const auto certificates = certificates_in(held.certificate);
    const Key key = key_in(held.key);
    if (certificates.empty() || !key) return false;
    X509* certificate = certificates.front().get();
    return belong_together(certificate, key.get()) && signed_by(certificate, signer) &&
           common_name_of(certificate) == name && !needs_renewal(certificate, signer, now);
}

}  // namespace

Result<Credentials> renewed(Credentials held, const std::optional<std::string>& common_name,
                            const Ca& ca, Instant now) {
    const std::string name = common_name.value_or("");
    const std::string where = common_name ? "certificate of client " + name : "client certificate";
    auto trusted = certificates_in(ca.certificates);
    const Identity signer{trusted.empty() ? Certificate() : std::move(trusted.front()),
                          key_in(ca.key)};
    if (!signer.certificate || !signer.key ||
        !belong_together(signer.certificate.get(), signer.key.get()))
        return refused("ca.key does not match the first certificate in ca.crt", where);
    held.cas = ca.certificates;
    if (can_be_kept(held, name, signer.certificate.get(), now)) return held;
    const auto made = QUORATE_TRY(issue({Role::client, &signer, {}, now, name}, where));
    const auto certificate = QUORATE_TRY(encoded(made.certificate.get(), where));
    const auto key = QUORATE_TRY(encoded(made.key.get(), where));
    return Credentials{ca.certificates, certificate, key};
}

}  // namespace quorate::pki
