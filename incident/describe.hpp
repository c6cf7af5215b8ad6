// Puts one event and its decision into words. An empty text means that there is nothing to say.
#pragma once

#include "core/model/decision.hpp"
#include "core/model/state.hpp"
#include "incident/incident.hpp"

namespace quorate::incident {

// These two take the state before the event: a fault that lasts is named only when it begins.
std::string fault_in(const State& before, const Event& event, const Decision& decision);
std::string request_in(const State& before, const Event& event);

struct Action {
    std::string planned;  // "remove replica 1"
    std::string done;     // "removed replica 1"
};
Action action_of(const Facts& facts, const Command& command);

std::string reason_of(const RuleHit& hit);

// The facts that rules decide by, a line each.
std::vector<std::string> known_in(const State& state);

}  // namespace quorate::incident
