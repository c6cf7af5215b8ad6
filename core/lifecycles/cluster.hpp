// The work of this agent for the whole cluster. Without the lease it follows. With the lease it
// changes the membership, one replica at a time. When quorum is lost, it helps to rebuild the
// cluster from the best survivor.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<ClusterState>> turn_cluster(const State& state);

std::span<const RuleText> cluster_rules();

}  // namespace quorate
