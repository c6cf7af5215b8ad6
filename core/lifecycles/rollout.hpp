// The progress of a rolling restart, as each agent sees it. Every replica restarts itself when its
// turn comes (core/lifecycles/restart.hpp). This table reports to the record how the replica is,
// takes the rollout back when a start fails, and ends it. Any agent may write each of these steps.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<RolloutState>> turn_rollout(const State& state);

std::span<const RuleText> rollout_rules();

}  // namespace quorate
