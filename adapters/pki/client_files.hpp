// What the files of a named client contain, apart from its key. Other machines may see all of it.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::pki {

struct ClientCertificate {
    std::string fingerprint = {};  // as in pki::Listed; empty: no certificate can be read
    std::string signed_by = {};    // empty: by none of the CAs that the client trusts
    Instant end = {};
    Instant due = {};
    bool operator==(const ClientCertificate&) const = default;
};

struct ClientFiles {
    std::string user;
    bool uses_gateway = false;
    std::string directory = {};
    std::string group = {};  // that may read the files; empty: none
    ClientCertificate certificate = {};
    bool operator==(const ClientFiles&) const = default;
};

// `certificate`, `cas`: the PEM of tls.crt and of ca.crt.
ClientCertificate describe_client_certificate(const std::string& certificate,
                                              const std::string& cas);

// Of each of named_clients().
Result<std::vector<ClientFiles>> files_of_clients(const std::filesystem::path& pki);

}  // namespace quorate::pki
