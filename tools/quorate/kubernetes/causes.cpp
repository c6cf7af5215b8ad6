#include "tools/quorate/kubernetes/causes.hpp"

#include <algorithm>
#include <ctime>
#include <iterator>
#include <map>
#include <sstream>

#include "adapters/json/field.hpp"
#include "adapters/kube/quantity.hpp"
#include "tools/quorate/kubernetes/vcluster_marks.hpp"

namespace quorate::cli::kubectl {
namespace {

// Kubernetes keeps a container's last exit for ever. Once it runs again, an older one is
// history.
constexpr std::int64_t kill_is_recent_seconds = 600;

// `since`: as the API writes it; empty: unknown. add_causes() names the replica.
Finding pod_finding(std::string what, const std::string& since, std::string advice, Words command) {
    Finding finding{.topic = Topic::replica,
                    .since = Instant{} + seconds(seconds_in(since).value_or(0)),
                    .what = std::move(what),
                    .next_step = {std::move(advice)}};
    if (!command.empty()) finding.next_step.action = agent::program_action(std::move(command));
    return finding;
}

Json condition_named(const Json& object, const std::string& type) {
    for (const Json& condition : field(object, "/status/conditions"))
        if (text_field(condition, "/type") == type) return condition;
    return nullptr;
}

bool mentions(const std::string& message, const std::string& part) {
    return message.find(part) != std::string::npos;
}

// The error with which quorate has ended; empty: there is none. `log`: the end of its output, which
// the kubelet keeps as the container's termination message.
std::string last_error_in(std::string log) {
    constexpr std::string_view start = "quorate: ";
    while (log.ends_with('\n'))
        log.pop_back();
    const std::string line = log.substr(log.rfind('\n') + 1);
    return line.starts_with(start) ? line.substr(start.size()) : "";
}

// The containers `kubernetes` and `syncer` are vCluster's.
constexpr std::string_view known_containers[] = {"quorate", "control-plane", "kubernetes",
                                                 "syncer"};

std::string resources_value_of(const std::string& container_name) {
    if (container_name == "kubernetes") return "controlPlane.distro.k8s.resources";
    return container_name == "control-plane" ? "quorate.controlPlane.resources"
                                             : "controlPlane.statefulSet.resources";
}

struct ResourceValue {
    std::string container;
    std::string resource;  // "limits.cpu"
    std::string amount;
};

// For the step: the next helm upgrade would undo a change that kubectl made.
std::string kept_in_values(const std::vector<ResourceValue>& values) {
    std::string text;
    for (const auto& [name, resource, amount] : values) {
        const std::string value = resources_value_of(name) + "." + resource + "=" + amount;
        if (!mentions(text, value)) text += (text.empty() ? "" : ",") + value;
    }
    return " now, and keep it in your Helm values (" + text + ")";
}

void and_then(Words& command, const Words& next) {
    if (!command.empty()) command.emplace_back("&&");
    command.insert(command.end(), next.begin(), next.end());
}

// From "must specify limits.cpu for: control-plane,quorate; requests.cpu for: control-plane".
// None if it names an unknown container: a partial change would roll out pods that are refused too.
std::vector<ResourceValue> values_required_by(const std::string& message) {
    std::vector<ResourceValue> values;
    std::istringstream words(message);
    std::string previous;
    for (std::string word, containers; words >> word; previous = word) {
        if (word != "for:" || !(words >> containers)) continue;
        const std::string resource = mentions(previous, ".") ? previous : "requests." + previous;
        const bool limit = resource.starts_with("limits.");
        const char* amount =
            resource.ends_with("cpu") ? (limit ? "1" : "100m") : (limit ? "4Gi" : "256Mi");
        std::istringstream names(containers.substr(0, containers.find(';')));
        for (std::string name; std::getline(names, name, ',');) {
            if (std::ranges::count(known_containers, name) == 0) return {};
            values.push_back({name, resource, amount});
        }
    }
    return values;
}

class Inquiry {
  public:
    Inquiry(const Cluster& cluster, bool has_quorum) : cluster_(cluster), has_quorum_(has_quorum) {
        std::istringstream words(cluster.spoken().flags);
        flags_.assign(std::istream_iterator<std::string>(words), {});
    }

    std::optional<Finding> cause_of(const Pod& pod, bool answers) {
        if (pod.object.is_null()) return not_created(pod);
        if (text_field(pod.object, "/spec/nodeName").empty()) return not_scheduled(pod);
        // The state of the containers is out of date when their node is silent.
        if (auto cause = answers ? std::nullopt : silent_node(pod)) return cause;
        for (const char* list : {"/status/initContainerStatuses", "/status/containerStatuses"})
            for (const Json& state : field(pod.object, list)) {
                if (auto cause = not_started(pod, state)) return cause;
                if (auto cause = killed_for_memory(pod, state)) return cause;
                if (auto cause = crashing(pod, state)) return cause;
            }
        return answers ? std::nullopt : not_mounted(pod);
    }

    // `helm uninstall` and `vcluster delete` leave the record, which waits for its volumes.
    std::optional<Finding> earlier_installation() {
        const auto created = [](const Json& object) {
            return text_field(object, "/metadata/creationTimestamp");
        };
        const std::string record = created(fetched("configmap/" + cluster_.name() + "-record"));
        if (record.empty() || record >= created(cluster_.statefulset())) return std::nullopt;
        for (const Pod& pod : cluster_.pods())
            if (record >= created(fetched("persistentvolumeclaim/data-" + pod.name)))
                return std::nullopt;
        return Finding{
            .topic = Topic::work,
            .what = "the cluster record of " + record +
                    " is older than the StatefulSet and its volumes, so it may be left from an "
                    "earlier installation",
            .doing = "begins no empty cluster in place of that one",
            .next_step = {std::string("if you want a new, empty cluster, remove both as in "
                                      "docs/kubernetes/") +
                          (cluster_.is_in_vcluster() ? "vcluster" : "operate") +
                          ".md#remove, and install again"}};
    }

    // No agent runs that could say so.
    std::optional<Finding> data_lost_while_paused() {
        const auto record = cluster_.record().value_or(std::nullopt);
        const Json& claims = fetched("persistentvolumeclaims");
        if (!record || !is_founded(*record) || claims.is_null() ||
            field(cluster_.statefulset(), "/spec/volumeClaimTemplates").empty())
            return std::nullopt;
        for (const auto& [replica, entry] : record->replicas)
            for (const Json& claim : field(claims, "/items"))
                if (may_run_etcd(entry.claim) &&
                    text_field(claim, "/metadata/name") == "data-" + cluster_.pod(replica).name)
                    return std::nullopt;
        return Finding{
            .topic = Topic::parked,
            .what = "no PersistentVolumeClaim has the data of this cluster",
            .doing = "begins no empty cluster in its place",
            .next_step = {
                std::string("bring a volume back, or restore a backup") +
                    (cluster_.is_in_vcluster() ? " or a snapshot of vCluster" : "") +
                    " after this command",
                agent::program_action(by_kubectl({"quorate", "resume", cluster_.name()}))}};
    }

    std::optional<Finding> outdated_pause_of_vcluster() const {
        if (cluster_.replicas() == 0 || !is_paused_for_vcluster(cluster_)) return std::nullopt;
        return Finding{
            .topic = Topic::risk,
            .what =
                "vCluster still takes this virtual cluster for paused, so vcluster restore "
                "would delete volumes under running pods",
            .doing = "changes no annotation of vCluster by itself",
            .next_step = {
                "run", agent::program_action(by_kubectl({"quorate", "resume", cluster_.name()}))}};
    }

    NextStep step_for_refusal(const std::string& message) const {
        const auto describe = [&](const std::string& what) {
            return agent::program_action(by_kubectl({"describe", what}));
        };
        const std::string sizes =
            "controlPlane.statefulSet.resources or "
            "controlPlane.statefulSet.persistence.volumeClaim.size";
        if (const auto values = values_required_by(message); !values.empty())
            return {"the quota requires resource requests or limits; make this change" +
                        kept_in_values(values),
                    agent::program_action(to_set(values))};
        const PodRefusal refusal = pod_refusal_in(message);
        if (refusal == PodRefusal::quota)
            return {"raise the namespace's quota, or lower " + sizes, describe("resourcequota")};
        if (refusal == PodRefusal::limit_range)
            return {"fit " + sizes + " into the namespace's LimitRange", describe("limitrange")};
        if (refusal == PodRefusal::webhook)
            return {"repair that webhook, or let it leave this namespace out"};
        if (refusal == PodRefusal::service_account)
            return {"create it again: repeat your last helm upgrade"};
        return {refusal == PodRefusal::security
                    ? "change controlPlane.statefulSet.security to meet this policy"
                    : "change the Helm values, or the policy named in this message",
                agent::program_action(by_kubectl({"describe", "statefulset", cluster_.name()}))};
    }

  private:
    std::optional<Finding> not_created(const Pod& pod) {
        const Json event =
            last_event(cluster_.statefulset(), {"FailedCreate"}, "Pod " + pod.name + " ");
        if (event.is_null()) return std::nullopt;
        std::string message = text_field(event, "/message");
        constexpr std::string_view preamble = "failed error: ";
        if (const std::size_t at = message.find(preamble); at != std::string::npos)
            message.erase(0, at + preamble.size());
        Finding cause = pod_finding("Kubernetes cannot create the pod: " + message,
                                    text_field(event, "/firstTimestamp"), "", {});
        cause.next_step = step_for_refusal(message);
        return cause;
    }

    std::optional<Finding> not_scheduled(const Pod& pod) {
        const Json condition = condition_named(pod.object, "PodScheduled");
        const std::string message = text_field(condition, "/message");
        // With WaitForFirstConsumer, a claim is also unbound when no node fits for another reason.
        if (message.empty() || mentions(message, "unbound") || mentions(message, "to bind") ||
            mentions(message, "VolumeBinding"))
            if (auto cause = not_bound(pod)) return cause;
        if (text_field(condition, "/status") != "False") return std::nullopt;
        const auto finding = [&](const std::string& step, Words command) {
            return pod_finding(
                "no node can run the pod: " + message.substr(0, message.find(" preemption:")),
                text_field(condition, "/lastTransitionTime"), step, std::move(command));
        };
        const Words nodes = by_kubectl({"describe", "nodes"});
        if (mentions(message, "unbound immediate"))
            return finding("wait until the scheduler has seen the pod's volume",
                           by_kubectl({"get", "pvc"}));
        if (mentions(message, "Insufficient"))
            return finding(
                "add a node, or lower controlPlane.statefulSet.resources.requests and delete the "
                "pod",
                nodes);
        if (mentions(message, "non-existent persistentvolume"))
            return finding("bring the PersistentVolume back" + without_volume(), new_volume(pod));
        if (!mentions(message, "volume node affinity") &&
            !mentions(message, "PersistentVolume's node") && !mentions(message, "volume zone"))
            return finding(
                "add or uncordon a node, or change controlPlane.statefulSet.scheduling and delete "
                "the pod",
                nodes);
        // A node that is drained for maintenance comes back with its volume.
        if (mentions(message, "were unschedulable"))
            return finding("uncordon a node that can reach the pod's volume", nodes);
        return finding("bring back a node that can reach the pod's volume" + without_volume(),
                       new_volume(pod));
    }

    std::string without_volume() const {
        return has_quorum_ ? ". The other members have all data; if the volume is lost for good, "
                             "give the replica an empty one"
                           : "; it may hold the only copy of some writes. Only if it is lost for "
                             "good, give the replica an empty one";
    }

    Words new_volume(const Pod& pod) const {
        Words words = by_kubectl({"delete", "pvc", "data-" + pod.name, "--wait=false"});
        and_then(words, by_kubectl({"delete", "pod", pod.name, "--ignore-not-found"}));
        return words;
    }

    std::optional<Finding> not_bound(const Pod& pod) {
        const std::string name = "data-" + pod.name;
        for (const Json& claim : field(fetched("persistentvolumeclaims"), "/items")) {
            if (text_field(claim, "/metadata/name") != name ||
                text_field(claim, "/status/phase") != "Pending")
                continue;
            Json event = last_event(claim, {"ProvisioningFailed", "FailedBinding"});
            if (event.is_null()) event = last_event(claim, {"ExternalProvisioning"});
            const std::string storage_class = text_field(claim, "/spec/storageClassName");
            return pod_finding(
                "the PersistentVolumeClaim " + name + " has no volume" +
                    (event.is_null() ? "" : ": " + text_field(event, "/message")),
                text_field(claim, "/metadata/creationTimestamp"),
                storage_class.empty()
                    ? "mark a StorageClass as the default, or create a PersistentVolume"
                    : "check that the StorageClass " + storage_class +
                          " exists and that its provisioner is running",
                by_kubectl({"get", "storageclasses"}));
        }
        return std::nullopt;
    }

    std::optional<Finding> silent_node(const Pod& pod) {
        const std::string node = text_field(pod.object, "/spec/nodeName");
        const Json ready = condition_named(fetched("node/" + node), "Ready");
        if (text_field(ready, "/status") == "True") return std::nullopt;
        std::string since = text_field(ready, "/lastTransitionTime");
        if (ready.is_null()) {  // many users may not read nodes
            const Json event = last_event(pod.object, {});
            if (text_field(event, "/reason") != "NodeNotReady" ||
                text_field(condition_named(pod.object, "Ready"), "/status") == "True")
                return std::nullopt;
            since = text_field(event, "/lastTimestamp");
        }
        if (text_field(ready, "/status") == "False")
            return pod_finding(
                "the node " + node + " is not ready: " + text_field(ready, "/message"), since,
                "repair or drain the node", by_kubectl({"describe", "node", node}));
        return pod_finding(
            "the node " + node + " does not answer", since,
            "bring the node back. Let Kubernetes start the pod elsewhere only if you are sure "
            "that the node is powered off",
            by_kubectl({"delete", "pod", pod.name, "--force"}));
    }

    std::optional<Finding> not_started(const Pod& pod, const Json& state) const {
        const std::string reason = text_field(state, "/state/waiting/reason");
        const std::string message = text_field(state, "/state/waiting/message", reason);
        const std::string since = text_field(pod.object, "/status/startTime");
        const std::string name = text_field(state, "/name");
        const bool is_ours = name == "quorate" || name == "control-plane";
        if (mentions(reason, "Image"))
            return pod_finding(
                "the image " + text_field(state, "/image") + " cannot be pulled: " + message, since,
                is_ours
                    ? "push the image, or run helm upgrade with the former or corrected values of "
                      "quorate.image (registry, tag, pullSecrets)"
                    : "push the image, or correct the values that name it",
                by_kubectl({"describe", "pod", pod.name}));
        if (!reason.ends_with("Error")) return std::nullopt;
        return pod_finding("the container " + name + " cannot start: " + message, since,
                           "create what is missing, or correct the values and delete the pod",
                           by_kubectl({"describe", "pod", pod.name}));
    }

    std::optional<Finding> killed_for_memory(const Pod& pod, const Json& state) const {
        const bool is_down = field(state, "/state/terminated").is_object();
        const Json& last = field(state, is_down ? "/state/terminated" : "/lastState/terminated");
        if (text_field(last, "/reason") != "OOMKilled") return std::nullopt;
        const std::string at = text_field(last, "/finishedAt");
        if (field(state, "/state/running").is_object() &&
            std::time(nullptr) - seconds_in(at).value_or(0) > kill_is_recent_seconds)
            return std::nullopt;
        const std::string name = text_field(state, "/name");
        const std::string limit =
            text_field(container_in(pod.object, name), "/resources/limits/memory");
        const std::string what = "the kernel killed the container " + name + " for lack of memory";
        const auto bytes = kube::parse_quantity(limit);
        if (!bytes)
            return pod_finding(what, at, "request more memory for this container",
                               by_kubectl({"describe", "pod", pod.name}));
        const std::string twice = std::to_string(bytes->value * 2 >> 20) + "Mi";
        const std::vector<ResourceValue> raised{{name, "limits.memory", twice}};
        Words command = to_set(raised);
        // The rollout would wait for this pod before it reaches it.
        if (text_field(condition_named(pod.object, "Ready"), "/status") != "True")
            and_then(command, by_kubectl({"delete", "pod", pod.name}));
        return pod_finding(what + "; its limit is " + limit, at,
                           "raise the limit" + kept_in_values(raised), command);
    }

    std::optional<Finding> crashing(const Pod& pod, const Json& state) const {
        const bool is_down = field(state, "/state/terminated").is_object();
        const Json& last = field(state, is_down ? "/state/terminated" : "/lastState/terminated");
        const std::string error = last_error_in(text_field(last, "/message"));
        // Between two exits the container runs for a moment, without passing its startup probe.
        const bool tries_again =
            field(state, "/started") == false && number_field(state, "/restartCount") > 1;
        const std::string name = text_field(state, "/name");
        // Without its etcd, another container may well exit, and the agent has the better step.
        const bool exits_beside_etcd =
            number_field(state, "/restartCount") > 1 && field(state, "/ready") != true &&
            field(container_status_in(pod.object, "quorate"), "/ready") == true &&
            field(pod.object, "/metadata/deletionTimestamp").is_null() &&
            std::time(nullptr) - seconds_in(text_field(last, "/finishedAt")).value_or(0) <=
                kill_is_recent_seconds;
        if (text_field(state, "/state/waiting/reason") != "CrashLoopBackOff" &&
            !exits_beside_etcd && (!(is_down || tries_again) || error.empty()))
            return std::nullopt;
        return pod_finding("the container " + name + " keeps exiting with code " +
                               std::to_string(number_field(last, "/exitCode")) +
                               (error.empty() ? "" : ": " + error),
                           text_field(condition_named(pod.object, "Ready"), "/lastTransitionTime"),
                           error.empty() ? "read the end of its log" : "do what that message says",
                           error.empty()
                               ? by_kubectl({"logs", pod.name, "--container", name, "--previous"})
                               : Words());
    }

    std::optional<Finding> not_mounted(const Pod& pod) {
        if (text_field(pod.object, "/status/phase") != "Pending") return std::nullopt;
        const Json event = last_event(pod.object, {"FailedMount", "FailedAttachVolume"});
        if (event.is_null()) return std::nullopt;
        return pod_finding("a volume cannot be mounted: " + text_field(event, "/message"),
                           text_field(event, "/firstTimestamp"),
                           "make that volume available on the pod's node",
                           by_kubectl({"describe", "pod", pod.name}));
    }

    // Null: it cannot be read.
    const Json& fetched(const std::string& what) {
        const auto [entry, is_new] = fetched_.try_emplace(what);
        if (is_new) entry->second = cluster_.get({what}).value_or(Json());
        return entry->second;
    }

    // Matches the uid, because Events outlive an earlier object of the same name. No `reasons`:
    // any.
    Json last_event(const Json& object, const Words& reasons, const std::string& part = {}) {
        Json last;
        for (const Json& event : field(fetched("events"), "/items"))
            if (field(event, "/involvedObject/uid") == field(object, "/metadata/uid") &&
                (reasons.empty() ||
                 std::ranges::count(reasons, text_field(event, "/reason")) > 0) &&
                mentions(text_field(event, "/message"), part) &&
                text_field(event, "/lastTimestamp") >= text_field(last, "/lastTimestamp"))
                last = event;
        return last;
    }

    Words by_kubectl(Words words) const {
        words.insert(words.begin(), "kubectl");
        words.insert(words.end(), flags_.begin(), flags_.end());
        return words;
    }

    // Not by helm: a release does not record where its chart came from.
    Words to_set(const std::vector<ResourceValue>& values) const {
        Words words;
        for (auto [name, resource, amount] : values) {
            resource[resource.find('.')] = '=';
            and_then(words, by_kubectl({"set", "resources", "statefulset", cluster_.name(),
                                        "--containers=" + name, "--" + resource + "=" + amount}));
        }
        return words;
    }

    const Cluster& cluster_;
    bool has_quorum_;  // some replica is ready, so the members that run have every write
    Words flags_;
    std::map<std::string, Json> fetched_;
};

}  // namespace

void add_causes(const Cluster& cluster, Picture& picture) {
    // Agents of all releases name the way of a machine (U02). A rollout waits for a parked pod.
    for (Finding& problem : picture.status.problems)
        if (mentions(problem.what, "the data was written by etcd "))
            problem.next_step = {
                "set the Helm value quorate.etcd to the release that wrote the data, then delete "
                "the pods of these replicas"};
    Inquiry inquiry(cluster,
                    std::ranges::any_of(picture.status.members, &agent::MemberReport::ready));
    if (picture.status.phase == agent::Phase::parked)
        if (auto earlier = inquiry.earlier_installation())
            picture.status.problems.insert(picture.status.problems.begin(), std::move(*earlier));
    if (picture.status.phase == agent::Phase::paused)
        if (auto lost = inquiry.data_lost_while_paused())
            picture.status.problems.push_back(std::move(*lost));
    if (auto outdated = inquiry.outdated_pause_of_vcluster())
        picture.status.problems.push_back(std::move(*outdated));
    for (const auto& [pod, silent_because] : picture.pods) {
        const bool answers = silent_because.empty();
        auto cause = inquiry.cause_of(pod, answers);
        if (!cause) continue;
        cause->replica = pod.ordinal;
        cause->doing = answers ? "the agent is running" : "waits for Kubernetes to run the pod";
        picture.status.problems.push_back(std::move(*cause));
    }
}

PodRefusal pod_refusal_in(const std::string& message) {
    if (mentions(message, "exceeded quota")) return PodRefusal::quota;
    if (mentions(message, " usage per ")) return PodRefusal::limit_range;
    if (mentions(message, "failed calling webhook")) return PodRefusal::webhook;
    if (mentions(message, "error looking up service account")) return PodRefusal::service_account;
    if (mentions(message, "PodSecurity") || mentions(message, "security context"))
        return PodRefusal::security;
    return PodRefusal::other;
}

NextStep step_for_refused_pod(const Cluster& cluster, const std::string& message) {
    return Inquiry(cluster, true).step_for_refusal(message);
}

}  // namespace quorate::cli::kubectl
