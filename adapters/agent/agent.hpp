// One agent, put together from its adapters: the engine with its journal, the prober, etcd as a
// child, the store of its place, the API socket and the metrics port.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/agent/backup.hpp"
#include "adapters/agent/certificates.hpp"
#include "adapters/agent/side_program.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/places/place.hpp"
#include "core/model/policy.hpp"

namespace quorate::agent {

// Work to do before an agent runs. It may complete the configuration, except `self`, `paths`,
// `policy` and the size of the journal. Not 0: an exit code; the cause has been printed.
using Preparation = std::function<int(AgentConfig&)>;

// Runs until the core commands ExitAgent or a signal kills the process. Returns the exit code of
// the process: 0 after a decided exit, else as documented in docs/reference/commands.md. The
// journal is opened while `prepare` runs: one waits for the disk, the other for the network.
int run_agent(AgentConfig config, Place& place, const Preparation& prepare = {});

}  // namespace quorate::agent
