// Reads and changes kubeadm's ConfigMap, through kubectl with this node's admin.conf.
#pragma once

#include "adapters/kubeadm/cluster_configuration.hpp"

namespace quorate::cli {

// Refused: etcd must not become external in this cluster, or no API server answers.
Result<kubeadm::ClusterConfiguration> plan_external_etcd();

// Each does nothing if the ConfigMap says so already. Unavailable: no API server answers, or the
// ConfigMap has just changed. `lines`: ClusterConfiguration::etcd from before the adoption.
Result<void> declare_etcd_external();
Result<void> declare_etcd_local(const std::string& lines);

}  // namespace quorate::cli
