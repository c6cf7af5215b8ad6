// How to reach a container registry, and the login for it, as docker and helm find it.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/object_store/origin.hpp"

namespace quorate::store {

struct RegistryAccess {
    std::string host;  // as in the URL, with its port
    Origin server;
    std::filesystem::path ca;  // empty: the authorities of the system
};

// The CA is from SSL_CERT_FILE. A registry on this machine may speak plain HTTP. Refused: the host
// is invalid, or docker's configuration is damaged.
Result<RegistryAccess> find_registry_access(const std::string& host);

// USER:PASSWORD in base64, as HTTP's Basic wants it; empty: there is no login for this host. It is
// read anew from config.json in DOCKER_CONFIG (~/.docker), or from .dockerconfigjson or config.json
// among the files of Variables, or from the credential helper that this file names.
Result<std::string> find_registry_login(const std::string& host);

}  // namespace quorate::store
