// When the stop of a server waits until the quorum can spare its member: if systemd has started the
// server, since `systemctl stop` and a reboot cannot know what the other servers are doing. The
// core limits the wait (Y25). Quorate's own commands that stop a server have asked for the stop
// itself, so they leave a mark that ends the wait.
#pragma once

#include <string>

#include "adapters/machine/layout.hpp"
#include "adapters/ports/stop_terms.hpp"

namespace quorate::servers {

// For the environment of the agent. Empty: systemd has not started this process.
std::string variable_of_waiting_stop();

// For the agent.
StopTerms terms_of_stop(const machine::Layout& layout);

// For a command, before it stops the server or while a stop waits. If the disk takes no mark, the
// stop waits as any other.
void let_stop_at_once(const machine::Layout& layout);
// For a server that starts.
void forget_stop_at_once(const machine::Layout& layout);

}  // namespace quorate::servers
