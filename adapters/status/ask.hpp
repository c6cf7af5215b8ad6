// Asks the agents of a directory for their status, over their sockets.
#pragma once

#include <string>
#include <vector>
#include "adapters/machine/layout.hpp"
#include "adapters/status/agent_status.hpp"

namespace quorate::agent {

inline constexpr Span ask_deadline = seconds(2);

// The status of every agent that has a socket here and answers. A replica that does not run causes
// no delay.
std::vector<AgentStatus> ask_status(const machine::Layout& layout, Span deadline = ask_deadline);

// Replicas that have a socket.
std::vector<Ordinal> reachable(const machine::Layout& layout);

}  // namespace quorate::agent
