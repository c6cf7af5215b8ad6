// The ClusterConfiguration in kubeadm's ConfigMap, which says whether kubeadm manages etcd. It is
// edited as text: YAML that is written anew loses the quotes that make "true" a string.
#pragma once

#include <string>

#include "adapters/kubeadm/static_pod.hpp"

namespace quorate::kubeadm {

inline constexpr const char* config_map_name = "ConfigMap kube-system/kubeadm-config";

struct ClusterConfiguration {
    std::string before;
    std::string etcd;  // the lines of that key; empty: there is none, and so etcd is local
    std::string after;
    bool is_external = false;

    std::string with_etcd(const std::string& lines) const { return before + lines + after; }
};

// Refused: it is no YAML with one key on each line of its first level.
Result<ClusterConfiguration> parse_cluster_configuration(const std::string& text);

// The lines of `etcd` from which kubeadm writes this API server's manifest again, unchanged.
// Refused: it has another etcd than the member of its own node.
Result<std::string> external_etcd_for(const StaticPod& api_server);

}  // namespace quorate::kubeadm
