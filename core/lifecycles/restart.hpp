// A planned stop of this replica: a rollout wants it to run another configuration, or its pod is
// being replaced. etcd serves until the replica has the one turn in the record and the quorum can
// spare its member. Then the agent stops etcd and exits, and its next life gives the turn back.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<RestartState>> turn_restart(const State& state);

std::span<const RuleText> restart_rules();

}  // namespace quorate
