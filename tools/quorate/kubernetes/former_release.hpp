// What the objects in Kubernetes say of a StatefulSet that is to be adopted.
#pragma once

#include <string>

#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

inline constexpr const char* bitnami_container = "etcd";

struct FormerRelease {
    std::string name;           // in Helm
    std::string controller;     // the kind of the StatefulSet's owner; empty: it has none
    std::string outdated_pod;   // one that is missing, or of an earlier template; empty: none
    std::string openshift_scc;  // that the first pod was admitted under; empty: no OpenShift
    bool runs_quorate = false;
    bool has_bitnamis_data_directory = false;
    bool has_claims = false;
    bool has_stop_hook = false;  // which removes the member in most images
    bool selects_by_component = false;
    bool has_network_policy = false;
    bool has_other_workloads = false;  // so etcd is a dependency of another chart
};

// "RELEASE" if Helm has not installed it.
std::string release_name(const Cluster& cluster);

Result<FormerRelease> read_former_release(const Cluster& cluster);

}  // namespace quorate::cli::kubectl
