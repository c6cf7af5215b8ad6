// A restore, as each agent takes part in it. The seed prepares the new data while etcd serves. Then
// every replica stops its etcd, the seed moves the data in and opens the next epoch, and the others
// join it as learners. No other replica's data is touched before that epoch is in the record, so a
// restore that ends earlier leaves the old content in use. Agents and pods stay up throughout.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<RestoreState>> turn_restore(const State& state);

std::span<const RuleText> restore_rules();

}  // namespace quorate
