#include "core/lifecycles/rollout.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/readiness.hpp"
#include "core/rules/record_edits.hpp"

namespace quorate {
namespace {

// An etcd that has exited so often in a row without serving will not start by itself.
constexpr std::uint32_t failed_starts_max = 3;

OperationId id_of(const State& state) { return state.facts.record->operation->id; }
bool cannot_write(const State& state) { return !may_write_record(state, state.rollout.retry_at); }
bool rollout_is_running(const State& state) {
    const Facts& facts = state.facts;
    return running_rollout(facts) != nullptr && facts.desired && !facts.desired->is_paused();
}
bool rollout_is_over(const State& state) { return !rollout_is_running(state); }
bool is_open(const State& state) { return stage_is(state.facts, OperationStage::open); }
bool is_committed(const State& state) { return stage_is(state.facts, OperationStage::committed); }
bool is_not_committed(const State& state) { return !is_committed(state); }

// The turn ends with the first health check that passes, so none has passed since the restart. This
// is reported well before the turn expires: the others would only free it.
bool serves_but_stays_unhealthy(const State& state) {
    const Facts& facts = state.facts;
    const Ordinal self = facts.settings.self;
    if (facts.health_problem.empty() || facts.record->turn != self || !serves(facts, self))
        return false;
    const Instant since = std::max(
        {facts.probes.find(self)->healthy_since, facts.operations.turn_seen_at, facts.slept_at});
    return state.now >= since + Span{facts.settings.policy.unresponsive_after.us / 2};
}
// Why this replica does not start with the rollout's generation; empty: it may still start.
std::string start_failure(const State& state) {
    const Facts& facts = state.facts;
    if (!facts.settings.generation_failure.empty()) return facts.settings.generation_failure;
    // A thief can cause all that follows, and would so keep the old CA trusted.
    const bool needs_etcd = !is_lock_out(*facts.record->operation);
    if (!needs_etcd) return {};
    if (state.replica.phase == ReplicaPhase::parked) {
        // The replica no longer shows this once it is back on its former configuration.
        // A step with an action is about the volume, and the replica goes on to show it.
        const NextStep& step = state.replica.next_step;
        if (step.advice.empty() || step.action) return state.replica.reason;
        return state.replica.reason + " (next step: " + step.advice + ")";
    }
    if (serves_but_stays_unhealthy(state)) return facts.health_problem;
    if (state.process.failures < failed_starts_max) return {};
    if (!facts.last_exit) return "etcd cannot be started";
    const ChildExit& exit = *facts.last_exit;
    if (!exit.last_line.empty()) return "etcd exited: " + exit.last_line;
    return exit.signal != 0 ? "etcd was killed by signal " + std::to_string(exit.signal)
                            : "etcd exited with status " + std::to_string(exit.status);
}
bool own_start_has_failed(const State& state) {
    return is_open(state) && state.facts.settings.generation == id_of(state) &&
           !start_failure(state).empty();
}
// Its agent may be unable to report that itself.
bool restarted_replica_is_silent(const State& state) {
    if (is_lock_out(*state.facts.record->operation)) return false;
    return is_open(state) && turn_has_expired(state) &&
           !serves(state.facts, *state.facts.record->turn);
}

// A replica that is restarted alone to repair a lost quorum cannot serve before the others do.
bool runs_and_awaits_quorum(const State& state) {
    const Facts& facts = state.facts;
    const Span window = facts.settings.policy.stability_window;
    return running_rollout(facts)->only == facts.settings.self && facts.desired->size() > 1 &&
           facts.settings.generation == id_of(state) && facts.etcd_running &&
           state.process.failures == 0 && !some_member_serves(facts) &&
           state.now >= std::max(facts.started_at, facts.exited_at) + window;
}
// What the record should say of this replica. A replica that is not ready keeps the generation that
// it last reported, so that a new one counts only once it has served and passed the health checks.
ReplicaEntry own_report(const State& state) {
    const Facts& facts = state.facts;
    ReplicaEntry entry = *own_entry(facts);
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    const bool serving = own != nullptr && is_ready(state, own->status);
    const bool is_up = serving || runs_and_awaits_quorum(state);
    entry.ready_for = is_up && facts.health_problem.empty() ? id_of(state) : OperationId{};
    const bool fails_trial = serving && is_open(state) && !facts.health_problem.empty() &&
                             facts.settings.generation == id_of(state);
    const bool is_overdue = lock_out_is_overdue(state);
    if (is_overdue) entry.ready_for = id_of(state);
    if (!facts.settings.generation_failure.empty())
        entry.generation = {};
    else if (is_overdue || (is_up && !fails_trial))
        entry.generation = facts.settings.generation;
    return entry;
}
bool own_report_is_outdated(const State& state) {
    const ReplicaEntry* entry = own_entry(state.facts);
    return entry != nullptr && own_report(state) != *entry;
}

bool no_replica_is_left(const State& state) {
    return outdated_replicas(state.facts).empty() && !state.facts.record->turn;
}
bool all_are_restarted(const State& state) { return is_open(state) && no_replica_is_left(state); }
bool all_are_reverted(const State& state) { return !is_open(state) && no_replica_is_left(state); }
bool rollout_is_stuck(const State& state) {
    const Facts& facts = state.facts;
    const Instant progress =
        std::max({facts.operations.stage_seen_at, facts.operations.turn_seen_at, facts.slept_at});
    return !facts.record->turn && unready_replica(facts) && !no_replica_is_left(state) &&
           state.now >= progress + facts.settings.policy.unresponsive_after;
}
std::string why_stuck(const State& state) {
    return "the rolling restart waits: replica " +
           std::to_string(unready_replica(state.facts)->value) + " is not healthy";
}
bool reason_is_gone(const State& state) {
    if (rollout_is_over(state) || is_committed(state) || !rollout_is_stuck(state)) return true;
    if (why_stuck(state) != state.rollout.reason) return true;
    return !cannot_write(state) && (own_start_has_failed(state) || own_report_is_outdated(state));
}

bool keeping_is_under_way(const State& state) { return in_flight<KeepGeneration>(state); }
bool generation_is_kept(const State& state) { return state.facts.operations.kept == id_of(state); }
bool generation_is_unkept(const State& state) { return !generation_is_kept(state); }

using RolloutTurn = Turn<RolloutState>;

void write(const State& state, Turn<RolloutState>& turn, ClusterRecord record) {
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period;
    turn.commands.emplace_back(proposed(state, std::move(record)));
}
void name_it(const State& state, RolloutTurn& turn) {
    turn.detail = state.facts.record->operation->title;
}
void forget(const State&, RolloutTurn& turn) {
    turn.next.reason.clear();
    turn.next.next_step = {};
}
void revert(const State& state, RolloutTurn& turn, Ordinal replica, const std::string& why) {
    turn.detail = why;
    write(state, turn,
          with_stage(state.facts, OperationStage::reverting,
                     "replica " + std::to_string(replica.value) + " did not start: " + why));
}
void revert_own(const State& state, RolloutTurn& turn) {
    revert(state, turn, state.facts.settings.self, start_failure(state));
}
void revert_other(const State& state, RolloutTurn& turn) {
    turn.subject = state.facts.record->turn;
    revert(state, turn, *turn.subject, "it was not serving in time");
}
void report(const State& state, RolloutTurn& turn) {
    ClusterRecord record = *state.facts.record;
    record.replicas[state.facts.settings.self] = own_report(state);
    if (record.turn == state.facts.settings.self && runs_and_awaits_quorum(state))
        record.turn.reset();
    turn.detail = state.facts.health_problem;
    write(state, turn, std::move(record));
}
void commit(const State& state, RolloutTurn& turn) {
    write(state, turn, with_stage(state.facts, OperationStage::committed));
}
void end_reverted(const State& state, RolloutTurn& turn) {
    const std::string& failure = turn.detail = state.facts.record->operation->failure;
    const auto stage = failure.empty() ? OperationStage::cancelled : OperationStage::failed;
    write(state, turn, with_stage(state.facts, stage, failure));
}
void keep_generation(const State& state, RolloutTurn& turn) {
    turn.detail = state.facts.operations.failure;
    turn.next.retry_at = state.now + state.facts.settings.policy.stability_window;
    turn.commands.emplace_back(KeepGeneration{id_of(state)});
}
void finish(const State& state, RolloutTurn& turn) {
    const OperationId next = running_rollout(state.facts)->next;
    if (next == OperationId{})
        return write(state, turn, with_stage(state.facts, OperationStage::done));
    Operation second = *state.facts.record->operation;
    second.id = next;
    second.what = Rollout{.previous = id_of(state)};
    write(state, turn, with_request(state.facts, std::move(second)));
}
void park(const State& state, RolloutTurn& turn) {
    turn.next.reason = turn.detail = why_stuck(state);
    turn.next.next_step = {"repair that replica, and the restart goes on; or run",
                           StepAction{ActionKind::abort_operation}};
    // A rollout that goes back already cannot be aborted.
    if (!is_open(state)) turn.next.next_step = {"repair that replica, and the restart goes on"};
}

using namespace lifecycle;
using enum RolloutPhase;
using enum RuleId;

// clang-format off
constexpr Rule<RolloutState> rules[] = {
    // id  while    when                         do               then, and because
    {T01,  idle,    rollout_is_running,          name_it,         rolling,
           "a rolling restart is under way"},

    {T02,  rolling, rollout_is_over,             forget,          idle,
           "the rolling restart has ended, or the cluster is paused"},
    {T03,  rolling, is_committed,                keep_generation, keeping,
           "every replica runs the new configuration; keeps it for later starts"},
    {wait, rolling, cannot_write},
    {T04,  rolling, own_start_has_failed,        revert_own,      rolling,
           "this replica does not start with the new configuration; reverts the rolling restart"},
    {T05,  rolling, restarted_replica_is_silent, revert_other,    rolling,
           "a restarted replica does not serve; reverts the rolling restart"},
    {T06,  rolling, own_report_is_outdated,      report,          rolling,
           "writes to the record which configuration this replica runs, and whether it is healthy"},
    {T07,  rolling, all_are_restarted,           commit,          rolling,
           "every replica has served with the new configuration; commits the rolling restart"},
    {T08,  rolling, all_are_reverted,            end_reverted,    rolling,
           "every replica runs its former configuration; ends the rolling restart"},
    {T09,  rolling, rollout_is_stuck,            park,            parked,
           "no further replica is restarted"},

    {wait, keeping, keeping_is_under_way},
    {T10,  keeping, is_not_committed,            forget,          idle,
           "the rolling restart has finished"},
    {wait, keeping, cannot_write},
    {T11,  keeping, generation_is_kept,          finish,          keeping,
           "the new configuration is kept; finishes the rolling restart"},
    {T12,  keeping, generation_is_unkept,        keep_generation, keeping,
           "the new configuration could not be kept; tries again"},

    {T13,  parked,  reason_is_gone,              forget,          rolling,
           "the reason for waiting has changed"},
};
// clang-format on

}  // namespace

std::optional<Turn<RolloutState>> turn_rollout(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.rollout);
}

std::span<const RuleText> rollout_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
