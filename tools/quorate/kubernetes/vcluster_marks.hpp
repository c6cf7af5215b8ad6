// What `vcluster pause` and `vcluster restore` leave in Kubernetes while they hold a virtual
// cluster. With these annotations, both commands stop no pod [vCluster v0.36.1 pkg/lifecycle].
#pragma once

#include <array>
#include <string>

#include "adapters/json/field.hpp"
#include "adapters/kube/objects.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

inline constexpr const char* replicas_before_vcluster_paused = "loft.sh/paused-replicas";
inline constexpr std::array vcluster_marks{"loft.sh/paused", "loft.sh/restoring",
                                           "loft.sh/paused-date", replicas_before_vcluster_paused};

inline bool is_paused_for_vcluster(const Cluster& cluster) {
    return cluster.is_in_vcluster() &&
           (kube::annotation_of(cluster.statefulset(), "loft.sh/paused") == "true" ||
            kube::annotation_of(cluster.statefulset(), "loft.sh/restoring") == "true");
}

// Empty: no such pod may still run etcd on the first volume.
inline Result<std::string> pod_of_vcluster_restore(const Cluster& cluster) {
    if (!cluster.is_in_vcluster()) return std::string();
    const Json pods = QUORATE_TRY(cluster.get({"pods", "--selector", "app=vcluster-snapshot"}));
    for (const Json& pod : field(pods, "/items")) {
        const std::string phase = text_field(pod, "/status/phase");
        if (phase == "Succeeded" || phase == "Failed") continue;
        for (const Json& volume : field(pod, "/spec/volumes"))
            if (text_field(volume, "/persistentVolumeClaim/claimName") ==
                "data-" + cluster.name() + "-0")
                return text_field(pod, "/metadata/name");
    }
    return std::string();
}

}  // namespace quorate::cli::kubectl
