// Authority: the lease that an agent must hold to change the membership (S11). An agent asks for it
// when there is work, and gives it back when the work is done.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<LeaseState>> turn_lease(const State& state);

std::span<const RuleText> lease_rules();

}  // namespace quorate
