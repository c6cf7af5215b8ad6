// Stores that lie in the cluster's pods: container:///path in replica 0, and the directory that
// quorate.backup.store names, which is on a volume of the backup's pod or of every replica.
#pragma once

#include <optional>
#include <string>

#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// False: `place` is certainly not such a store, so no cluster has to be asked. A directory that
// exists on this machine is always the one that is meant.
bool may_be_in_a_pod(const std::string& place);

// A pod that has the store; nullopt: it is not such a store. Unavailable: that pod does not exist.
Result<std::optional<Pod>> pod_with_store(const Cluster& cluster, const std::string& place);

// If it is such a store, this process reads it through that pod from now on.
Result<void> reach_store(const Cluster& cluster, const std::string& place);

}  // namespace quorate::cli::kubectl
