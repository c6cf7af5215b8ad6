// The parts of `kubectl quorate restore` that other verbs use.
#pragma once

#include <optional>

#include "core/model/record.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// Its signature is not checked. nullopt: there is none.
Result<std::optional<ClusterRecord>> record_there(const Cluster& cluster);

}  // namespace quorate::cli::kubectl
