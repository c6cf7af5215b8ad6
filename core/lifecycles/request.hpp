// How a person's request for an operation, or for its cancellation, gets into the cluster record.
// Only the agent that was asked knows of it until then, and gives up after a short time: a request
// must not take effect long after its command has reported a failure.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<RequestState>> turn_request(const State& state);

std::span<const RuleText> request_rules();

}  // namespace quorate
