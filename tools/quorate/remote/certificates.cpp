#include "tools/quorate/remote/certificates.hpp"

#include "adapters/base/utc_stamp.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/pki/pki.hpp"

namespace quorate::cli {
namespace {

const char* ca_stage_text(pki::Stage stage) {
    switch (stage) {
        case pki::Stage::settled:
            return "settled";
        case pki::Stage::next_is_trusted:
            return "next-is-trusted";
        case pki::Stage::next_signs:
            return "next-signs";
    }
    return "?";
}

}  // namespace

Result<CertificateListing> LocalCertificates::list() const {
    const std::vector<pki::Listed> listed = QUORATE_TRY(pki::list(folder_));
    const auto ca = pki::read_ca(folder_).value_or(std::nullopt);
    CertificateFolder found{folder_, ca_stage_text(ca ? stage_of(*ca) : pki::Stage::settled), {}};
    for (const pki::Listed& one : listed)
        found.certificates.push_back({one.file, one.purpose, one.subject, one.fingerprint,
                                      one.signed_by, utc_text(one.end)});
    return CertificateListing(std::move(found));
}

Result<std::string> LocalCertificates::renew() const {
    const auto renewed = QUORATE_TRY(pki::renew(folder_));
    QUORATE_TRY(pki::renew_clients(folder_, pki::Reissue::now));
    std::string text = "reissued:";
    for (const std::string& file : renewed)
        text += " " + file;
    const auto clients = QUORATE_TRY(pki::named_clients(folder_));
    for (const pki::NamedClient& client : clients)
        text += ", client " + client.name;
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
