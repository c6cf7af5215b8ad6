// Questions about the operation in the cluster record, and the changes of the record that move it
// from stage to stage. The tables of requests, restores, rollouts and restarts share them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/model/state.hpp"

namespace quorate {

// The record's operation, if it has not ended; otherwise nullptr.
const Operation* running_operation(const Facts& facts);
// The same, if it is of this kind.
const Restore* running_restore(const Facts& facts);
const Downgrade* running_downgrade(const Facts& facts);
const Rollout* running_rollout(const Facts& facts);
bool stage_is(const Facts& facts, OperationStage stage);
// One of the two rollouts of a lock-out. They change no setting that could keep a replica from
// serving, so they wait for a silent one instead of being reverted.
bool is_lock_out(const Operation& operation);
// This agent has waited long enough for etcd in the open rollout of a lock-out. Until the old CA is
// gone, a thief can keep etcd unhealthy or without a quorum at will. So from now on the rollout
// needs only the agents, and nothing that etcd answers.
bool lock_out_is_overdue(const State& state);
// The agent of every other desired replica has reported to the running rollout, and no server is
// known to be off.
bool other_agents_have_reported(const Facts& facts);

// Why this request cannot be written to the record; empty: it can.
std::string refusal_of(const Operation& request, const Facts& facts);

// The record with the request as its operation. Without a record, a cluster begins to gather.
ClusterRecord with_request(const Facts& facts, Operation request);
ClusterRecord with_stage(const Facts& facts, OperationStage stage, std::string failure = {});
// The record after a restore: the next epoch, in which only the seed has a member.
ClusterRecord with_restored_epoch(const Facts& facts);
// What the seed's volume is stamped with. No record has its nonce before that epoch is opened, so
// the data of a restore that ends otherwise never serves.
VolumeIdentity restored_identity(const Facts& facts);

// No replica has served with the generation of the record's operation and passed its health checks.
bool generation_is_untried(const ClusterRecord& record);
// Another replica has the turn of an open rollout, and none has served with its generation yet. If
// that generation is bad, a second replica that started with it would cost the quorum.
// The second rollout of a lock-out begins with a turn too, which needs a report of every replica:
// one that has missed the end of the first would be left with a CA that no other trusts.
bool is_on_trial_elsewhere(const ClusterRecord& record, Ordinal self);
// The generation that an agent must start with, when no etcd runs on its volume. 0: the
// configuration that the place keeps.
OperationId generation_to_start(const ClusterRecord& record, Ordinal self);
// This agent runs another generation than the record wants of it.
bool runs_unwanted_generation(const Facts& facts);
// The desired replicas that the running rollout still has to restart, in ascending order. While it
// reverts, these are the ones that run its generation.
std::vector<Ordinal> outdated_replicas(const Facts& facts);
// The first desired replica for which the running rollout cannot restart another one: it does not
// serve, or its agent has not reported that it is healthy. `except` is left out.
std::optional<Ordinal> unready_replica(const Facts& facts, Ordinal except = no_replica);

// The voters other than that of this replica which serve, stay, and are not in maintenance.
std::size_t reliable_voters_beside(const State& state, Ordinal replica);

// The voters that serve and stay are a quorum without this replica's member. With fewer than three
// desired replicas they never are; there it is enough that all others serve.
bool quorum_can_spare_own_member(const State& state);

// Another member leads, and a quorum without this one serves under it. A member serves only after
// it has applied an entry of its leader's term, so these reach each other. That each of them serves
// under this member does not show that. True with fewer than three voters, which have no such
// quorum.
bool others_commit_without_own_member(const State& state);
// The voter that should lead after this replica: of those that serve and stay, the one that was
// restarted last, so that leadership moves only once. 0: there is none.
MemberId successor_of_own_member(const State& state);

// The holder of the turn has had as long to come back as a silent member has before it is replaced.
bool turn_has_expired(const State& state);
// Until then a rollout explains the silence of this replica: it tries a new generation, or must go
// back to its former one. So a bad generation is reverted before it costs the replica its member.
// A defragmentation explains it too.
Instant silence_is_excused_until(const Facts& facts, Ordinal replica);

// How long a seed may take to prepare its data: an hour by default.
inline Span preparation_limit(const Policy& policy) { return policy.command_deadline * 360; }

// A write of the record may be issued: none is in flight, and the wait after the last has passed.
bool may_write_record(const State& state, Instant retry_at);

}  // namespace quorate
