#include "adapters/kube/client_secret.hpp"

#include <algorithm>
#include <cstdlib>

#include "adapters/base/base64.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/own_secret.hpp"
#include "adapters/pki/client_users.hpp"
#include "adapters/pki/credentials.hpp"

namespace quorate::kube {
namespace {

constexpr const char* ca_revision = "/metadata/annotations/quorate~1ca-revision";

pki::Credentials credentials_in(const Json& secret) {
    const auto text = [&](const char* path) {
        return from_base64(text_field(secret, path)).value_or("");
    };
    return {text("/data/ca.crt"), text("/data/tls.crt"), text("/data/tls.key")};
}

// While the CA is being replaced, an agent that is a step behind must not undo that step.
bool is_ahead_of(const Json& secret, const pki::Ca& ca) {
    const auto theirs = pki::fingerprints_in(credentials_in(secret).cas);
    const auto ours = pki::fingerprints_in(ca.certificates);
    return std::ranges::find_first_of(theirs, ours) != theirs.end() &&
           std::strtoull(text_field(secret, ca_revision).c_str(), nullptr, 10) > ca.revision;
}

}  // namespace

std::string user_in_secret(const Json& secret, const std::string& client) {
    const std::string user = text_field(secret, "/metadata/annotations/quorate~1etcd-user");
    return pki::client_of_user(user) == client ? user : client;
}

Resource client_secret_of(const Names& names, const std::string& name) {
    return {"v1", "secrets", names.space, names.statefulset + "-client-" + name};
}

Result<void> ensure_client_secret(const Client& client, const Names& names, const std::string& name,
                                  const pki::Ca& ca, Instant now, Span deadline,
                                  const std::optional<std::string>& common_name,
                                  ObjectCache* cache) {
    const Resource resource = client_secret_of(names, name);
    const auto found = QUORATE_TRY(read_through(cache, client, resource, deadline));
    if (!found.ok() && found.status != 404) return std::unexpected(failure_of(found, resource));
    Json secret = found.ok() ? found.body : Json::object();
    if (!lacks_data(found) && !is_own_secret(secret, names))
        return refused(
            "was not created by these agents; delete it, or rename the client in quorate.clients",
            to_text(resource));
    if (is_ahead_of(secret, ca)) return {};

    const pki::Credentials held = credentials_in(secret);
    const auto user =
        common_name ? std::optional(user_in_secret(secret, *common_name)) : std::nullopt;
    const auto wanted = QUORATE_TRY(pki::renewed(held, user, ca, now));
    if (wanted == held) return {};
    secret[Json::json_pointer(ca_revision)] = std::to_string(ca.revision);
    secret["data"]["ca.crt"] = to_base64(wanted.cas);
    secret["data"]["tls.crt"] = to_base64(wanted.certificate);
    secret["data"]["tls.key"] = to_base64(wanted.key);
    const auto written = QUORATE_TRY(
        lacks_data(found) ? fill_secret(client, resource, names, found, secret, deadline)
                          : client.replace(resource, secret, deadline));
    if (written.status == 404) return std::unexpected(missing_secret(resource));
    if (written.ok() || written.status == 409) return {};  // 409: another agent was first
    return std::unexpected(failure_of(written, resource));
}

}  // namespace quorate::kube
