// The part of fold.hpp that takes the outcomes of the agent's own commands.
#pragma once

#include "core/model/observation.hpp"
#include "core/model/state.hpp"

namespace quorate {

// Ends the command, and takes its result. The outcome of a command that is not in flight is
// ignored.
void fold_outcome(State& state, const CommandEnded& ended);

// An adapter must report an outcome by the deadline. Some time after that the core gives the
// command up.
void give_up_overdue(State& state);

// When the voters change, what was found of the old ones no longer counts. Both lists, the
// linearizable one and that of this replica's etcd, report each change; the second report is
// ignored. No set of voters ever comes back.
void note_voters(State& state, const MemberList& now);

}  // namespace quorate
