#include "adapters/store/registry_access.hpp"

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/http/client.hpp"

namespace quorate::store {
namespace {

using Json = nlohmann::json;

std::string variable_or(const char* name, const std::string& otherwise) {
    const char* value = std::getenv(name);
    return value == nullptr || *value == '\0' ? otherwise : value;
}

bool is_here(const std::string& host) {
    return host.starts_with("localhost:") || host.starts_with("127.") || host.starts_with("[::1]");
}

}  // namespace

Result<RegistryAccess> find_registry_access(const std::string& host) {
    RegistryAccess access;
    access.ca = variable_or("SSL_CERT_FILE", "");
    access.server = "https://" + host;
    // As docker does: TLS if the registry has it.
    if (is_here(host) && !http::fetch({.url = access.server + "/v2/", .ca = access.ca}, seconds(5)))
        access.server = "http://" + host;

    const std::filesystem::path file =
        std::filesystem::path(variable_or("DOCKER_CONFIG", variable_or("HOME", "/") + "/.docker")) /
        "config.json";
    const auto text = read_file(file);
    if (!text) return tl::unexpected(text.error());
    if (!*text) return access;
    const Json config = Json::parse(**text, nullptr, false);
    if (!config.is_object()) return refused("is not JSON; repair it, or log in again", file);
    const Json logins = config.value("auths", Json::object());
    const auto found = logins.find(host);
    if (found != logins.end() && found->is_object()) access.login = found->value("auth", "");
    return access;
}

}  // namespace quorate::store
