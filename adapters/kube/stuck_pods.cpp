#include "adapters/kube/stuck_pods.hpp"

#include <algorithm>

#include "adapters/json/field.hpp"

namespace quorate::kube {
namespace {

constexpr Span job_call_deadline = seconds(10);

// Null: there is no such object.
Result<Json> object_in(const Result<Answer>& answer, const Resource& resource) {
    if (!answer) return std::unexpected(answer.error());
    if (answer->status == 404) return Json();
    if (!answer->ok()) return std::unexpected(failure_of(*answer, resource));
    return answer->body;
}

}  // namespace

bool is_ready(const Json& pod) {
    return std::ranges::any_of(field(pod, "/status/conditions"), [](const Json& condition) {
        return text_field(condition, "/type") == "Ready" &&
               text_field(condition, "/status") == "True";
    });
}

bool holds_up_rollout(const Json& pod, const Json& statefulset) {
    const std::string wanted = text_field(statefulset, "/status/updateRevision");
    const std::string revision = text_field(pod, "/metadata/labels/controller-revision-hash");
    return !wanted.empty() && !revision.empty() && revision != wanted &&
           field(pod, "/metadata/deletionTimestamp").is_null() && !is_ready(pod);
}

Result<std::vector<std::string>> delete_stuck_pods(const Client& client, const Names& names) {
    const Resource set = statefulset_of(names);
    const Json statefulset =
        QUORATE_TRY(object_in(client.get(set, Read::quorum, job_call_deadline), set));
    if (statefulset.is_null() || number_field(statefulset, "/status/observedGeneration") <
                                     number_field(statefulset, "/metadata/generation"))
        return unavailable("the StatefulSet controller has not seen the latest change yet",
                           to_text(set));
    const Desired desired = QUORATE_TRY(desired_in(statefulset, names));
    std::vector<std::string> deleted;
    for (std::uint32_t ordinal = 0; ordinal < desired.replicas; ++ordinal) {
        const Resource pod{"v1", "pods", names.space,
                           names.statefulset + "-" + std::to_string(ordinal)};
        const Json object =
            QUORATE_TRY(object_in(client.get(pod, Read::quorum, job_call_deadline), pod));
        if (!holds_up_rollout(object, statefulset)) continue;
        QUORATE_TRY(object_in(client.remove(pod, job_call_deadline), pod));
        deleted.push_back(pod.name);
    }
    return deleted;
}

}  // namespace quorate::kube
