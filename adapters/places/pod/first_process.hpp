// The first process of the agent's container. When it ends, the kernel ends etcd, so it stays for
// as long as etcd runs, whatever happens to the agent:
//
// - It starts the agent again: at once after an exit that the agent decided on, and with a back-off
//   after a failure. If no etcd runs, a failure ends the container instead, with the agent's exit
//   code, so that Kubernetes shows it.
// - It owns the port of the kubelet's probes and passes each request on to the agent. While the
//   agent does not answer, the pod is alive if etcd runs, and ready if etcd serves. An agent that
//   hangs is killed.
// - It passes signals on. After SIGTERM it ends when the agent and etcd have ended, and stops etcd
//   itself if no agent can.
// - It reaps orphans, and keeps etcd's log while no agent does.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/base/warn.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/config/paths.hpp"

namespace quorate::pod {

struct ContainerSpec {
    std::vector<std::string> agent_arguments;  // of this program
    agent::Paths paths;
    agent::Network network;
    bool has_control_plane = false;  // it ends with the agent, so the pod is not ready without one
    std::optional<agent::EtcdKeys> owners_keys = {};  // nullopt: etcd has the cluster's CA
    Ordinal self = {};
};

// For the first process and for the agent, before anything else: until they listen for signals,
// SIGTERM ends them at once.
void prepare_for_signals();

// Of `quorate run --config FILE -- COMMAND`. nullopt: this process is to be the agent itself,
// because a first process has started it, or because it is in no pod and must say what is missing.
std::optional<ContainerSpec> container_to_run(const std::filesystem::path& config,
                                              const std::vector<std::string>& command);

// Returns the exit code of the container.
int run_first_process(const ContainerSpec& spec, const Warn& warn);

// In an agent that run_first_process() has started: the address at which it is to serve its pages.
std::optional<std::string> pages_of_supervised_agent();

}  // namespace quorate::pod
