// What the agent of a server starts with, apart from its network.
#pragma once

#include "adapters/config/agent_config.hpp"
#include "adapters/machine/layout.hpp"

namespace quorate::machine {

agent::Paths paths_of(const Layout& layout, Ordinal self);

// The kept settings, or the new settings of a rolling restart that is under way. Refused: the etcd
// that they name cannot be used.
Result<agent::AgentConfig> starting_config(const Layout& layout, Ordinal self,
                                           const ChangeSharedFiles& change_files);

}  // namespace quorate::machine
