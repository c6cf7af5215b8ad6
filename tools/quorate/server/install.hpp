// `quorate server install` and `uninstall`: a server as a service of systemd, with a user of its
// own. The unit only runs a server. It has no option that founds a cluster, and no token.
#pragma once

#include <string>

#include "tools/cli/outcome.hpp"
#include "tools/quorate/server/start.hpp"

namespace quorate::cli {

inline constexpr const char* default_service_dir = "/var/lib/quorate";

// The directory of the installed server, or else /var/lib/quorate.
std::string service_dir();

std::string unit_text(const std::filesystem::path& program, const std::filesystem::path& dir);

// Returns when the member of this server votes. May be repeated, and then leaves the settings of
// the cluster as they are.
Result<Outcome> install_server(ServerArguments arguments);

enum class Leaving {
    with_the_others,
    alone,
    as_the_last,  // refused if the cluster has other servers
};
// Also for a server that was not installed: it then only leaves.
Result<Outcome> uninstall_server(const machine::Layout& layout, Leaving leaving, Span timeout);

// Until the member of this server votes and serves. Prints what it waits for, and how it ends.
Result<void> await_vote(const machine::Layout& layout, Span timeout, const std::string& unit);

}  // namespace quorate::cli
