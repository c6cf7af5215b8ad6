#include "adapters/pki/client_files.hpp"

#include <grp.h>
#include <sys/stat.h>

#include <map>

#include "adapters/base/files.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/pki/x509.hpp"

namespace quorate::pki {
namespace {

std::string name_of_group(gid_t id) {
    group entry{};
    group* found = nullptr;
    std::vector<char> buffer(std::size_t{1} << 20U);  // for the names of all its members
    ::getgrgid_r(id, &entry, buffer.data(), buffer.size(), &found);
    return found == nullptr ? "" : entry.gr_name;
}

}  // namespace

ClientCertificate describe_client_certificate(const std::string& certificate,
                                              const std::string& cas) {
    const std::vector<Certificate> own = certificates_in(certificate);
    if (own.empty()) return {};
    X509* const first = own.front().get();
    ClientCertificate found{fingerprint_of(first), "", end_of(first), due_of(first)};
    for (const Certificate& ca : certificates_in(cas))
        if (signed_by(first, ca.get())) found.signed_by = fingerprint_of(ca.get());
    return found;
}

Result<std::vector<ClientFiles>> files_of_clients(const std::filesystem::path& pki) {
    const std::vector<NamedClient> clients = QUORATE_TRY(named_clients(pki));
    std::vector<ClientFiles> all;
    std::map<gid_t, std::string> groups;
    for (const NamedClient& client : clients) {
        const auto pem = [&](const char* name) {
            return read_file(client.directory / name).value_or(std::nullopt).value_or("");
        };
        ClientFiles files{client.name, client.uses_gateway, client.directory};
        files.certificate = describe_client_certificate(pem("tls.crt"), pem("ca.crt"));
        // Only --group sets the setgid bit.
        struct stat found {};
        if (::stat(client.directory.c_str(), &found) == 0 && (found.st_mode & S_ISGID) != 0 &&
            (found.st_mode & S_IXGRP) != 0) {
            if (!groups.contains(found.st_gid)) groups[found.st_gid] = name_of_group(found.st_gid);
            files.group = groups[found.st_gid];
        }
        all.push_back(std::move(files));
    }
    return all;
}

}  // namespace quorate::pki
