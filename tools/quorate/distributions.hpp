// Lets a verb use the etcd of this machine's distribution of Kubernetes.
#pragma once

#include <string>
#include <vector>

#include "adapters/backup/member.hpp"
#include "tools/quorate/distribution_table.hpp"

namespace quorate::cli {

// For a verb that names no etcd, where `dir` is the default and holds no cluster: sets what
// --endpoint and --cert-dir would for the etcd of this machine's distribution, and changes the user
// as they would. `paths`: the other directories that the command names.
Result<void> default_to_distribution(const std::string& dir, std::string& endpoint,
                                     backup::EtcdAccess& access,
                                     std::vector<std::string> paths = {});

}  // namespace quorate::cli
