#include "tools/quorate/remote/certificates.hpp"

#include "core/base/limits.hpp"

namespace quorate::cli {
namespace {

// The replicas on one machine share a folder, which is there also while none has a volume.
std::optional<Ordinal> any_replica_here(const Remote& target) {
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (target.is_here(replica)) return replica;
    return std::nullopt;
}

}  // namespace

Result<CertificateListing> certificates_in(const Remote& target) {
    if (const auto here = any_replica_here(target))
        return CertificateListing(QUORATE_TRY(target.ask(*here, questions::Certificates{})));
    return CertificateListing(ask_each(target, target.replicas(), questions::Certificates{}));
}

Result<std::string> renew_certificates(const Remote& target) {
    const questions::RenewCertificates renewal;
    const auto here = any_replica_here(target);
    if (!here) {
        for (const auto& [replica, answer] : ask_each(target, target.replicas(), renewal))
            if (!answer) return failure_on(replica, answer.error());
        return "every pod has new certificates; new connections use them, and nothing restarts\n";
    }
    const auto renewed = QUORATE_TRY(target.ask(*here, renewal));
    std::string text;
    for (const std::string& one : renewed)
        text += (text.empty() ? "reissued: " : ", ") + one;
    return text +
           "\nnew connections use them; nothing restarts. Clients that hold copies of client.crt "
           "and client.key can use them until they expire\n";
}

std::string files_for_clients(const std::filesystem::path& folder) {
    return "clients with their own copies of the certificates now need:\n  " +
           (folder / "ca.crt").string() + "   both CAs\n  " + (folder / "client.crt").string() +
           " and client.key, or a certificate of their own signed with " +
           (folder / "ca.key").string() +
           "\nrestart every client that reads these files only at startup, such as "
           "kube-apiserver\n";
}

}  // namespace quorate::cli
