#include "tools/quorate/kubernetes/policy.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "adapters/json/field.hpp"
#include "adapters/kube/stuck_pods.hpp"
#include "core/base/mix.hpp"

namespace quorate::cli::kubectl {
namespace {

using Json = nlohmann::json;

}  // namespace

Json recreated(const Json& statefulset, const std::string& policy) {
    Json object = statefulset;
    object.erase("status");
    Json& metadata = object["metadata"];
    for (const char* written_by_the_api :
         {"creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp", "generation",
          "managedFields", "resourceVersion", "selfLink", "uid"})
        metadata.erase(written_by_the_api);
    if (!policy.empty()) object["spec"]["podManagementPolicy"] = policy;
    return object;
}

std::string policy_token(const Json& statefulset, const std::string& policy) {
    std::uint64_t mixed = 0;
    for (const std::string& part : {statefulset["metadata"].value("uid", ""),
                                    statefulset["metadata"].value("resourceVersion", ""), policy})
        mixed = mix_text(mixed, part);
    static constexpr char digits[] = "0123456789abcdef";
    std::string text;
    for (int shift = 60; shift >= 16; shift -= 4)
        text += digits[(mixed >> shift) & 15];
    return text;
}

std::string policy_refusal(const Json& statefulset) {
    if (statefulset["metadata"].contains("deletionTimestamp"))
        return "it is being deleted; see kubectl get statefulset";
    const Json status = statefulset.value("status", Json::object());
    // A StatefulSet that is created again continues the rollout. Pods that the rollout restarts
    // would then look like pods that this command restarted.
    if (status.value("currentRevision", "") != status.value("updateRevision", ""))
        return "a rollout is in progress; wait until kubectl rollout status reports that it is "
               "complete";
    if (statefulset["metadata"].value("generation", std::int64_t{0}) !=
        status.value("observedGeneration", std::int64_t{0}))
        return "the StatefulSet controller has not observed the latest change yet; try again";
    return "";
}

PodState pod_state_in(const Json& pod) {
    PodState state{text_field(pod, "/metadata/name"), text_field(pod, "/metadata/uid"), ""};
    for (const Json& owner : field(pod, "/metadata/ownerReferences"))
        if (field(owner, "/controller") == true) state.controller = text_field(owner, "/uid");
    for (const char* list : {"/status/containerStatuses", "/status/initContainerStatuses"})
        for (const Json& container : field(pod, list))
            state.restarts += number_field(container, "/restartCount");
    state.is_ready = kube::is_ready(pod);
    state.is_terminating = !field(pod, "/metadata/deletionTimestamp").is_null();
    return state;
}

std::string pods_refusal(const PodStates& pods) {
    // Only a pod that is ready has an etcd that the quorum can miss.
    for (const PodState& pod : pods)
        if (pod.is_terminating && pod.is_ready)
            return pod.name + " is terminating; try again when it has been replaced";
    return "";
}

PodStates kept_in(PodStates pods) {
    std::erase_if(pods, [](const PodState& pod) { return pod.is_terminating; });
    return pods;
}

std::string lost_of(const PodStates& kept, const PodStates& now) {
    for (const PodState& before : kept) {
        const auto pod = std::ranges::find(now, before.name, &PodState::name);
        if (pod == now.end()) return before.name + " no longer exists";
        if (pod->uid != before.uid) return before.name + " was replaced by a new pod";
        if (pod->restarts != before.restarts) return before.name + " was restarted";
    }
    return "";
}

bool all_owned(const PodStates& kept, const PodStates& now, const std::string& owner) {
    return std::ranges::all_of(kept, [&](const PodState& before) {
        const auto pod = std::ranges::find(now, before.name, &PodState::name);
        return pod != now.end() && pod->controller == owner;
    });
}

}  // namespace quorate::cli::kubectl
