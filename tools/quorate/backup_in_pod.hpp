// The backup in Kubernetes. The chart writes its settings to backup.json, beside the agent's
// configuration, and the kubelet updates that file in running pods. The leader's agent runs the
// backup, as on a machine. Only for a store on a claim of its own is there another pod, which runs
// `quorate backup run`; the leader's agent then reads that pod's report and judges it.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>

#include "adapters/agent/backup.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"
#include "tools/cli/command_line.hpp"

namespace quorate::cli {

// For the agent of the pod `pod`. `config`: the directory of the chart's ConfigMap.
agent::BackupSpec backup_in_pod(const std::filesystem::path& config,
                                std::shared_ptr<const kube::Client> client,
                                const kube::Names& names, const std::string& pod);

// Calls `begin` with the variables that restore/begin_in_pod.hpp lists, from begin-from.json in
// the ConfigMap, and with those that lead to the backup's store. They are not part of the pod's
// specification, so that a change restarts no pod and reaches a pod that waits for it.
Result<void> with_begin_variables(const agent::BackupSpec& backup,
                                  const std::function<Result<void>()>& begin);

// The same in a child process of the agent, which has fetched the Secrets.
Result<void> with_begin_variables(const std::filesystem::path& config,
                                  const std::function<Result<void>()>& begin);

// `quorate backup run` and `quorate backup serve`, which the chart and the kubectl plugin use.
void add_backup_pod_verbs(const Verb& backup);

}  // namespace quorate::cli
