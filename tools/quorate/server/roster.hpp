// The commands that show and change the list of servers. Each asks the server of this machine for
// one change of the shared state, and then only watches.
#pragma once

#include <string>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "core/base/instant.hpp"
#include "tools/cli/outcome.hpp"

namespace quorate::cli {

Result<void> list_servers(const machine::Layout& layout, const std::string& format);

// Returns when its member has left the cluster; for this server, when its data is set aside too.
Result<Outcome> remove_server(const machine::Layout& layout, const std::string& name, Span timeout);
Result<Outcome> cancel_removals(const machine::Layout& layout);
Result<Outcome> leave_cluster(const machine::Layout& layout, Span timeout);

// Stops this server and sets its data aside, without asking any other.
Result<Outcome> leave_alone(const machine::Layout& layout, Span timeout);

// Lets the servers that answer go on without these, which must be all the others.
Result<Outcome> give_up_servers(const machine::Layout& layout,
                                const std::vector<std::string>& names);

}  // namespace quorate::cli
