// What the agent beside the leader does about a slow disk: it hands the leadership to a faster
// voter, or opens a rolling restart with a longer election timeout (core/rules/slow_disks.hpp).
// It also hands the leadership over when its member's storage fails.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<TuningState>> turn_tuning(const State& state);

std::span<const RuleText> tuning_rules();

}  // namespace quorate
