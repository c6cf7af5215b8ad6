#include "core/lifecycles/restart.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/facts/evidence.hpp"
#include "core/facts/generation.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/damage.hpp"
#include "core/rules/found_etcd.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/repairs.hpp"
#include "core/rules/space.hpp"

namespace quorate {
namespace {

bool cannot_write(const State& state) { return !may_write_record(state, state.restart.retry_at); }
bool has_turn(const State& state) { return has_own_turn(state.facts); }
bool lacks_turn(const State& state) { return !has_turn(state); }
bool own_member_serves(const State& state) {
    return state.facts.etcd_running && serves(state.facts, state.facts.settings.self);
}

bool stop_is_deferred(const State& state) { return state.facts.stop_is_deferred; }
bool generation_is_unwanted(const State& state) {
    const Facts& facts = state.facts;
    return runs_unwanted_generation(facts) && facts.halted_because.empty() && facts.desired &&
           facts.desired->includes(facts.settings.self);
}
// Until then the agent may know too little to judge whether the quorum needs that etcd.
bool reattachment_is_pending(const State& state) {
    return reattachment_of(state) != Reattachment::none && state.facts.halted_because.empty();
}
bool agent_is_stopping(const State& state) { return state.facts.stop_requested; }
bool damage_is_to_be_repaired(const State& state) {
    return damage_needs_a_restart(state) && hold_on_own_data(state) == RepairHold::none;
}
bool stop_is_unwanted(const State& state) {
    return agent_is_stopping(state) ||
           !(stop_is_deferred(state) || generation_is_unwanted(state) ||
             damage_is_to_be_repaired(state) || defragmentation_is_due(state));
}
bool own_learner_answers(const State& state) {
    const ProbeFact* own = state.facts.probes.find(state.facts.settings.self);
    return own != nullptr && own->status.answers && own->status.learner;
}
// A replica that was down or is new gets a generation without the turn. If that does not work, only
// the turn has the rollout reverted (T04, T05). It is taken late, because it keeps other replicas
// on their former configuration, and a quorum may need the new one on all of them.
bool trial_lacks_the_turn(const State& state) {
    const Facts& facts = state.facts;
    if (running_rollout(facts) == nullptr || !stage_is(facts, OperationStage::open) ||
        facts.settings.generation != facts.record->operation->id || !facts.etcd_running)
        return false;
    const bool works =
        own_learner_answers(state) || (own_member_serves(state) && facts.health_problem.empty());
    return !works && !facts.record->turn && generation_is_untried(*facts.record) && facts.desired &&
           facts.desired->includes(facts.settings.self) && !cannot_write(state) &&
           state.now >= facts.started_at + facts.settings.policy.quorum_lost_after;
}
OperationId generation_in_use(const Settings& settings) {
    return settings.generation_failure.empty() ? settings.generation : OperationId{};
}
// A rollout must first know which generation this replica runs, or the next one would be restarted
// in its place. Outside of a rollout, a replica that waits for a person has no use for the turn.
bool own_turn_is_over(const State& state) {
    if (!has_turn(state) || cannot_write(state)) return false;
    if (running_rollout(state.facts) == nullptr)
        return own_member_serves(state) || state.replica.phase == ReplicaPhase::parked;
    // A learner may catch up for longer than a turn lasts, and no replica restarts meanwhile.
    if (own_learner_answers(state)) return true;
    // The report in the record may be from before the restart, if the store has refused a newer
    // one.
    const Facts& facts = state.facts;
    const ReplicaEntry* entry = own_entry(facts);
    const bool is_healthy = own_member_serves(state) && facts.health_problem.empty();
    return (is_healthy || lock_out_is_overdue(state)) && entry != nullptr &&
           entry->ready_for == facts.record->operation->id &&
           entry->generation == generation_in_use(facts.settings);
}
// The holder's agent may hang between its decision and the signal to etcd, and send that whenever
// it goes on. So a member that still serves keeps the turn until its agent has reported, later
// than a stop would have taken (S23). A member that fails one probe may be in an election.
bool holder_may_still_stop(const State& state, Ordinal holder) {
    const Facts& facts = state.facts;
    const Policy& policy = facts.settings.policy;
    const ProbeFact* probe = facts.probes.find(holder);
    if (holder == facts.settings.self || probe == nullptr) return false;
    const PeerFact* agent = facts.peers.find(holder);
    const Instant since = std::max(facts.operations.turn_seen_at, facts.slept_at);
    if (agent != nullptr && agent->at >= since + policy.stop_grace) return false;
    return probe->status.serves || state.now < probe->quiet_since + policy.stability_window;
}
// While a rollout is open, the silence of the holder reverts it first (T05).
bool turn_is_abandoned(const State& state) {
    const Facts& facts = state.facts;
    if (!facts.record || !facts.record->turn || !facts.desired || cannot_write(state) ||
        !facts.halted_because.empty() || facts.desired->is_paused())
        return false;
    const Ordinal holder = *facts.record->turn;
    if (!facts.desired->includes(holder)) return true;
    const bool reverts = running_rollout(facts) != nullptr &&
                         !is_lock_out(*facts.record->operation) &&
                         stage_is(facts, OperationStage::open) && !serves(facts, holder);
    return !reverts && turn_has_expired(state) && !holder_may_still_stop(state, holder);
}

// The other rules of a stop know how to leave a cluster that shrinks or is paused.
bool replica_is_not_coming_back(const State& state) {
    const Facts& facts = state.facts;
    return stop_is_deferred(state) &&
           (!facts.record || !facts.desired || !facts.desired->includes(facts.settings.self));
}
// A member that is only slow misses probes, but still votes, and several may be slow at once. So it
// must be silent for longer while a restart out of turn could cost the quorum.
Span silence_until_down(const State& state) {
    const Facts& facts = state.facts;
    const Policy& policy = facts.settings.policy;
    const bool turn_is_taken = facts.record && facts.record->turn;
    const bool may_be_needed = lacks_turn(state) && (turn_is_taken || another_served(facts));
    return may_be_needed ? std::max(policy.stability_window, policy.quorum_lost_after)
                         : policy.stability_window;
}
// When a quorum comes back, the probe of another member may end before the probe of this member.
bool another_has_served_for_a_probe(const State& state) {
    const Settings& settings = state.facts.settings;
    return std::ranges::any_of(state.facts.probes, [&](const auto& probe) {
        return probe.first != settings.self && probe.second.status.serves &&
               state.now >= probe.second.healthy_since + settings.policy.probe_period;
    });
}
// A member that fails one probe may be in an election, as all others are then. So it counts as down
// only when it stays silent. Without a quorum, a rollout restarts a running etcd only when a person
// has named its replica, or to go back: otherwise every member would be restarted at once.
bool own_member_is_down(const State& state) {
    const Facts& facts = state.facts;
    // The agent would only start again with the configuration that it has.
    if (!stop_is_deferred(state) && facts.record &&
        is_on_trial_elsewhere(*facts.record, facts.settings.self))
        return false;
    if (!facts.etcd_running) return true;
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    if (own == nullptr || own->status.serves) return false;
    // The agent may have slept while none of its timers was due. Then its member may have come back
    // long ago, which the next probe shows.
    // A learner may have been promoted meanwhile.
    const Instant since = std::max(state.restart.since, facts.slept_at);
    if (state.now < since + facts.settings.policy.probe_period) return false;
    if (own->status.learner) return stop_is_deferred(state);
    if (state.now < std::max(own->quiet_since, facts.slept_at) + silence_until_down(state))
        return false;
    if (another_served(facts)) return another_has_served_for_a_probe(state);
    if (stop_is_deferred(state)) return true;
    const Rollout* rollout = running_rollout(facts);
    return !own->status.refuses_agents && (rollout == nullptr || rollout->only || has_turn(state) ||
                                           stage_is(facts, OperationStage::reverting));
}

// Replicas that were asked together restart one after another, so each that returns renews the
// time.
bool stop_has_waited_too_long(const State& state) {
    const Facts& facts = state.facts;
    if (!stop_is_deferred(state) || !facts.stop_limit) return false;
    const auto& [asked_at, limit] = *facts.stop_limit;
    Instant renewed_at = asked_at;
    for (const auto& [replica, probe] : facts.probes)
        if (replica != facts.settings.self) renewed_at = std::max(renewed_at, probe.healthy_since);
    const std::int64_t others = std::max<std::int64_t>(facts.desired->size(), 2) - 1;
    return state.now >= std::min(renewed_at + limit, asked_at + limit * others);
}

// Followers go first, the highest ordinal first, and the leader goes last. A replica that has yet
// to go back from a former rollout need not wait for its place.
bool is_next_of_rollout(const State& state) {
    const Facts& facts = state.facts;
    if (facts.settings.generation == unkept_generation) return true;
    const Ordinal self = facts.settings.self;
    const auto leader = leader_of(facts);
    const std::vector<Ordinal> outdated = outdated_replicas(facts);
    return leader && std::ranges::none_of(outdated, [&](Ordinal other) {
               return other != self && other != leader && (other > self || leader == self);
           });
}
bool membership_is_settled(const Facts& facts) {
    const MemberList* list = newest_list(facts);
    return list != nullptr && list->members.size() == facts.desired->size() &&
           voters_of(*list).size() == facts.desired->size();
}
// A pod that is replaced must go as soon as that is safe. A rollout can wait for a whole cluster.
bool stop_is_safe(const State& state) {
    const Facts& facts = state.facts;
    if (!own_member_serves(state) || !quorum_can_spare_own_member(state)) return false;
    return stop_is_deferred(state) ||
           (membership_is_settled(facts) && !unready_replica(facts, facts.settings.self));
}
// The exception to S23: writes may pause for a restart, but a thief cannot prevent it. While an
// agent is away the lock-out could not end anyway.
bool stop_is_forced(const State& state) {
    return lock_out_is_overdue(state) && generation_is_unwanted(state) &&
           other_agents_have_reported(state.facts);
}
bool stop_is_unsafe(const State& state) { return !stop_is_safe(state); }
bool stop_is_ruled_out(const State& state) {
    return stop_is_unsafe(state) && !stop_is_forced(state);
}
bool turn_must_be_taken(const State& state) {
    return stop_is_forced(state) && !state.facts.record->turn && !cannot_write(state);
}
// Meanwhile a leader can hand over, and a server that has just returned can report anew.
bool forced_stop_is_due(const State& state) {
    const Facts& facts = state.facts;
    return stop_is_forced(state) &&
           state.now >= facts.operations.turn_seen_at + facts.settings.policy.stability_window;
}
bool turn_may_be_taken(const State& state) {
    return !state.facts.record->turn && !cannot_write(state) && stop_is_safe(state) &&
           (stop_is_deferred(state) || is_next_of_rollout(state));
}
bool turn_is_still_own(const State& state) { return has_turn(state) && !stop_is_ruled_out(state); }
bool turn_is_useless(const State& state) { return has_turn(state) && !cannot_write(state); }
// The node may be shutting down while the store is away. Then the probes alone decide, and replicas
// that were asked together go at different times. One that has just taken the turn goes first.
bool turn_cannot_be_recorded(const State& state) {
    const Settings& settings = state.facts.settings;
    const Span wait = settings.policy.command_deadline +
                      settings.policy.probe_period * 3 * std::int64_t{settings.self.value};
    const Instant since = std::max(state.restart.since, state.facts.operations.turn_seen_at);
    return stop_is_deferred(state) && state.facts.record_unwritten && stop_is_safe(state) &&
           state.now >= since + wait;
}
bool turn_is_being_written(const State& state) { return in_flight<WriteRecord>(state); }
// The agent with the lease must have seen the turn before it removes a member, or this agent must
// have seen the removal before it stops. Meanwhile every member is probed once more. That is needed
// with an older turn too: this agent may have slept since, while none of its timers was due.
bool turn_is_too_new(const State& state) {
    const Facts& facts = state.facts;
    const Instant since = std::max(facts.operations.turn_seen_at, state.restart.since);
    return state.now < since + facts.settings.policy.probe_period;
}
// If etcd does not let the agent move the leadership, it does that itself when it stops.
bool others_may_need_own_member(const State& state) {
    const Instant denied_at = state.facts.operations.hand_over_denied_at;
    const bool is_denied = denied_at != Instant{} && denied_at >= state.restart.since;
    return !is_denied && !others_commit_without_own_member(state);
}
// A leader takes no writes during an attempt, which may last for an election timeout.
bool hand_over_is_due(const State& state) {
    const Facts& facts = state.facts;
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    return own != nullptr && own->status.leader == own->status.member_id &&
           others_may_need_own_member(state) && !in_flight<HandOver>(state) &&
           state.now >= state.restart.handed_over_at + facts.settings.policy.stability_window;
}
bool stop_is_wanted(const State& state) { return !stop_is_unwanted(state); }
bool stop_only_defragments(const State& state) {
    return !stop_is_deferred(state) && !generation_is_unwanted(state) && state.facts.damage.empty();
}

using RestartTurn = Turn<RestartState>;

void write(const State& state, Turn<RestartState>& turn, ClusterRecord record) {
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period;
    turn.commands.emplace_back(proposed(state, std::move(record)));
}
void note_time(const State& state, RestartTurn& turn) { turn.next.since = state.now; }
void go_on(const State&, RestartTurn&) {}
void plan_defragmentation(const State&, RestartTurn& turn) { turn.next.defragments = true; }
void hand_over(const State& state, RestartTurn& turn) {
    turn.next.handed_over_at = state.now;
    turn.commands.emplace_back(HandOver{successor_of_own_member(state)});
}
void take_turn(const State& state, RestartTurn& turn) {
    ClusterRecord record = *state.facts.record;
    record.turn = state.facts.settings.self;
    write(state, turn, std::move(record));
}
void end_turn(const State& state, RestartTurn& turn) {
    ClusterRecord record = *state.facts.record;
    turn.subject = std::exchange(record.turn, std::nullopt);
    // Every other agent reports again before the next restart, so that one which hangs holds it up.
    if (running_rollout(state.facts) != nullptr)
        for (auto& [ordinal, entry] : record.replicas)
            if (ordinal != state.facts.settings.self) entry.ready_for = {};
    write(state, turn, std::move(record));
}

using namespace lifecycle;
using enum RestartPhase;
using enum RuleId;

// clang-format off
constexpr Rule<RestartState> rules[] = {
    // id  while     when                        do         then, and because
    {wait, idle,     agent_is_stopping},
    {wait, idle,     reattachment_is_pending},
    {Y01,  idle,     stop_is_deferred,           note_time, waiting,
           "the agent was asked to stop; etcd serves until the quorum can spare it"},
    {Y02,  idle,     generation_is_unwanted,     note_time, waiting,
           "this replica must restart with another configuration; waits for its turn"},
    {Y03,  idle,     own_turn_is_over,           end_turn,  idle,
           "the restart of this replica is over; gives the turn back"},
    {Y18,  idle,     trial_lacks_the_turn,       take_turn, idle,
           "the new configuration does not work here yet; takes the turn, which limits its trial"},
    {Y04,  idle,     turn_is_abandoned,          end_turn,  idle,
           "the replica with the turn did not come back; frees the turn"},
    {Y24,  idle,     damage_is_to_be_repaired,   note_time, waiting,
           "etcd could not start again from its files; waits for its turn to stop, so that the data is replaced"},
    {Y19,  idle,     defragmentation_is_due,     note_time, waiting,
           "much of this member's database file is unused; waits for its turn to defragment it"},

    {Y05,  waiting,  stop_is_unwanted,           go_on,     idle,
           "the planned restart is no longer needed"},
    {Y06,  waiting,  replica_is_not_coming_back, go_on,     ending,
           "the replica is not desired, or no turn can be given; the agent stops"},
    {Y07,  waiting,  own_member_is_down,         go_on,     ending,
           "this member does not serve, so its restart costs nothing; the agent stops"},
    {Y25,  waiting,  stop_has_waited_too_long,   go_on,     ending,
           "the stop has waited for as long as it may; the agent stops, even if the quorum needs this member"},
    {Y08,  waiting,  turn_cannot_be_recorded,    go_on,     ending,
           "the record cannot be written, but the quorum can spare this member; the agent stops"},
    {Y09,  waiting,  turn_is_still_own,          go_on,     checking,
           "this replica has the turn already"},
    {Y10,  waiting,  turn_is_useless,            end_turn,  waiting,
           "the quorum needs this member for now; gives the turn back"},
    {Y11,  waiting,  turn_is_abandoned,          end_turn,  waiting,
           "the replica with the turn did not come back; frees the turn"},
    {Y12,  waiting,  turn_may_be_taken,          take_turn, checking,
           "the quorum can spare this member; takes the turn to restart"},
    {Y22,  waiting,  turn_must_be_taken,         take_turn, checking,
           "the lock-out has waited too long for a healthy etcd; takes the turn to restart"},

    {wait, checking, turn_is_being_written},
    {Y13,  checking, stop_is_unwanted,           go_on,     idle,
           "the planned restart is no longer needed"},
    {Y14,  checking, replica_is_not_coming_back, go_on,     ending,
           "the replica is not desired, or no turn can be given; the agent stops"},
    {Y26,  checking, stop_has_waited_too_long,   go_on,     ending,
           "the stop has waited for as long as it may; the agent stops, even if the quorum needs this member"},
    {Y15,  checking, lacks_turn,                 go_on,     waiting,
           "this replica did not get the turn"},
    {Y16,  checking, stop_is_ruled_out,          go_on,     waiting,
           "the quorum can no longer spare this member"},
    {Y23,  checking, forced_stop_is_due,         go_on,     ending,
           "a thief may be holding the lock-out up; the agent stops, even if writes pause meanwhile"},
    {wait, checking, stop_is_unsafe},
    {wait, checking, turn_is_too_new},
    {Y21,  checking, hand_over_is_due,           hand_over, checking,
           "this member leads; hands the leadership over, and stops once the others serve under the new leader"},
    {wait, checking, others_may_need_own_member},
    {Y20,  checking, stop_only_defragments,      plan_defragmentation, ending,
           "the quorum can spare this member; the agent stops, and etcd defragments before it serves again"},
    {Y17,  checking, stop_is_wanted,             go_on,     ending,
           "this replica has the turn, and the quorum can spare it; the agent stops"},
};
// clang-format on

}  // namespace

std::optional<Turn<RestartState>> turn_restart(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.restart);
}

std::span<const RuleText> restart_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
