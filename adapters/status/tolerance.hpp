// How many more failures a cluster survives, from its status. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "adapters/status/merge.hpp"

namespace quorate::agent {

// nullopt: too few voters are known to serve for a quorum.
struct Tolerance {
    // So many members may fail. On servers, a majority of the acceptors remains as well.
    std::optional<std::size_t> members = {};
    // So many nodes, whichever they are. A replica that is not in ClusterStatus::nodes has its own.
    std::optional<std::size_t> nodes = {};
    std::vector<Ordinal> on_fullest_node = {};  // the voters that serve there
};

Tolerance tolerance_of(const ClusterStatus& status);

}  // namespace quorate::agent
