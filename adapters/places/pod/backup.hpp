// The backup in Kubernetes. The chart writes its settings to backup.json, beside the agent's
// configuration, and the kubelet updates that file in running pods. The leader's agent runs the
// backup, as on a machine. Only for a store on a claim of its own is there another pod, which runs
// `quorate backup run`; the leader's agent then reads that pod's report and judges it.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>

#include "adapters/base/warn.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"

namespace quorate::pod {

// What agents and the backup's pod share. `config`: the directory of the chart's ConfigMap.
agent::BackupSpec backup_of_any_pod(const std::filesystem::path& config);

// Whether a new cluster with these settings looks for the CA in the backup that it begins from.
bool takes_former_identity(const agent::BackupSpec& backup, const agent::BackupSettings& settings);

// For the agent of the pod `pod`.
agent::BackupSpec backup_spec_of(const std::filesystem::path& config,
                                 std::shared_ptr<const kube::Client> client,
                                 const kube::Names& names, const std::string& pod);

// The same for the second store. The first backup keeps the signing key for both.
agent::BackupSpec second_backup_spec_of(agent::BackupSpec first,
                                        std::shared_ptr<const kube::Client> client,
                                        const kube::Names& names);
std::filesystem::path second_backup_settings(const std::filesystem::path& config);

// The variables that beginning.hpp lists, from begin-from.json in the ConfigMap. They are not part
// of the pod's specification, so that a change restarts no pod and reaches a pod that waits for it.
Result<agent::Variables> begin_variables(const std::filesystem::path& config);

// Calls `begin` with those, and with the variables that lead to the backup's store.
Result<void> with_begin_variables(const agent::BackupSpec& backup, const Warn& warn,
                                  const std::function<Result<void>()>& begin);

// The same in a child process of the agent, which has fetched the Secrets.
Result<void> with_begin_variables(const std::filesystem::path& config, const Warn& warn,
                                  const std::function<Result<void>()>& begin);

}  // namespace quorate::pod
