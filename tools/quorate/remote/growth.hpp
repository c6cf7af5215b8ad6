// Which keys make a database grow, as `status` prints it below a forecast. The command reads that
// itself, because the agents' status is served without authentication and must name no keys.
#pragma once

#include <string>

#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

// A line with the prefixes, Kubernetes resources or control planes that have most of the newest
// keys, by size. Empty: there is no forecast, or no member shows such keys.
std::string describe_growth(Remote& target, const ClusterStatus& status);

}  // namespace quorate::cli
