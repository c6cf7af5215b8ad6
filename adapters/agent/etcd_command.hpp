// The program, the arguments and the environment with which an agent starts its etcd.
#pragma once

#include "adapters/config/agent_config.hpp"
#include "adapters/process/child.hpp"
#include "core/model/command.hpp"

namespace quorate::agent {

// For an adopted etcd it also writes the copy of its configuration file, and fails if it cannot.
Result<process::Spec> etcd_command(const AgentConfig& config, const Settings& settings,
                                   const StartEtcd& start);

}  // namespace quorate::agent
