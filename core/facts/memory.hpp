// The memory that agents have of each other's volumes. Before etcd starts, its volume is compared
// with it (S5). The high-water mark in the record is minutes old. The memory of a peer is a second
// old, and lasts as long as one agent runs or keeps its journal.
#pragma once

#include <optional>
#include <vector>

#include "core/model/state.hpp"

namespace quorate {

// Merges a report into what is known. Within one identity the position never goes back. A later
// epoch or another member id replaces it. A report without a member id, or of an earlier epoch,
// changes nothing.
void remember(Remembered& known, const Remembered& reported);

// This replica's member and the member of `other` serve under the same leader. Then each holds all
// that their cluster has committed, and a memory of more is false or of a history that is gone.
bool serves_beside(const Facts& facts, Ordinal other);

// Lowers such a memory to what the member holds now. It would take the volume for rolled back at
// the next start, which can park a cluster that was healthy.
void correct(Remembered& known, const Remembered& present);

// Does that for what other agents have reported of this replica's member, by its newest probe.
void correct_memories_of(State& state, Ordinal replica);

// The report of this agent about its own replica, from the newest answer of its etcd. That etcd
// must serve under the identity that the record gives the replica, and only its synced position
// counts. The agent never reports what it read from the disk alone: the disk may be rolled back,
// swapped or cloned.
Remembered own_report(const Facts& facts, const MemberStatus& status);

// The highest position that another agent remembers for the identity that this volume is to
// continue.
struct PeerMemory {
    Ordinal by;
    Remembered what;
};
std::optional<PeerMemory> remembered_of_self(const Facts& facts);

// The log of this volume goes on after the founding entries of the record's epoch. Only a leader
// that a quorum of the founders elected can have written that.
bool volume_shows_an_election(const Facts& facts, const ClusterRecord& record);

// Completes an old copy of the record, which an earlier life of this agent or the last start on its
// volume has left. The copy lacks the voters that were added since, which the volume's db lists,
// and all starts since. A member without a start in the copy may have
// run, so it gets a high-water mark here: then its empty volume does not pass for an unused one.
//
// Founders without a member id are left as they are while the log on this volume holds only the
// entries that they bootstrapped from, one for each founder. Any further entry comes from a leader,
// and a quorum of the founders elected it.
ClusterRecord with_starts_since(ClusterRecord record, const Facts& facts);

// The replicas whose agents may remember something and have not reported in this life of this
// agent. One report is enough: this replica's etcd runs only under this agent, so what they
// remember of it cannot grow meanwhile.
std::vector<Ordinal> silent_peers(const Facts& facts);

// The founded cluster that this agent knows, from the record or from data on its volume; empty:
// none. Until it has looked at both, it is the one that it reported last.
Lineage founded_cluster(const Facts& facts, const Lineage& last_reported);

// The revision of that cluster's newest record that this agent knows; 0: it knows none.
RecordRevision founded_record(const Facts& facts);

// This agent knows enough to report.
bool can_report(const Facts& facts, const Lineage& last_reported);

// A replica whose agent reported in this life that it knows a founded cluster, while the record has
// none (S3).
std::optional<Ordinal> knows_a_cluster(const Facts& facts);

// Another agent knows a newer record of this cluster than the store holds. That agent puts it back
// (S3), unless it is no longer desired and has fallen silent.
bool knows_a_newer_record(const Facts& facts, Instant now);

// What this agent reports of its volume. A volume that went back, or belongs to another replica,
// does not start, so its end does not count; that a quorum had its entries still does.
std::optional<Reach> own_reach(const Facts& facts);

// While no member serves: some other agent has reported, but not yet what its volume holds. It
// reports again once it has examined the volume.
bool some_reach_is_awaited(const Facts& facts, const Now& now);

// While no member serves: so many volumes end before an entry that a quorum has had that their
// members could elect a leader without it, and this volume is one of them: a majority was rolled
// back at once (S4, S5).
struct LostCommit {
    Ordinal by;       // the replica that has the entry
    LogIndex commit;  // of this entry
};
std::optional<LostCommit> lost_commit(const Facts& facts);

// The backup is one more witness: a quorum has had each revision in it. Its store is asked only
// while no member serves. nullopt: there is nothing to ask.
std::optional<AskBackup> question_for_backup(const Facts& facts);
// The store has neither answered that question nor failed to.
bool backup_is_awaited(const Facts& facts);
// nullopt: the store has not answered it.
std::optional<BackupRead> backup_read(const Facts& facts);

// The revision of this replica's data, at most; nullopt: unknown.
std::optional<Revision> own_revision(const Facts& facts);

// As lost_commit(), for a revision that the backup has and no volume is known to have.
bool is_behind_backup(const Facts& facts);
// The members whose agents are silent, while only the backup is known to have a revision. One of
// them has it, or they have gone back too and would elect a leader with this member.
std::vector<Ordinal> silent_members_that_may_be_ahead(const Facts& facts);

// Every other agent has reported in this life of this one, or had `peers_wait` to do so.
bool all_have_reported(const Facts& facts, const Now& now);

// Before etcd starts, no report needs to be awaited: all have come, or nothing can have run under
// this identity. In the second case the record alone decides, so replicas that start together, or
// alone, never wait for each other. The first start of an adopted member waits only for the
// replicas that have had an agent.
bool peers_have_reported(const State& state);

}  // namespace quorate
