#include "adapters/kube/secret_copy.hpp"

#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"

namespace quorate::kube {
namespace {

// Also keeps a copy from a store from naming owners, finalizers or another object.
Json lasting_parts_of(const Json& secret) {
    Json kept = Json::object();
    for (const char* path :
         {"/type", "/data", "/immutable", "/metadata/labels", "/metadata/annotations"})
        if (const Json& part = field(secret, path); !part.is_null())
            kept[Json::json_pointer(path)] = part;
    return kept;
}

}  // namespace

Result<std::string> copy_of_secret(const Client& client, const Resource& secret, Span deadline) {
    const Answer answer = QUORATE_TRY(client.get(secret, Read::quorum, deadline));
    if (answer.status == 404)
        return refused("does not exist; create it, or remove it from quorate.backup.secrets",
                       to_text(secret));
    if (!answer.ok()) return std::unexpected(failure_of(answer, secret));
    return json_line(lasting_parts_of(answer.body));
}

Result<bool> create_from_copy(const Client& client, const Resource& secret, const std::string& copy,
                              Span deadline) {
    Json wanted = lasting_parts_of(json_in(copy));
    wanted["apiVersion"] = "v1";
    wanted["kind"] = "Secret";
    wanted["metadata"]["name"] = secret.name;
    wanted["metadata"]["namespace"] = secret.space;
    Answer answer = QUORATE_TRY(client.create(secret, wanted, deadline));
    if (answer.status == 409) answer = QUORATE_TRY(client.get(secret, Read::quorum, deadline));
    if (!answer.ok()) return std::unexpected(failure_of(answer, secret));
    return field(answer.body, "/data") == field(wanted, "/data");
}

}  // namespace quorate::kube
