// Conditions that several lifecycles use, such as whether etcd is wanted here.
#pragma once

#include <optional>

#include "core/model/state.hpp"
#include "core/rules/membership_plan.hpp"
#include "core/rules/recovery_plan.hpp"

namespace quorate {

// So many exits of etcd that are all alike may mean damaged data.
inline constexpr std::uint32_t exits_of_damage = 3;

// etcd should run here: the volume is claimed, the record agrees, and the agent is not asked to
// stop. A replica that is no longer desired keeps its etcd, even after SIGTERM, until its member is
// removed.
bool wants_etcd(const State& state);

// This replica is to be removed: some replicas are desired, but not this one.
bool departing(const Facts& facts);

// Only replica 0 names the founders of a new cluster. Other replicas would only cause write
// conflicts.
bool may_name_founders(const State& state);

// This is replica 0, every initial member has an empty volume, and no agent knows of a cluster.
bool cluster_may_begin(const State& state);

// Every member that the admission names has applied it. A learner without data takes its member id
// from the first peer that answers, however old that peer's member list is
// (docs/etcd-facts.md#start). A peer that was cut off still lists the removed member, and the
// learner would run under the old id on an empty volume (S5). To exclude this, a linearizable read
// must have succeeded through each peer, in a probe that began after the admission was read.
bool admission_is_known(const State& state);

// The planner's input; nullopt: there is no linearizable member list, or no replica is desired.
std::optional<PlanView> plan_view(const State& state);
// The same by the newest list, and as if a person had approved every repair. Only for people.
std::optional<PlanView> view_if_approved(const State& state);

// The other members may have no agent yet, so this agent may hold the lease although its own member
// was removed, or is a learner (core/rules/pod_adoption.hpp).
bool must_admit_itself(const Facts& facts);

// There is work for an agent with the lease, as far as one without it can see.
bool work_is_visible(const State& state);

// How long a voter may be silent before it counts as failed. The limit is shorter for a replica
// that is no longer desired: it is expected to end, and should be removed while the others still
// serve.
Span silence_limit(const Facts& facts, Ordinal ordinal);

// The voter's machine is off, and without it the cluster would survive no more failures than with
// it. So it stays a voter, and its return can restore a quorum. It goes when another replica asks
// to join, since most releases of etcd add no member beside a silent one.
bool keeps_its_vote(const State& state, const MemberState& member);

// No member has served for longer than the limit, and the cluster was formed or can no longer form.
// The limit is two probe periods when a majority has lost its volumes or was given up.
bool quorum_is_lost(const State& state);

// A person has declared this replica lost, and it has shown no sign of life since. Needs a record.
bool is_given_up(const Facts& facts, Ordinal replica);

// The plan for a rebuild that is ordered now; nullopt: no record, or no survivor in it.
std::optional<RecoveryPlan> recovery_plan(const State& state);
// The same for a record that is not written yet.
std::optional<RecoveryPlan> recovery_plan(const State& state, const ClusterRecord& record);

}  // namespace quorate
