// The agent as a sidecar in a pod of vCluster's own chart (deploy/vcluster/templates/values.yaml).
// The values set two more variables there:
//
//     VCLUSTER_NAME           the pod's label `release`; empty in the pod of `vcluster restore`
//     QUORATE_VCLUSTER_DATA   where the whole volume is mounted. The agent's /data is a folder of
//                             it, because vCluster keeps files of its own in /data/pki
#pragma once

#include <filesystem>
#include <optional>

#include "adapters/base/result.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"

namespace quorate::pod {

// What is /data in vCluster's container. nullopt: this is not a pod of vCluster.
std::optional<std::filesystem::path> vcluster_volume();

// Called first in the container. Returns the vcluster.yaml to use in place of `config`.
//
// `vcluster restore` scales the StatefulSet to zero, deletes every claim but the first, and writes
// to etcd from a pod of its own, which has that claim and the sidecars. There this sets the
// variables of replica 0, for a cluster of one replica.
//
// Refused: the pod belongs to a Deployment, or replica 0 may be running elsewhere.
Result<std::filesystem::path> enter_vcluster_pod(const std::filesystem::path& config);

// Refused: the virtual cluster ran before its pods had Quorate, so its data is in some other store.
// On an empty etcd, vCluster would delete its workloads.
Result<void> check_vcluster_is_new(const kube::Client& client, const kube::Names& names);

}  // namespace quorate::pod
