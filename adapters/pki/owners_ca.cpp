#include "adapters/pki/owners_ca.hpp"

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/pki/x509.hpp"

namespace quorate::pki {
namespace {

Result<Identity> owners_signer(const Ca& ca, const std::filesystem::path& certificate) {
    Key key = key_in(ca.key);
    for (Certificate& one : certificates_in(ca.certificates))
        if (key && belong_together(one.get(), key.get()))
            return Identity{std::move(one), std::move(key)};
    return refused("cannot be signed, since ca.key does not belong to ca.crt", certificate);
}

// Monitoring reads certificates as another user.
Result<void> write_readable(const std::filesystem::path& file, const std::string& text) {
    QUORATE_TRY(replace_file(file, text));
    std::error_code error;
    permissions(file, std::filesystem::perms{0644}, error);
    return error ? failed("change the permissions", error.value(), file) : Result<void>();
}

}  // namespace

Result<bool> renew_if_due(const std::filesystem::path& certificate, const Ca& ca, Instant now) {
    const auto chain = certificates_in(QUORATE_TRY(read_file(certificate)).value_or(""));
    if (chain.empty()) return false;
    X509* leaf = chain.front().get();
    if (now >= begin_of(leaf) && now < due_of(leaf)) return false;
    const Identity signer = QUORATE_TRY(owners_signer(ca, certificate));
    X509* issuer = signer.certificate.get();
    if (!signed_by(leaf, issuer) || now < begin_of(issuer) || end_of(issuer) <= now ||
        !needs_renewal(leaf, issuer, now))
        return false;
    QUORATE_TRY(sign_again(leaf, signer, now, certificate));
    std::string text;
    for (const Certificate& one : chain)
        text += QUORATE_TRY(encoded(one.get(), certificate));
    QUORATE_TRY(write_readable(certificate, text));
    return true;
}

Result<void> issue_pair(const std::filesystem::path& certificate, const Ca& ca,
                        const std::string& common_name, const std::vector<std::string>& hosts) {
    const Identity signer = QUORATE_TRY(owners_signer(ca, certificate));
    const Identity made = QUORATE_TRY(issue(
        {hosts.empty() ? Role::client : Role::peer, &signer, hosts, clock::wall(), common_name},
        certificate));
    const std::string key = QUORATE_TRY(encoded(made.key.get(), certificate));
    QUORATE_TRY(replace_file(std::filesystem::path(certificate).replace_extension(".key"), key));
    return write_readable(certificate, QUORATE_TRY(encoded(made.certificate.get(), certificate)));
}

}  // namespace quorate::pki
