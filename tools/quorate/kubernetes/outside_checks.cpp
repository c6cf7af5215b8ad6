#include "tools/quorate/kubernetes/outside_checks.hpp"

#include <algorithm>
#include <future>

#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/vcluster.hpp"
#include "adapters/status/claims.hpp"
#include "core/rules/placement.hpp"
#include "tools/quorate/kubernetes/causes.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr const char* zone_label = "/metadata/labels/topology.kubernetes.io~1zone";

struct ObjectName {
    std::string kind;  // as in the object
    std::string name;
};

std::vector<ObjectName> objects_of_pod(const Json& statefulset) {
    std::vector<ObjectName> needed;
    if (const std::string service = text_field(statefulset, "/spec/serviceName"); !service.empty())
        needed.push_back({"Service", service});
    for (const Json& volume : field(statefulset, "/spec/template/spec/volumes"))
        if (volume.contains("configMap") && field(volume, "/configMap/optional") != true)
            needed.push_back({"ConfigMap", text_field(volume, "/configMap/name")});
    return needed;
}

// Without a name if the chart has made none.
ObjectName client_service_of(const Json& statefulset) {
    if (kube::is_of_vcluster(statefulset))
        return {"Service", text_field(statefulset, "/metadata/name")};
    return {"Service", text_field(statefulset, "/metadata/annotations/quorate~1client-service")};
}

const Json* find_object(const Json& objects, const ObjectName& wanted) {
    for (const Json& object : objects)
        if (text_field(object, "/kind") == wanted.kind &&
            text_field(object, "/metadata/name") == wanted.name)
            return &object;
    return nullptr;
}

bool has_labels(const Json& object, const Json& selector) {
    const Json& labels = field(object, "/metadata/labels");
    for (const auto& [name, value] : selector.items())
        if (!labels.contains(name) || labels[name] != value) return false;
    return true;
}

CheckOutcome check_object(const Json& statefulset, const Json& objects, const ObjectName& wanted,
                          const std::string& needed_by) {
    const Json* object = find_object(objects, wanted);
    const std::string name = "the " + wanted.kind + " " + wanted.name;
    if (object == nullptr)
        return check_fails(
            name + " is missing, and " + needed_by,
            {"keep the pods running, and create it again: repeat your last helm upgrade"});
    const Json& selector = field(*object, "/spec/selector");
    if (wanted.kind == "Service" &&
        (selector.empty() || !has_labels(field(statefulset, "/spec/template"), selector)))
        return check_fails(name + " does not select the pods, and " + needed_by,
                           {"give it back its selector, as helm get manifest shows it"});
    return check_passes();
}

Result<Json> read_named_objects(const Cluster& cluster) {
    std::vector<ObjectName> needed = objects_of_pod(cluster.statefulset());
    needed.push_back(client_service_of(cluster.statefulset()));
    std::erase_if(needed, [](const ObjectName& one) { return one.name.empty(); });
    if (needed.empty()) return Json::array();
    Words words{"get", "--ignore-not-found", "--output=json"};
    for (const auto& [kind, name] : needed)
        words.push_back(kind + "/" + name);
    const Json found = json_in(QUORATE_TRY(cluster.kubectl(std::move(words))));
    return found.contains("items") ? found["items"] : Json::array({found});
}

// False also if that cannot be asked.
bool is_forbidden(const Cluster& cluster, const char* verb, const char* resource,
                  const std::string& space) {
    const Json review{
        {"apiVersion", "authorization.k8s.io/v1"},
        {"kind", "SelfSubjectAccessReview"},
        {"spec",
         {{"resourceAttributes", {{"verb", verb}, {"resource", resource}, {"namespace", space}}}}}};
    const auto answer = cluster.kubectl(
        {"create", "--validate=false", "--output=json", "--filename=-"}, review.dump());
    return answer && field(json_in(*answer), "/status/allowed") == false;
}

// As the StatefulSet's controller would make it, but under a name that is free.
Json trial_pod(const Cluster& cluster) {
    const Json& statefulset = cluster.statefulset();
    Json pod = field(statefulset, "/spec/template");
    pod["apiVersion"] = "v1";
    pod["kind"] = "Pod";
    pod["metadata"]["name"] = cluster.name() + "-dry-run";
    pod["metadata"]["ownerReferences"].push_back({{"apiVersion", "apps/v1"},
                                                  {"kind", "StatefulSet"},
                                                  {"name", cluster.name()},
                                                  {"uid", field(statefulset, "/metadata/uid")},
                                                  {"controller", true}});
    for (const Json& claim : field(statefulset, "/spec/volumeClaimTemplates")) {
        const std::string name = text_field(claim, "/metadata/name");
        pod["spec"]["volumes"].push_back(
            {{"name", name},
             {"persistentVolumeClaim", {{"claimName", name + "-" + cluster.name() + "-0"}}}});
    }
    return pod;
}

CheckOutcome check_admission(const Cluster& cluster) {
    const auto created = cluster.kubectl(
        {"create", "--dry-run=server", "--validate=false", "--output=name", "--filename=-"},
        trial_pod(cluster).dump());
    if (created) return check_passes();
    if (is_forbidden(cluster, "create", "pods", cluster.space())) return check_does_not_apply();
    // kubectl passes on only the words of the API server, after these.
    constexpr std::string_view preamble = "error when creating \"STDIN\": ";
    const std::size_t at = created.error().what.find(preamble);
    if (at == std::string::npos) return check_is_unknown(created.error());
    const std::string message = created.error().what.substr(at + preamble.size());
    // The quota is asked last, and a pod that replaces another one gets its share.
    if (pod_refusal_in(message) == PodRefusal::quota) return check_passes();
    return check_fails("Kubernetes would refuse a new pod: " + message,
                       step_for_refused_pod(cluster, message));
}

Result<Json> read_nodes(const Cluster& cluster) {
    const auto nodes = cluster.get({"nodes"});
    if (nodes) return field(*nodes, "/items");
    if (is_forbidden(cluster, "list", "nodes", "")) return Json::array();
    return std::unexpected(nodes.error());
}

NodeLabels labels_in(const Json& object) {
    NodeLabels labels;
    for (const auto& [name, value] : object.items())
        labels[name] = plain_text(value);
    return labels;
}

std::vector<Taint> taints_in(const Json& list) {
    std::vector<Taint> taints;
    for (const Json& one : list)
        if (const std::string effect = text_field(one, "/effect"); effect != "PreferNoSchedule")
            taints.push_back({text_field(one, "/key"), text_field(one, "/value"), effect});
    return taints;
}

Placement placement_of(const std::vector<Pod>& pods, const Json& nodes) {
    constexpr const char* required_affinity =
        "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution";
    Placement placement;
    for (const Pod& pod : pods)
        placement.pods.push_back(
            {.name = pod.name,
             .node = text_field(pod.object, "/spec/nodeName"),
             .selector = labels_in(field(pod.object, "/spec/nodeSelector")),
             .tolerations = taints_in(field(pod.object, "/spec/tolerations")),
             .has_required_affinity = !field(pod.object, required_affinity).is_null()});
    for (const Json& node : nodes)
        placement.nodes.push_back({.name = text_field(node, "/metadata/name"),
                                   .zone = text_field(node, zone_label),
                                   .is_cordoned = field(node, "/spec/unschedulable") == true,
                                   .labels = labels_in(field(node, "/metadata/labels")),
                                   .taints = taints_in(field(node, "/spec/taints"))});
    return placement;
}

}  // namespace

CheckOutcome check_objects_of_pod(const Json& statefulset, const Json& objects) {
    for (const ObjectName& needed : objects_of_pod(statefulset))
        if (auto outcome = check_object(statefulset, objects, needed, "a new pod needs it");
            !has_passed(outcome))
            return outcome;
    return check_passes();
}

CheckOutcome check_client_service(const Json& statefulset, const Json& objects) {
    const ObjectName service = client_service_of(statefulset);
    if (service.name.empty()) return check_does_not_apply();
    return check_object(statefulset, objects, service, "clients need it");
}

CheckOutcome check_cordons(const std::vector<Pod>& pods, const Json& nodes) {
    const auto pod = pod_without_free_node(placement_of(pods, nodes));
    if (!pod) return check_passes();
    return check_fails("the node " + pod->node + " is cordoned, so a new " + pod->name +
                           " would find no node, or share one with another member",
                       {"add a node, or uncordon " + pod->node});
}

CheckOutcome check_zones(const std::vector<Pod>& pods, const Json& nodes) {
    const auto spread = zone_spread_of(placement_of(pods, nodes));
    if (!spread) return check_does_not_apply();
    if (!spread->is_at_risk) return check_passes();
    return check_fails(std::to_string(spread->pods_in_fullest.size()) + " of " +
                           std::to_string(pods.size()) + " pods run in the zone " +
                           spread->fullest + ", so the quorum fails with that zone",
                       {"see that " + spread->emptiest + " has room, then delete the pod " +
                        spread->pods_in_fullest.back() +
                        " while the others serve; if its volume cannot leave its zone, delete its "
                        "PersistentVolumeClaim with it"});
}

std::vector<CheckResult> claims_being_deleted(const std::vector<Pod>& pods, const Json& claims) {
    std::vector<CheckResult> results;
    for (const Pod& pod : pods) {
        const Json* claim = find_object(claims, {"PersistentVolumeClaim", "data-" + pod.name});
        if (claim == nullptr || pod.object.is_null()) continue;
        if (const auto since = seconds_in(text_field(*claim, "/metadata/deletionTimestamp")))
            results.push_back({.check = Check::volume_claim,
                               .truth = Truth::fails,
                               .replica = pod.ordinal,
                               .since = Instant{} + seconds(*since),
                               .what = agent::volume_claim_is_being_deleted});
    }
    return results;
}

std::vector<CheckResult> run_outside_checks(const Cluster& cluster) {
    auto admission = std::async(std::launch::async, check_admission, std::cref(cluster));
    auto reading_nodes = std::async(std::launch::async, read_nodes, std::cref(cluster));
    // Without the right to read claims, the results of the agents count.
    auto claims = std::async(std::launch::async, [&cluster] {
        return cluster.get({"persistentvolumeclaims"}).value_or(Json());
    });
    const Result<Json> objects = read_named_objects(cluster), nodes = reading_nodes.get();
    std::vector<CheckResult> results =
        claims_being_deleted(cluster.pods(), field(claims.get(), "/items"));
    const auto add = [&](Check check, CheckOutcome outcome) {
        results.push_back({.check = check,
                           .truth = outcome.truth,
                           .what = std::move(outcome.what),
                           .next_step = std::move(outcome.next_step)});
    };
    const auto judge = [](auto check, const auto& subject, const Result<Json>& read) {
        return read ? check(subject, *read) : check_is_unknown(read.error());
    };
    add(Check::pod_objects, judge(check_objects_of_pod, cluster.statefulset(), objects));
    add(Check::client_service, judge(check_client_service, cluster.statefulset(), objects));
    add(Check::cordons, judge(check_cordons, cluster.pods(), nodes));
    add(Check::zones, judge(check_zones, cluster.pods(), nodes));
    add(Check::admission, admission.get());
    return results;
}

}  // namespace quorate::cli::kubectl
