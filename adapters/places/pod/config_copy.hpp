// Where a pod of vCluster keeps the agent's files if those in /etc/quorate are missing, or do not
// name the stores of this cluster (vcluster.hpp).
#pragma once

namespace quorate::pod {

inline constexpr const char* config_copy_dir = "/run/quorate/config";

}  // namespace quorate::pod
