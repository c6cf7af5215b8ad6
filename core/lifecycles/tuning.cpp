#include "core/lifecycles/tuning.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mix.hpp"
#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/content.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/sites.hpp"
#include "core/rules/slow_disks.hpp"
#include "core/rules/space.hpp"

namespace quorate {
namespace {

// As long as a median takes to be measured anew.
constexpr std::int64_t probes_between_attempts = 60;

bool cluster_is_at_rest(const State& state) {
    const Facts& facts = state.facts;
    return facts.record && facts.desired && !facts.record->turn && !is_adopting(facts.record) &&
           running_operation(facts) == nullptr && !unready_replica(facts) &&
           state.members.size() == facts.desired->size() && !work_is_visible(state) &&
           !content_is_doubted(facts) && !space_is_short(facts) && !facts.stop_requested &&
           state.restart.phase == RestartPhase::idle && state.now >= awake_since(facts);
}

SlowDiskPlan plan_of(const State& state) {
    const Facts& facts = state.facts;
    const Ordinal self = facts.settings.self;
    if (!facts.syncs || facts.syncs->median < sync_is_slow_from || leader_of(facts) != self)
        return KeepTimings{};
    DiskSpeeds speeds{{},
                      cluster_is_at_rest(state),
                      facts.syncs->election_timeout,
                      facts.syncs->election_timeout_max};
    for (const auto& [id, member] : state.members) {
        VoterDisk voter{id, member.ordinal == self, std::nullopt};
        const PeerFact* peer = facts.peers.find(member.ordinal);
        if (voter.leads) voter.sync_time = facts.syncs->median;
        if (peer != nullptr && peer->at >= facts.started_at)
            voter.sync_time = peer->report.sync_time;
        // A faster disk in another site would get the leadership only to give it back.
        if (is_in_leader_site(facts, self) && !is_in_leader_site(facts, member.ordinal))
            voter.sync_time = facts.syncs->median;
        speeds.voters.push_back(voter);
    }
    return plan_for_slow_disks(speeds);
}

// An etcd without its files exits within 30 s, and the clients of a leader that exits wait for an
// election. There is one attempt for each failure, or members that share a failed disk would pass
// the leadership around.
bool leaders_storage_fails(const State& state) {
    const Facts& facts = state.facts;
    const auto& since = facts.storage_fails_since;
    return since && state.tuning.handed_over_at < *since &&
           leader_of(facts) == facts.settings.self &&
           successor_of_own_member(state) != MemberId{} && !facts.desired->is_paused() &&
           facts.halted_because.empty() && !is_adopting(facts.record) &&
           !content_is_doubted(facts) && !in_flight<HandOver>(state);
}
bool attempt_is_recent(const State& state) { return state.now < state.tuning.retry_at; }
// Unlike a move for a slow disk, this does not wait for voters that are away: a site may be cut off
// for hours. The successor must have served for a while, so that it has caught up.
bool leads_from_another_site(const State& state) {
    const Facts& facts = state.facts;
    const Settings& settings = facts.settings;
    if (settings.leader_site.empty() || settings.site == settings.leader_site ||
        leader_of(facts) != settings.self || !facts.record)
        return false;
    const MemberState* successor = state.members.find(successor_of_own_member(state));
    if (successor == nullptr || !is_in_leader_site(facts, successor->ordinal)) return false;
    const Instant since = facts.probes.find(successor->ordinal)->healthy_since;
    return !facts.record->turn && !is_adopting(facts.record) &&
           running_operation(facts) == nullptr && !work_is_visible(state) &&
           !content_is_doubted(facts) && !space_is_short(facts) && !facts.stop_requested &&
           facts.halted_because.empty() && state.restart.phase == RestartPhase::idle &&
           state.change.phase == ChangePhase::idle && !in_flight<HandOver>(state) &&
           state.now >= std::max(awake_since(facts), since + settings.policy.stability_window);
}
bool another_disk_is_faster(const State& state) {
    return std::holds_alternative<LeadershipTransfer>(plan_of(state));
}
// If that rollout has failed or was cancelled, each new attempt would restart members again.
bool timeout_is_too_short(const State& state) {
    const SlowDiskPlan plan = plan_of(state);
    const auto* raise = std::get_if<RaiseElectionTimeout>(&plan);
    if (raise == nullptr) return false;
    const auto& last = state.facts.record->operation;
    const auto* rollout = last ? std::get_if<Rollout>(&last->what) : nullptr;
    return rollout == nullptr || rollout->raises_election_timeout_to != raise->to;
}
bool command_is_under_way(const State& state) {
    return in_flight<PrepareGeneration>(state) || record_is_busy(state);
}
bool generation_is_ready(const State& state) {
    const auto& prepared = state.facts.prepared_generation;
    return prepared && timeout_is_too_short(state) &&
           plan_of(state) == SlowDiskPlan(RaiseElectionTimeout{prepared->election_timeout});
}
bool otherwise(const State&) { return true; }

std::string in_ms(Span span) { return std::to_string(span.us / 1000) + "ms"; }

void attempt(const State& state, Turn<TuningState>& turn, CommandBody command) {
    turn.next.retry_at =
        state.now + state.facts.settings.policy.probe_period * probes_between_attempts;
    turn.detail = "a sync takes " + in_ms(state.facts.syncs->median);
    turn.commands.push_back(std::move(command));
}
void hand_over(const State& state, Turn<TuningState>& turn) {
    attempt(state, turn, HandOver{std::get<LeadershipTransfer>(plan_of(state)).to});
}
void move_to_site(const State& state, Turn<TuningState>& turn) {
    turn.next.retry_at = state.now + state.facts.settings.policy.heartbeat_period;
    turn.detail = state.facts.settings.leader_site;
    turn.commands.emplace_back(HandOver{successor_of_own_member(state)});
}
void step_down(const State& state, Turn<TuningState>& turn) {
    turn.next.handed_over_at = state.now;
    turn.detail = state.facts.health_problem;
    turn.commands.emplace_back(HandOver{successor_of_own_member(state)});
}
void prepare(const State& state, Turn<TuningState>& turn) {
    const OperationId id{mix(state.facts.entropy, state.seq.value) | 1};
    attempt(state, turn, PrepareGeneration{id, std::get<RaiseElectionTimeout>(plan_of(state)).to});
}
void open_rollout(const State& state, Turn<TuningState>& turn) {
    const PrepareGeneration& prepared = *state.facts.prepared_generation;
    Operation rollout;
    rollout.id = prepared.generation;
    rollout.title = turn.detail =
        "set election_timeout=" + in_ms(prepared.election_timeout) + " for slow disks";
    rollout.what = Rollout{.raises_election_timeout_to = prepared.election_timeout};
    turn.commands.emplace_back(proposed(state, with_request(state.facts, std::move(rollout))));
}
void rest(const State&, Turn<TuningState>&) {}

using namespace lifecycle;
using enum TuningPhase;
using enum RuleId;

// clang-format off
constexpr Rule<TuningState> rules[] = {
    // id  while      when                     do            then       because
    {I05,  idle,      leaders_storage_fails,   step_down,    idle,      "this member leads, but its files are gone or its disk fails; hands the leadership over before etcd exits"},
    {wait, idle,      attempt_is_recent},
    {I06,  idle,      leads_from_another_site, move_to_site, idle,      "this member leads, but is not in leader_site; hands the leadership to a voter there"},
    {I01,  idle,      another_disk_is_faster,  hand_over,    idle,      "this member leads from a slow disk; hands the leadership to a voter whose disk is faster"},
    {I02,  idle,      timeout_is_too_short,    prepare,      preparing, "the leader's disk is too slow for the election timeout, and no other is much faster; prepares a longer timeout"},
    {wait, preparing, command_is_under_way},
    {I03,  preparing, generation_is_ready,     open_rollout, idle,      "writes a rolling restart with the longer election timeout to the record"},
    {I04,  preparing, otherwise,               rest,         idle,      "the longer election timeout could not be prepared, or the cluster has changed; restarts nothing"},
};
// clang-format on

}  // namespace

std::optional<Turn<TuningState>> turn_tuning(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.tuning);
}

std::span<const RuleText> tuning_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
