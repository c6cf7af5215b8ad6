// One agent, put together from its adapters: the engine with its journal, the prober, etcd as a
// child, the store of its place, the API socket and the metrics port.
#pragma once

#include <string>
#include "adapters/places/place.hpp"

namespace quorate::agent {

// Runs until the core commands ExitAgent, which is the only success, or a signal kills the process.
// `release`: version and commit of this program, for the journal.
AgentResult run_agent(Place& place, const std::string& release);

}  // namespace quorate::agent
