// Writes a person's request for a maintenance to the record, keeps the leadership away from the
// replica in maintenance, and takes the maintenance out of the record when its time is over.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<MaintenanceState>> turn_maintenance(const State& state);

std::span<const RuleText> maintenance_rules();

}  // namespace quorate
