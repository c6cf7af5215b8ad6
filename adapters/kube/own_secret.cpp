#include "adapters/kube/own_secret.hpp"

#include "adapters/json/field.hpp"

namespace quorate::kube {
namespace {

constexpr const char* agents_label = "/metadata/labels/quorate~1agents";
constexpr const char* helm_policy = "/metadata/annotations/helm.sh~1resource-policy";

}  // namespace

bool lacks_data(const Answer& found) {
    return found.status == 404 || (found.ok() && field(found.body, "/data").empty());
}

bool is_own_secret(const Json& secret, const Names& names) {
    const bool is_created_by_agents =
        text_field(secret, "/metadata/labels/app.kubernetes.io~1managed-by") == "quorate" &&
        text_field(secret, "/metadata/labels/app.kubernetes.io~1instance") == names.statefulset;
    return is_created_by_agents || text_field(secret, agents_label) == names.statefulset;
}

Result<Answer> fill_secret(const Client& client, const Resource& resource, const Names& names,
                           const Answer& found, const Json& content, Span deadline) {
    Json secret = found.ok() ? found.body
                             : Json{{"apiVersion", "v1"},
                                    {"kind", "Secret"},
                                    {"type", "Opaque"},
                                    {"metadata", metadata_of(resource, names)}};
    secret.merge_patch(content);
    // A person may have created it, in the place of one that a release of Helm lists.
    secret[Json::json_pointer(agents_label)] = names.statefulset;
    secret[Json::json_pointer(helm_policy)] = "keep";
    const Answer written = QUORATE_TRY(found.ok() ? client.replace(resource, secret, deadline)
                                                  : client.create(resource, secret, deadline));
    if (written.status == 403 && !found.ok()) return found;
    return written.status == 409 ? client.get(resource, Read::quorum, deadline) : written;
}

Failure missing_secret(const Resource& resource) {
    return {FailureKind::refused,
            "is missing, and the agents may not create it; they fill it again after: kubectl "
            "--namespace " +
                resource.space + " create secret generic " + resource.name,
            to_text(resource), FailureCause::input};
}

}  // namespace quorate::kube
