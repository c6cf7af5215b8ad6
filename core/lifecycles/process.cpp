#include "core/lifecycles/process.hpp"

#include <algorithm>

#include "core/base/limits.hpp"
#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/backoff.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/found_etcd.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/space.hpp"

namespace quorate {
namespace {

bool etcd_is_wanted(const State& state) { return wants_etcd(state); }
bool etcd_is_unwanted(const State& state) { return !wants_etcd(state); }
bool reattachment_fails(const State& state) { return reattachment_of(state) == Reattachment::stop; }
bool start_is_under_way(const State& state) { return in_flight<StartEtcd>(state); }
bool etcd_is_gone(const State& state) { return !state.facts.etcd_running; }
bool etcd_has_exited(const State& state) {
    return etcd_is_gone(state) && state.facts.exits != state.replica.exits_seen;
}
bool etcd_serves(const State& state) {
    const ProbeFact* own = state.facts.probes.find(state.facts.settings.self);
    return own != nullptr && healthy(own->status);
}
// A snapshot has brought the learner its own publication, so it keeps its client port closed until
// it publishes again, 7 s after its start (docs/etcd-facts.md#learners). A restart takes about as
// long as the snapshot did. Only a start on an empty volume is ended, so this cannot repeat.
bool restart_opens_learner_sooner(const State& state) {
    constexpr Span snapshot_time_max = seconds(3);
    const Facts& facts = state.facts;
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    return own != nullptr && own->status.published_after != Span{} &&
           own->status.published_after <= snapshot_time_max &&
           facts.history.member_id == MemberId{};
}
bool etcd_is_due(const State& state) {
    return wants_etcd(state) && state.now >= state.process.retry_at;
}
bool stop_is_overdue(const State& state) {
    return state.now >= state.process.retry_at && !in_flight<StopEtcd>(state);
}

// The other voters that took this replica's member for their leader when they last answered.
std::vector<MemberId> followers_of_own_member(const Facts& facts) {
    std::vector<MemberId> followers;
    const ReplicaEntry* own = own_entry(facts);
    if (own == nullptr || own->member_id == MemberId{}) return followers;
    for (const auto& [ordinal, probe] : facts.probes)
        if (const MemberStatus& status = probe.status;
            ordinal != facts.settings.self && !status.learner && status.leader == own->member_id)
            followers.push_back(status.member_id);
    return followers;
}
// The evidence is that the process has ended: a silent leader is left to etcd's election. A leader
// that stopped in good order has handed over by itself, and the others refuse a removed one.
bool leader_has_crashed(const State& state) {
    const Facts& facts = state.facts;
    const MemberList* list = newest_list(facts);
    if (!etcd_has_exited(state) || !facts.last_exit || list == nullptr) return false;
    return facts.last_exit->exit_class != ExitClass::stopped && !etcd_was_removed(facts) &&
           followers_of_own_member(facts).size() >= quorum(voters_of(*list).size());
}

// Then etcd's initial check has nothing to compare with. Members that start together would each
// wait 7 s for every peer's hash (docs/etcd-facts.md#corruption-checks).
bool all_peers_are_silent(const Facts& facts) {
    return std::ranges::all_of(facts.record->replicas, [&](const auto& replica) {
        const auto& [ordinal, entry] = replica;
        if (ordinal == facts.settings.self || entry.member_id.value == 0) return true;
        const ProbeFact* probe = facts.probes.find(ordinal);
        return probe != nullptr && !probe->status.answers;
    });
}

void start_etcd(const State& state, Turn<ProcessState>& turn) {
    const Facts& facts = state.facts;
    const ClusterRecord& record = *facts.record;
    const ReplicaEntry& entry = *record.replicas.find(facts.settings.self);
    const bool founder = entry.initial_cluster.empty();
    StartEtcd start;
    start.name = facts.settings.address_of(facts.settings.self).name;
    start.founding = founder && entry.member_id.value == 0;
    start.initial_cluster =
        founder ? initial_cluster(facts, record.founders) : entry.initial_cluster;
    start.token = record.token;
    start.flags = all_peers_are_silent(facts) ? log_flags_for(facts.settings.etcd_version)
                                              : flags_for(facts.settings.etcd_version);
    if (start_defragments(facts)) {
        start.flags.push_back(defragmenting_flag_for(facts.settings.etcd_version));
        turn.detail = "it defragments its database first";
    }
    turn.next.retry_at = Instant{};
    turn.commands.emplace_back(start);
}
void stop_etcd(const State& state, Turn<ProcessState>& turn) {
    const Span grace = state.facts.settings.policy.stop_grace;
    turn.next.retry_at = state.now + grace * 2;
    const bool is_planned = state.restart.phase == RestartPhase::ending;
    turn.commands.emplace_back(
        StopEtcd{grace, is_planned ? successor_of_own_member(state) : MemberId{}});
}
void wait_longer(const State& state, Turn<ProcessState>& turn) {
    const Policy& policy = state.facts.settings.policy;
    ++turn.next.failures;
    turn.next.retry_at =
        state.now +
        backoff({policy.restart_backoff_min, policy.restart_backoff_max}, turn.next.failures);
}
void forget_failures(const State&, Turn<ProcessState>& turn) {
    turn.next.failures = 0;
    turn.next.retry_at = Instant{};
}
// If the agent did not stop etcd, the last line of etcd's log says why it ended.
void note_last_line(const State& state, Turn<ProcessState>& turn) {
    const auto& exit = state.facts.last_exit;
    if (exit && exit->exit_class != ExitClass::stopped)
        turn.detail = exit->last_line.substr(0, limits::detail_max);
}
void note_exit(const State& state, Turn<ProcessState>& turn) {
    wait_longer(state, turn);
    note_last_line(state, turn);
}
void rest(const State& state, Turn<ProcessState>& turn) {
    turn.next.retry_at = Instant{};
    note_last_line(state, turn);
}
void hand_over_for_crashed_leader(const State& state, Turn<ProcessState>& turn) {
    const std::vector<MemberId> followers = followers_of_own_member(state.facts);
    const MemberId preferred = successor_of_own_member(state);
    turn.commands.emplace_back(
        HandOver{std::ranges::contains(followers, preferred) ? preferred : followers.front()});
}
void fail_over(const State& state, Turn<ProcessState>& turn) {
    note_exit(state, turn);
    hand_over_for_crashed_leader(state, turn);
}
void fail_over_and_rest(const State& state, Turn<ProcessState>& turn) {
    rest(state, turn);
    hand_over_for_crashed_leader(state, turn);
}

using namespace lifecycle;
using enum ProcessPhase;
using enum RuleId;

// clang-format off
constexpr Rule<ProcessState> rules[] = {
    // id  while        when              do               then         because
    {P11,  stopped,     etcd_is_reattached, forget_failures, starting,    "supervises the etcd that is already running"},
    {P12,  stopped,     reattachment_fails, stop_etcd,       draining,    "etcd is already running, but not on the volume that the record confirms, or the agent is stopping; stops etcd"},
    {P01,  stopped,     etcd_is_wanted,   start_etcd,      starting,    "starts etcd"},
    {wait, starting,    start_is_under_way},
    {P03,  starting,    etcd_has_exited,  note_exit,       backing_off, "etcd exited before it started serving; waits longer before the next start"},
    {P10,  starting,    etcd_is_gone,     wait_longer,     backing_off, "etcd could not be started; waits longer before the next attempt"},
    {P06,  starting,    etcd_is_unwanted, stop_etcd,       draining,    "etcd should no longer run; stops it"},
    {P02,  starting,    etcd_serves,      forget_failures, serving,     "etcd is serving"},
    {P15,  starting,    restart_opens_learner_sooner, stop_etcd, draining, "the learner has its snapshot, but would keep its client port closed for seconds; restarts etcd"},
    {P13,  serving,     leader_has_crashed, fail_over,     backing_off, "etcd exited while it was the leader; asks a follower to take over at once, and waits before the next start"},
    {P04,  serving,     etcd_is_gone,     note_exit,       backing_off, "etcd exited; waits before the next start"},
    {P07,  serving,     etcd_is_unwanted, stop_etcd,       draining,    "etcd should no longer run; stops it"},
    {P14,  draining,    leader_has_crashed, fail_over_and_rest, stopped, "etcd was killed while it was still the leader; asks a follower to take over at once"},
    {P08,  draining,    etcd_is_gone,     rest,            stopped,     "etcd has stopped"},
    {P09,  draining,    stop_is_overdue,  stop_etcd,       draining,    "etcd is still running; tries again to stop it"},
    {P05,  backing_off, etcd_is_due,      start_etcd,      starting,    "the backoff has expired; restarts etcd"}
};
// clang-format on

}  // namespace

std::optional<Turn<ProcessState>> turn_process(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.process);
}

std::span<const RuleText> process_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
