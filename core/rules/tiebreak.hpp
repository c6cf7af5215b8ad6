// When a half goes on by itself (docs/how-it-works/tiebreak.md). The agent of its lowest replica
// wins the tie, has the servers of the other half given up, and then orders the rebuild without an
// approval. Each step needs the evidence that no write is lost (core/rules/take_over.hpp).
#pragma once

#include <optional>

#include "core/model/state.hpp"
#include "core/rules/recovery_plan.hpp"

namespace quorate {

// Each of these is the command that is due now, or nullopt.
std::optional<BreakTie> bid_for_tie(const State& state);
std::optional<GiveUpHalf> give_up_of_half(const State& state);
// Only reads. The other agents learn by it that their half has lost.
std::optional<BreakTie> look_at_tie(const State& state);

// Servers were given up without a won tie, so the other half may have taken writes since.
bool other_half_may_have_won(const Facts& facts, const ClusterRecord& record);

// The plan counts only on the own half. A position that the other half has left in the record is no
// evidence of what that half holds now.
bool allows_take_over(const Facts& facts, const RecoveryPlan& plan);

// After a second take-over in a short time, the replica that would make the halves equal again
// joins only when its machine has stayed in reach. Until then a cut link stops no write.
bool return_is_delayed(const State& state, Ordinal replica);

}  // namespace quorate
