// Finds out by term and index that this replica's member has another history than the members that
// serve. That happens when a quorum of the volumes went back without a witness, and this one did
// not.
//
// In one history, terms never fall as the index grows. So if another member has committed an entry
// of a later term at an index that this member has committed too, the two logs differ there. Raft
// never takes back a committed entry, so this member cannot follow the leader any more
// (docs/etcd-facts.md#rolled-back-disk).
#pragma once

#include "core/model/state.hpp"

namespace quorate {

// Takes the position of this replica's member from its stopped volume, or from its own answer.
void note_own_history(OwnHistory& history, const DiskReport& disk);
void note_own_history(OwnHistory& history, const MemberStatus& own);

// Compares it with the newest probes and reports. A conflict stays known until the volume has other
// data or the agent ends: the others may lose their quorum when this member stops.
void look_for_history_conflict(Facts& facts);

// Two histories can have the same terms. Then only the memory of another member shows them: after a
// restart it serves at a position that it had passed. Call this before the report is remembered.
void note_return_of_peer(State& state, const PeerReported& seen, const PeerFact& before);

// The volume may hold acknowledged writes that the cluster lacks, and that no person has agreed to
// lose (S28). Entries that were never committed do not count.
bool has_lost_writes(const Facts& facts);

// A member serves in a later term, and its agent has not reported yet where it began to serve. That
// report may be the only evidence of lost writes. The wait ends after `peers_wait`.
bool report_on_history_is_awaited(const Facts& facts, const Now& now);

// What this agent reports beside `self`; zero: `self` is not the member that it was measured on.
LogPosition first_served_of(const Facts& facts, const Remembered& self);

}  // namespace quorate
