// Every change that an agent makes to the cluster record, as pure functions from one document to
// the next. `proposed` sets the revision and makes the compare-and-swap command.
#pragma once

#include "core/model/command.hpp"
#include "core/model/record.hpp"
#include "core/model/state.hpp"

namespace quorate {

// Gives `next` the revision after `before`, and notes that revision in each entry that differs.
ClusterRecord as_revision_after(const std::optional<ClusterRecord>& before, ClusterRecord next);

// The next step for a person when the record cannot be read. Agents do not overwrite such a record:
// a person may be repairing it.
inline constexpr const char* unreadable_record_step =
    "if a newer Quorate has written the record, run that release here too; otherwise replace the "
    "record with a readable copy, or move it elsewhere so that the agents restore it from their "
    "copies";

// The command that replaces the record, as this agent knows it, with `next`.
WriteRecord proposed(const State& state, ClusterRecord next);

// For a record that others may have changed since: it is marked as a copy, and so is an order or a
// restore in it. A restore that has stopped no member yet fails.
void mark_as_copy(ClusterRecord& record);

// The command that puts the newest record that this agent knows, marked as a copy, in the place of
// the older one in the store, or of none.
WriteRecord put_back(const State& state);
inline constexpr const char* restore_is_outdated =
    "the cluster record was lost or rolled back; restore again";

// The nonce of the next start. Drawn from the entropy of this life, so that two lives never
// announce the same one.
Nonce next_nonce(const State& state);

// While gathering: the nonce that replica 0 has announced. A replica that writes that its volume is
// empty adds this nonce, which shows that it wrote later than replica 0. None for replica 0 itself.
Nonce nonce_to_answer(const Facts& facts);

// While gathering: the volume is empty, and gets the next nonce if this replica is to found.
// Creates the record when there is none.
ClusterRecord with_empty_volume(const State& state);

// Ends the gathering: names the founders and their token.
ClusterRecord with_founders(const Facts& facts);

ClusterRecord with_announced(const Facts& facts, Nonce next);
ClusterRecord with_confirmed(const Facts& facts, Nonce nonce);

// The state of this replica's etcd, from its own answer: member id, cluster id and high-water mark.
// Also marks the cluster as formed once a linearizable read has succeeded.
ClusterRecord with_own_state(const State& state);

// Where the log ends, once the agent has stopped etcd cleanly.
ClusterRecord with_final_mark(const Facts& facts);

ClusterRecord with_admission_asked(const Facts& facts, const std::string& reason);

// Takes the request for admission back: the volume that was empty holds its data again.
ClusterRecord without_request(const Facts& facts);

// Only with the lease.
ClusterRecord with_admission(const Facts& facts, Ordinal ordinal, MemberId id);
ClusterRecord with_expelled(const Facts& facts, Ordinal ordinal);

// How far this volume reaches, as it was examined; nullopt: nothing can be rebuilt from it.
std::optional<LogPosition> surviving_position(const Facts& facts);
// While quorum is lost: how far this volume reaches, or that nothing can be rebuilt from it.
ClusterRecord with_survivor(const Facts& facts);
ClusterRecord with_rebuild(const Facts& facts, const Rebuild& rebuild);
// Takes the order to rebuild back.
ClusterRecord without_rebuild(const Facts& facts);
// The survivor's volume was rebuilt: begins a new epoch with this replica as its only founder.
ClusterRecord with_new_epoch(const Facts& facts);

// The record at another feature level. Each field that came with a level is cleared here, unless
// the record has that level both before and afterwards: an older build has kept the field without
// updating it, or is about to read the record.
ClusterRecord with_feature_level(ClusterRecord record, FeatureLevel level);

// `with_own_state` would write something that the record should have now.
bool own_entry_is_outdated(const State& state);

// This replica's member serves under its agent, and the record still says `adopting`.
bool adoption_is_unrecorded(const Facts& facts);
ClusterRecord with_adopted_member(const State& state);

// For example "quorate-0=https://...": the founders, or the members of a list with the names of our
// replicas.
std::string initial_cluster(const Facts& facts, const std::vector<Ordinal>& founders);
std::string initial_cluster(const Facts& facts, const MemberList& list);

// The epoch that with_new_epoch() opens. A cluster that begins with a restore begins with epoch 1.
Epoch next_epoch(const ClusterRecord& record);

// The initial-cluster-token of that epoch, from which etcd derives the ids of cluster and member.
// It depends on the parent timeline and on the restore or the order to rebuild. So two timelines
// that have the same epoch never take each other for one cluster.
std::string next_token(const ClusterRecord& record);

}  // namespace quorate
