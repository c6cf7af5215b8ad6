// How surely a command that destroys data or changes the cluster must know its facts (S12). Rules
// check this before they answer. `step` issues no command whose needs are not met, whatever the
// rules say.
#pragma once

#include <span>
#include <string>

#include "core/facts/strength.hpp"
#include "core/model/command.hpp"

namespace quorate {

struct MustKnow {
    Subject subject;
    Strength at_least;
};

// Empty: a hint is enough, because whatever the command changes can be changed again.
std::span<const MustKnow> needs_of(const CommandBody& body);

// The first need that is not met; nullptr: all are met.
const MustKnow* unmet_need(const State& state, const CommandBody& body);

// "needs evidence of strength linearizable about the members, but the strength is cached"
std::string text_of(const MustKnow& need, const Evidence& known);

// A change of the membership rests on probes, and no deadline of the request protects it from an
// agent that freezes between its decision and the request. So an adapter sends it within this time
// after the decision, or not at all (S1).
inline constexpr Span membership_change_is_sent_within = seconds(2);
bool changes_membership(const CommandBody& body);

}  // namespace quorate
