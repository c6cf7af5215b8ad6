#include "tools/quorate/kubernetes/pod_rollout.hpp"

#include <algorithm>
#include <ctime>
#include <iterator>
#include <sstream>

#include "adapters/json/field.hpp"
#include "adapters/kube/stuck_pods.hpp"
#include "adapters/kube/vcluster.hpp"
#include "adapters/status/findings.hpp"
#include "tools/quorate/remote/unfinished_change.hpp"

namespace quorate::cli::kubectl {
namespace {

// A pod that the quorum can spare has ended sooner.
constexpr std::int64_t usual_stop_seconds = 15;

// vCluster's container gets ready sooner after a start.
constexpr std::int64_t usual_start_seconds = 120;

bool is_terminating(const Pod& pod) {
    return !field(pod.object, "/metadata/deletionTimestamp").is_null();
}

bool rolls_by_itself(const Json& statefulset) {
    return text_field(statefulset, "/spec/updateStrategy/type") == "RollingUpdate";
}

bool pods_remain_to_be_replaced(const Cluster& cluster) {
    return std::ranges::any_of(cluster.pods(), is_terminating) ||
           has_pods_of_former_template(cluster.statefulset(), cluster.replicas());
}

std::optional<Finding> waiting_pod(const Cluster& cluster, const Pod& pod) {
    if (!is_terminating(pod) || !kube::is_ready(pod.object) ||
        pod.ordinal.value >= cluster.replicas())
        return std::nullopt;
    const std::string killed_at = text_field(pod.object, "/metadata/deletionTimestamp");
    const std::int64_t asked_at = seconds_in(killed_at).value_or(0) -
                                  number_field(pod.object, "/metadata/deletionGracePeriodSeconds");
    if (std::time(nullptr) < asked_at + usual_stop_seconds) return std::nullopt;
    return Finding{
        Topic::work,
        pod.ordinal,
        Instant{} + seconds(asked_at),
        "the pod was asked to end, but the quorum needs its etcd",
        "keeps it serving until the other replicas serve; Kubernetes kills it at " + killed_at,
        {"repair the replicas that are down, and do not delete this pod by force"}};
}

std::optional<Finding> stuck_pod(const Cluster& cluster, const Pod& pod) {
    // The controller replaces it only once the later pods are ready, and they need its data.
    const bool lacks_agent = !has_lost_its_agent(cluster.statefulset()) &&
                             cluster.is_in_vcluster() && pod.object.is_object() &&
                             !is_terminating(pod) && container_in(pod.object, "quorate").is_null();
    if (!lacks_agent && (!rolls_by_itself(cluster.statefulset()) ||
                         !kube::holds_up_rollout(pod.object, cluster.statefulset())))
        return std::nullopt;
    Words command{"kubectl", "delete", "pod", pod.name};
    std::istringstream flags(cluster.spoken().flags);
    command.insert(command.end(), std::istream_iterator<std::string>(flags), {});
    if (lacks_agent)
        return Finding{Topic::replica,
                       pod.ordinal,
                       Instant{},
                       "the pod is from before quorate.yaml, and has no agent",
                       "waits for this pod",
                       {"delete it; its volume stays", agent::program_action(command)}};
    return Finding{Topic::replica,
                   pod.ordinal,
                   Instant{},
                   "the pod is not ready and still has a former template, so the rollout waits",
                   "waits for this pod",
                   {"if the new template repairs the pod, delete it; its volume stays",
                    agent::program_action(command)}};
}

// The controller replaces the last pod first, and asks nothing about the others. If that pod is the
// one that is down, it waits for it.
std::optional<Finding> cost_of_rollout(const Cluster& cluster, const agent::ClusterStatus& status) {
    const auto serves = [](const agent::MemberReport& member) { return member.ready; };
    const std::int64_t quorum = cluster.replicas() / 2 + 1;
    if (!cluster.is_in_vcluster() || quorum >= cluster.replicas() ||
        std::ranges::count_if(status.members, serves) != quorum || !status.members.back().ready ||
        pods_remain_to_be_replaced(cluster))
        return std::nullopt;
    return Finding{Topic::work,
                   std::nullopt,
                   Instant{},
                   "a rollout would now stop writes each time that it replaces a pod that serves",
                   "cannot delay it, because vCluster gives a pod only 15 s to end",
                   {"change no values of vCluster, and delete no pod that serves, until the other "
                    "replicas serve again"}};
}

// With one or two replicas, the quorum needs every pod.
std::optional<Finding> cost_of_small_rollout(const Cluster& cluster) {
    const Json& statefulset = cluster.statefulset();
    const std::string wanted = text_field(statefulset, "/status/updateRevision");
    const auto is_replaced = [&](const Pod& pod) {
        const std::string own = text_field(pod.object, "/metadata/labels/controller-revision-hash");
        return pod.ordinal.value < cluster.replicas() && !own.empty() && own != wanted;
    };
    if (cluster.replicas() > 2 || wanted.empty() || !rolls_by_itself(statefulset) ||
        std::ranges::none_of(cluster.pods(), is_replaced))
        return std::nullopt;
    return Finding{Topic::work,
                   std::nullopt,
                   Instant{},
                   "the pods have changed, and with fewer than three replicas writes stop while a "
                   "pod is replaced",
                   "keeps all data, and serves again from the new pod",
                   {"wait for the rollout"}};
}

bool is_unready_for_long(const Pod& pod) {
    return std::ranges::any_of(field(pod.object, "/status/conditions"), [](const Json& one) {
        const auto since = seconds_in(text_field(one, "/lastTransitionTime"));
        return text_field(one, "/type") == "Ready" && text_field(one, "/status") == "False" &&
               since && std::time(nullptr) > *since + usual_start_seconds;
    });
}

// A budget counts ready pods and not members, so vCluster's container can use it up.
std::optional<Finding> blocked_drain(const Cluster& cluster) {
    const std::vector<Pod>& pods = cluster.pods();
    const auto serves = [](const Pod& pod) {
        return !is_terminating(pod) &&
               field(container_status_in(pod.object, "quorate"), "/ready") == true;
    };
    const auto unready = std::ranges::find_if(pods, is_unready_for_long);
    if (cluster.replicas() < 3 || unready == pods.end() || !std::ranges::all_of(pods, serves))
        return std::nullopt;
    const Json budget = cluster.get({"poddisruptionbudget", cluster.name()}).value_or(Json());
    const bool evicts_unready =
        text_field(budget, "/spec/unhealthyPodEvictionPolicy") == "AlwaysAllow";
    if (field(budget, "/status/disruptionsAllowed") != 0 ||
        (evicts_unready &&
         std::ranges::none_of(pods, [](const Pod& pod) { return kube::is_ready(pod.object); })))
        return std::nullopt;
    return Finding{Topic::risk,
                   unready->ordinal,
                   Instant{},
                   "its etcd serves, but another container is not ready, so the "
                   "PodDisruptionBudget blocks drains of the other pods",
                   "can spare one member",
                   {"repair that container; to drain a node before that, cordon it and delete its "
                    "pod, but only one pod at a time"}};
}

// The kubelet signals all ordinary containers at once, and a native sidecar only after them. A
// preStop hook may delay the signal, so a proxy with one is not named.
std::optional<Finding> proxy_that_ends_first(const Cluster& cluster) {
    constexpr std::string_view proxies[] = {"istio-proxy", "linkerd-proxy"};
    if (cluster.replicas() < 3) return std::nullopt;
    for (const Pod& pod : cluster.pods())
        for (const Json& container : field(pod.object, "/spec/containers")) {
            const std::string name = text_field(container, "/name");
            if (std::ranges::count(proxies, name) == 0 ||
                !field(container, "/lifecycle/preStop").is_null())
                continue;
            return Finding{Topic::risk,
                           pod.ordinal,
                           Instant{},
                           name +
                               " is not a native sidecar, so it ends before an etcd that waits for "
                               "the quorum, and writes then stop",
                           "cannot keep that proxy running",
                           {"let the mesh inject native sidecars, or take the pods out of the "
                            "mesh: docs/kubernetes/operate.md#service-meshes"}};
        }
    return std::nullopt;
}

Finding finding_of(const Cluster& cluster, const UnfinishedChange& change) {
    const bool is_missing = cluster.statefulset_is_deleted();
    return {Topic::replica,
            std::nullopt,
            Instant{},
            "a " + change.command.front() + " command has begun and not finished" +
                (is_missing ? "; it has deleted the StatefulSet, so no pod is replaced" : ""),
            "keeps etcd serving; only a person has the rights to finish this",
            {is_missing ? "unless that command is still running, continue it"
                        : "unless that command is still running, abandon it with " +
                              command_to_abandon(cluster) + ", or continue it",
             agent::program_action(command_to_continue(cluster, change))}};
}

}  // namespace

bool has_pods_of_former_template(const Json& statefulset, std::uint32_t replicas) {
    if (field(statefulset, "/status/observedGeneration").is_null()) return false;
    return number_field(statefulset, "/status/observedGeneration") <
               number_field(statefulset, "/metadata/generation") ||
           (rolls_by_itself(statefulset) &&
            number_field(statefulset, "/status/updatedReplicas") +
                    number_field(statefulset, "/spec/updateStrategy/rollingUpdate/partition") <
                replicas);
}

bool has_lost_its_agent(const Json& statefulset) {
    return kube::is_of_vcluster(statefulset) &&
           container_in(field(statefulset, "/spec/template"), "quorate").is_null();
}

void add_pod_rollout(const Cluster& cluster, Picture& picture) {
    agent::ClusterStatus& status = picture.status;
    const auto add = [&status](const std::optional<Finding>& finding) {
        if (finding) status.problems.push_back(*finding);
    };
    add(cost_of_rollout(cluster, status));
    // The output ends with the step to take first, and none of these is urgent.
    for (const auto& finding :
         {cost_of_small_rollout(cluster), proxy_that_ends_first(cluster), blocked_drain(cluster)})
        if (finding) status.problems.insert(status.problems.begin(), *finding);
    for (const Pod& pod : cluster.pods())
        add(waiting_pod(cluster, pod));
    for (const Pod& pod : cluster.pods())
        add(stuck_pod(cluster, pod));
    if (has_lost_its_agent(cluster.statefulset()))
        add(Finding{Topic::replica,
                    std::nullopt,
                    Instant{},
                    lost_agent_cause,
                    "does not run in new pods",
                    {"make quorate.yaml from your vcluster.yaml, upgrade with quorate.yaml as the "
                     "last values file, and delete the pods that have no agent"}});
    // Without the right to read Services, status still shows the rest.
    if (const auto change = unfinished_change(cluster).value_or(std::nullopt))
        add(finding_of(cluster, *change));
    if (status.phase == agent::Phase::steady && pods_remain_to_be_replaced(cluster))
        status.phase = agent::Phase::rolling_out;
}

}  // namespace quorate::cli::kubectl
