#include "tools/quorate/remote/certificates.hpp"

namespace quorate::cli {

Result<CertificateListing> certificates_in(const Remote& target,
                                           const std::vector<Replica>& replicas) {
    for (const Replica& replica : replicas)
        if (target.is_here(replica.ordinal) || (replicas.size() == 1 && target.own_folder()))
            return CertificateListing(
                QUORATE_TRY(target.ask(replica.ordinal, questions::Certificates{})));
    return CertificateListing(ask_each(target, replicas, questions::Certificates{}));
}

Result<std::string> renew_certificates(const Remote& target) {
    std::string text;
    for (const auto& [replica, renewed] :
         ask_each(target, target.replicas(), questions::RenewCertificates{})) {
        if (!renewed) return failure_on(replica, renewed.error());
        std::string files;
        for (const std::string& one : *renewed)
            files += (files.empty() ? "" : ", ") + one;
        text += replica.name + ": reissued: " + files + "\n";
    }
    if (const std::string step = target.how_to_reach_others(); !step.empty())
        text += "the other replicas were not asked; " + step + "\n";
    return text +
           "new connections use them; nothing restarts. Clients that hold copies of client.crt "
           "and client.key can use them until they expire\n";
}

const char* title_of_step(pki::CaRollout step) {
    return step == pki::CaRollout::begin ? "CA rotation: trust the new CA"
                                         : "CA rotation: stop trusting the old CA";
}

bool is_ca_rotation(const Operation& operation) {
    return operation.title == title_of_step(pki::CaRollout::begin) ||
           operation.title == title_of_step(pki::CaRollout::finish);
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
