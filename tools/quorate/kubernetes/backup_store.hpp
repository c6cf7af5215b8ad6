// Stores that lie in the cluster's pods: container:///path in replica 0, and the directory that
// quorate.backup.store names, which is on a volume of the backup's pod or of every replica.
#pragma once

#include <optional>
#include <string>

#include "adapters/config/backup_settings.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// What the chart has made of quorate.backup. Its store is empty if there is no backup.
Result<agent::BackupSettings> backup_settings_of(const Cluster& cluster);
// Those of the second backup if `place` is its store, and otherwise the same.
Result<agent::BackupSettings> backup_settings_for(const Cluster& cluster, const std::string& place);

// If `place` is the backup's store in S3 and this machine has no credentials, this process uses the
// key, the region and the endpoint of the backup from now on.
void use_key_of_backup(const Cluster& cluster, const std::string& place);

// If `place` is such a store, this process reads it through that pod from now on.
Result<void> reach_store(const Cluster& cluster, const std::string& place);

// As Locator::run_at_store(). Finds the cluster only for a store that may be in a pod, or for the
// key of its backup if the arguments say where the cluster is.
Result<bool> run_at_store(const CommonArguments& arguments, Words words);

}  // namespace quorate::cli::kubectl
