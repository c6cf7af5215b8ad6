#include "tools/quorate/kubernetes/former_release.hpp"

#include <algorithm>

#include "adapters/json/field.hpp"
#include "tools/quorate/remote/owners_pods.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr const char* release_annotation = "/metadata/annotations/meta.helm.sh~1release-name";
constexpr const char* bitnami_data = "/bitnami/etcd/data";

bool has_item_with(const Json& list, const char* path, const std::string& value) {
    return std::ranges::any_of(list,
                               [&](const Json& one) { return text_field(one, path) == value; });
}

}  // namespace

std::string release_name(const Cluster& cluster) {
    const std::string name = text_field(cluster.statefulset(), release_annotation);
    return name.empty() ? "RELEASE" : name;
}

Result<FormerRelease> read_former_release(const Cluster& cluster) {
    const Json& set = cluster.statefulset();
    const Json& container = container_named(set, bitnami_container);
    FormerRelease release;
    release.name = release_name(cluster);
    release.controller = text_field(set, "/metadata/ownerReferences/0/kind");
    for (const Pod& pod : cluster.pods())
        if (text_field(pod.object, "/metadata/labels/controller-revision-hash") !=
            text_field(set, "/status/updateRevision"))
            release.outdated_pod = pod.name;
    release.openshift_scc =
        text_field(cluster.pod(Ordinal{0}).object, "/metadata/annotations/openshift.io~1scc");
    release.runs_quorate = container_named(set, "quorate").is_object();
    release.has_bitnamis_data_directory =
        has_item_with(field(container, "/env"), "/value", bitnami_data);
    release.has_claims =
        has_item_with(field(set, "/spec/volumeClaimTemplates"), "/metadata/name", "data");
    release.has_stop_hook = field(container, "/lifecycle/preStop").is_object();
    release.selects_by_component =
        field(set, "/spec/selector/matchLabels").contains("app.kubernetes.io/component");
    release.has_network_policy =
        !QUORATE_TRY(
             cluster.kubectl({"get", "networkpolicy", cluster.name(), "--ignore-not-found"}))
             .empty();
    const Json workloads = QUORATE_TRY(cluster.get({"deployments,statefulsets,daemonsets"}));
    release.has_other_workloads =
        std::ranges::any_of(field(workloads, "/items"), [&](const Json& one) {
            return text_field(one, release_annotation) == release.name &&
                   text_field(one, "/metadata/name") != cluster.name();
        });
    return release;
}

}  // namespace quorate::cli::kubectl
