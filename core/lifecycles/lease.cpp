#include "core/lifecycles/lease.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/space.hpp"

namespace quorate {
namespace {

bool one_that_stays_serves(const Facts& facts) {
    return std::any_of(facts.probes.begin(), facts.probes.end(), [&](const auto& probe) {
        return facts.desired->includes(probe.first) && probe.second.status.serves;
    });
}

// A replica that is to be removed leaves the work to those that stay. While none of them serves, it
// does the work itself and admits them, even after SIGTERM: no other agent could.
bool is_eligible(const State& state) {
    const Facts& facts = state.facts;
    const bool leaves = departing(facts) ? one_that_stays_serves(facts) : facts.stop_requested;
    const bool is_voter =
        serves(facts, facts.settings.self) && state.replica.phase == ReplicaPhase::serving;
    return facts.halted_because.empty() && !leaves && (is_voter || must_admit_itself(facts));
}

// The agent beside the leader asks first, then the others by ordinal. If two asked at once, they
// would only conflict.
Span head_start_of_others(const Facts& facts) {
    const bool leads = leader_of(facts) == facts.settings.self;
    const std::int64_t rank = leads ? 0 : 1 + std::int64_t{facts.settings.self.value};
    return facts.settings.policy.authority_stagger * rank;
}

bool there_is_work(const State& state) {
    const LeaseState& lease = state.lease;
    return lease.work_since && is_eligible(state) && state.now >= lease.retry_at &&
           state.now >= *lease.work_since + head_start_of_others(state.facts);
}
bool request_is_under_way(const State& state) { return in_flight<AcquireLease>(state); }
bool lease_is_granted(const State& state) { return state.lease.fence.value != 0; }
bool lease_is_gone(const State& state) { return !lease_is_granted(state); }
// The cluster was restored or rebuilt, and this agent's copy of the record is from before that.
bool list_is_of_another_cluster(const Facts& facts) {
    return facts.list && facts.list_current && facts.record &&
           facts.record->cluster_id != ClusterId{} &&
           facts.list->cluster_id != facts.record->cluster_id;
}
// A change that has begun is finished before the lease is given back, unless this agent may make no
// more decisions, or cannot finish it. The other agents need the lease to heal the new cluster.
bool work_is_under_way(const State& state) {
    const ClusterPhase phase = state.cluster.phase;
    const bool changes = phase == ClusterPhase::growing || phase == ClusterPhase::shrinking ||
                         phase == ClusterPhase::repairing ||
                         state.change.phase != ChangePhase::idle || space_is_work(state);
    const bool can_finish =
        state.facts.halted_because.empty() && !list_is_of_another_cluster(state.facts);
    return (changes && can_finish) || in_flight<WriteRecord>(state) ||
           in_flight<ListMembers>(state);
}
bool lease_is_unneeded(const State& state) {
    return !is_eligible(state) || !state.lease.work_since;
}
bool release_has_ended(const State& state) { return !in_flight<ReleaseLease>(state); }

void acquire(const State& state, Turn<LeaseState>& turn) {
    turn.next.retry_at = Instant{};
    turn.next.fence = Fence{};
    turn.commands.emplace_back(AcquireLease{state.facts.settings.policy.authority_ttl});
}
void hold(const State&, Turn<LeaseState>& turn) { turn.next.retry_at = Instant{}; }
// The agent that holds the lease now does the work or loses the lease.
void leave_it_to_others(const State& state, Turn<LeaseState>& turn) {
    turn.next.retry_at = state.now + state.facts.settings.policy.authority_ttl;
}
void release(const State& state, Turn<LeaseState>& turn) {
    turn.next.retry_at = Instant{};
    turn.commands.emplace_back(ReleaseLease{state.lease.fence});
}
// Work that waits for another agent stays visible. If this agent asked for the lease again at once,
// it would do so without end, as fast as the store answers (S21).
void pause(const State& state, Turn<LeaseState>& turn) {
    turn.next.fence = Fence{};
    turn.next.retry_at = state.now + state.facts.settings.policy.stability_window;
}

using namespace lifecycle;
using enum LeasePhase;
using enum RuleId;

// clang-format off
constexpr Rule<LeaseState> rules[] = {
    // id  while      when                   do                  then       because
    {A07,  without,   lease_is_granted,      release,            releasing, "the membership lease was granted after the request had timed out; releases it"},
    {A01,  without,   there_is_work,         acquire,            acquiring, "cluster-wide work is pending; requests the membership lease"},
    {wait, acquiring, request_is_under_way},
    {A02,  acquiring, lease_is_granted,      hold,               holding,   "acquired the membership lease"},
    {A03,  acquiring, lease_is_gone,         leave_it_to_others, without,   "the lease was not granted; tries again later"},
    {A05,  holding,   lease_is_gone,         leave_it_to_others, without,   "the membership lease was lost"},
    {wait, holding,   work_is_under_way},
    {A04,  holding,   lease_is_unneeded,     release,            releasing, "there is no more cluster-wide work for this agent; releases the membership lease"},
    {A06,  releasing, release_has_ended,     pause,              without,   "finished releasing the membership lease"}
};
// clang-format on

}  // namespace

std::optional<Turn<LeaseState>> turn_lease(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.lease);
}

std::span<const RuleText> lease_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
