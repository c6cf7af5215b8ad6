// The commands that show and change the list of servers. Each asks the server of this machine for
// one change of the shared state, and then only watches. All print their failures.
#pragma once

#include <string>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

Exit list_servers(const machine::Layout& layout, const std::string& format);

// Returns when its member has left the cluster; for this server, when its data is set aside too.
Exit remove_server(const machine::Layout& layout, const std::string& name, Span timeout);
Exit cancel_removals(const machine::Layout& layout);
Exit leave_cluster(const machine::Layout& layout, Span timeout);

// Stops this server and sets its data aside, without asking any other.
Exit leave_alone(const machine::Layout& layout, Span timeout);

// Lets the servers that answer go on without these, which must be all the others.
Exit give_up_servers(const machine::Layout& layout, const std::vector<std::string>& names);

}  // namespace quorate::cli
