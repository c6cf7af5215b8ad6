// What the agent of a server starts with, apart from its network.
#pragma once

#include "adapters/config/agent_config.hpp"
#include "adapters/pki/ca_rotation.hpp"
#include "adapters/server/setup/shared_config.hpp"

namespace quorate::machine {

agent::Paths paths_of(const Layout& layout, Ordinal self);

// The kept settings, or the new settings of a rolling restart that is under way. Refused: the etcd
// that they name cannot be used.
Result<agent::AgentConfig> starting_config(const Layout& layout, Ordinal self,
                                           const ChangeConfig& change_config);

// Takes the step of pki::ca_at() for all servers. The first step of a lock-out also replaces the
// token and the key that signs backups.
Result<void> advance_ca(const ChangeConfig& change_config, pki::RolloutPoint point,
                        OperationId rollout);
// For all servers. After a failure, the generation only takes room.
void discard_generation(const ChangeConfig& change_config, OperationId id);

}  // namespace quorate::machine
