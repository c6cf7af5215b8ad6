// The part of fold.hpp that decides which cluster record an agent believes. The store may show an
// older record than the agent or its volume knows, or none.
#pragma once

#include "core/model/observation.hpp"
#include "core/model/state.hpp"

namespace quorate {

void fold_record(State& state, const RecordSeen& seen);

// Uses the record that earlier lives of this agent, or the last start on this volume, have left. It
// counts only if the volume belongs to the same cluster: a journal may be left from another one.
void vouch_for_record(State& state);

// The members that the older record names serve, and this volume holds nothing that could prove the
// newer one: the volumes that could are gone, so nothing will put it back.
void accept_older_record(Facts& facts);

}  // namespace quorate
