#include "core/lifecycles/backup_run.hpp"

#include "core/lifecycles/table.hpp"
#include "core/rules/backup/results.hpp"

namespace quorate {
namespace {

using enum BackupTask;
using Run = BackupRun;

// Each may keep the program for a second, and a change must be in the store within five.
constexpr std::uint32_t store_tasks_between_reads = 2;
constexpr Span store_answer_max = seconds(30);

bool is_time(const Run& now, const BackupRetry& retry) { return now.facts.now >= retry.at; }
bool stop_is_requested(const Run& now) { return now.facts.stop_requested; }
bool nothing_is_due(const Run&) { return true; }

// The store.

bool may_write(const Run& now) {
    return !now.store_task && !now.gives_up && is_time(now, now.retry.store);
}
bool send_is_due(const Run& now) { return now.has_unsent && may_write(now); }
bool sending_failed(const Run& now) { return send_is_due(now) && now.retry.store.failures > 0; }
// Changes go first, but a cluster that writes all the time must not keep other tasks waiting.
bool store_is_free(const Run& now) {
    return !now.store_task && now.retry.store.failures == 0 &&
           (!now.has_unsent || now.has_just_sent);
}
bool spool_is_due(const Run& now) {
    return now.facts.has_unwritten && is_time(now, now.retry.spool);
}
// The store may have another history than a chain that was resumed, and only what goes through the
// spool is compared with it.
bool cannot_be_compared(const Run& now) {
    return now.chain.is_resumed && now.retry.spool.failures > 0;
}
bool spool_has_no_room(const Run& now) {
    return now.facts.has_unwritten && now.retry.spool.failures > 0 && !now.has_unsent &&
           may_write(now) && !cannot_be_compared(now);
}
bool all_is_written(const Run& now) {
    return !now.facts.has_unwritten || now.gives_up || cannot_be_compared(now);
}
bool last_send_ended(const Run& now) { return stop_is_requested(now) && !now.store_task; }

// The next chain.

bool has_next_chain(const Run& now) { return now.next_chain.has_value(); }
bool next_chain_is_reached(const Run& now) {
    return has_next_chain(now) &&
           (!now.facts.lags_next_chain || now.retry.member.failures > 0 || cannot_be_compared(now));
}
bool may_prepare_chain(const Run& now) { return store_is_free(now) && !has_next_chain(now); }
bool lacks_look_up(const Run& now) { return now.settings.can_continue && !now.has_looked_up; }
bool look_up_is_due(const Run& now) {
    return lacks_look_up(now) && may_prepare_chain(now) && is_time(now, now.retry.look_up);
}
bool snapshot_may_begin(const Run& now) {
    return !lacks_look_up(now) && may_prepare_chain(now) && is_time(now, now.retry.snapshot);
}
bool unplanned_may_begin(const Run& now) {
    return snapshot_may_begin(now) && now.facts.now >= unplanned_snapshot_at(now);
}
// The spool may name a chain that ended long ago, so the store is asked first.
bool resume_is_due(const Run& now) {
    const bool is_slow = now.store_task && now.store_task->task != take_snapshot;
    return now.settings.spool_stored_until && !stop_is_requested(now) &&
           (is_slow || now.retry.store.failures > 0 || now.retry.look_up.failures > 0);
}

// Without a chain nothing reads from the member, and the cluster may have been replaced since it
// was found. So it is found again just before it is needed.
bool member_is_needed(const Run& now) {
    const bool is_due = resume_is_due(now) || look_up_is_due(now) || unplanned_may_begin(now);
    return is_due && !now.has_just_connected && is_time(now, now.retry.member);
}
bool store_is_away(const Run& now) { return now.has_just_connected && resume_is_due(now); }
bool store_may_have_chain(const Run& now) { return now.has_just_connected && look_up_is_due(now); }
bool lacks_snapshot(const Run& now) { return now.has_just_connected && unplanned_may_begin(now); }
bool first_snapshot_failed(const Run& now) {
    return lacks_snapshot(now) && now.retry.snapshot.failures > 0;
}

// The chain that is followed.

bool resumed_chain_broke(const Run& now) { return now.chain.is_resumed && now.chain.broken; }
template <BackupOutcome why>
bool broke(const Run& now) {
    return now.chain.broken == why;
}
bool has_member(const Run& now) { return now.is_connected && !now.settings.snapshots_only; }
bool member_is_lost(const Run& now) {
    return !now.is_connected && !now.settings.snapshots_only && is_time(now, now.retry.member);
}
bool can_read(const Run& now) { return has_member(now) && !now.facts.memory_is_full; }
bool read_is_overdue(const Run& now) {
    return can_read(now) &&
           (!now.chain.was_read || now.store_tasks_since_read >= store_tasks_between_reads);
}
bool lacks_last_changes(const Run& now) {
    return stop_is_requested(now) && can_read(now) && !now.has_last_changes;
}
bool chain_is_unknown(const Run& now) { return has_member(now) && look_up_is_due(now); }
bool chain_is_not_stored(const Run& now) {
    return has_member(now) && now.chain.is_resumed && snapshot_may_begin(now);
}
bool snapshot_failed(const Run& now) {
    return has_member(now) && now.retry.snapshot.failures > 0 && snapshot_may_begin(now);
}
bool users_have_changed(const Run& now) {
    return has_member(now) && now.chain.users_changed && unplanned_may_begin(now);
}
bool snapshot_is_scheduled(const Run& now) {
    return has_member(now) && now.facts.snapshot_is_scheduled && snapshot_may_begin(now);
}
bool next_snapshot_is_due(const Run& now) {
    return now.settings.snapshots_only && now.facts.snapshot_is_scheduled && !now.store_task;
}

// Its upkeep.

bool may_do_upkeep(const Run& now) { return may_prepare_chain(now) && !now.chain.is_resumed; }
bool proof_is_due(const Run& now, ProofStep step) {
    return has_member(now) && may_do_upkeep(now) && now.chain.proof_step == step &&
           now.facts.now >= now.chain.proof_at && is_time(now, now.retry.proof);
}
bool hash_is_unknown(const Run& now) { return proof_is_due(now, ProofStep::read_back); }
bool check_is_due(const Run& now) { return proof_is_due(now, ProofStep::check_chain); }
bool chain_is_whole(const Run& now) {
    return has_member(now) && now.chain.proof_step == ProofStep::compare;
}
// A proof covers only what is in the store, so nothing stays in memory before one.
bool must_write(const Run& now) {
    return now.facts.write_is_due || now.facts.memory_is_full || check_is_due(now);
}
bool changes_are_due(const Run& now) { return must_write(now) && spool_is_due(now); }
bool due_changes_lack_room(const Run& now) { return must_write(now) && spool_has_no_room(now); }
// A drill may still read what would be deleted.
bool prune_is_due(const Run& now) {
    return now.chain.needs_prune && now.drill != DrillStage::running && may_do_upkeep(now) &&
           is_time(now, now.retry.prune);
}
bool may_drill(const Run& now, DrillStage stage) {
    return now.settings.drills && now.drill == stage && may_do_upkeep(now);
}
bool drill_has_passed(const Run& now) { return may_drill(now, DrillStage::passed); }
bool last_drill_is_unknown(const Run& now) {
    return may_drill(now, DrillStage::unknown) && is_time(now, now.retry.drill);
}
bool drill_is_due(const Run& now) {
    const bool is_repeated = now.retry.drill.failures > 0 && is_time(now, now.retry.drill);
    return may_drill(now, DrillStage::idle) && (now.facts.drill_is_scheduled || is_repeated);
}

template <BackupTask task>
void run(const Run&, Turn<Run>& turn) {
    begin_backup_task(turn.next, task);
}
void start_over(const Run&, Turn<Run>& turn) { turn.next.starts_over = true; }
// What the store holds cannot be relied on, up to whatever time.
void distrust_store(const Run& now, Turn<Run>& turn) {
    start_over(now, turn);
    turn.next.stored_until = {};
    if (now.store_task) turn.next.store_task->stores_until = {};
}
void nothing(const Run&, Turn<Run>&) {}

using namespace lifecycle;
using enum BackupOutcome;
using enum BackupRunPhase;
using enum RuleId;

// clang-format off
constexpr Rule<Run, Run> rules[] = {
    // id while      when                   do                  then       because
    {Q04, starting,  has_next_chain,        run<switch_chain>,  following, "the store has a snapshot to go on from"},
    {Q05, starting,  send_is_due,           run<send_spool>,    starting,  "sends what is left in the spool"},
    {Q06, starting,  last_send_ended,       nothing,            stopped,   "the backup ends; what the store lacks stays in the spool"},
    {Q07, starting,  member_is_needed,      run<connect>,       starting,  "looks for a member that serves"},
    {Q08, starting,  store_is_away,         run<resume>,        following, "the store does not answer; reads on where the spool ends, before etcd compacts the changes"},
    {Q09, starting,  store_may_have_chain,  run<look_up>,       starting,  "looks in the store for a backup to continue"},
    {Q10, starting,  first_snapshot_failed, run<take_snapshot>, starting,  "the pause after a failed snapshot is over; tries again"},
    {Q11, starting,  lacks_snapshot,        run<take_snapshot>, starting,  "takes a snapshot"},
    {Q12, starting,  nothing_is_due,        run<pause>,         starting,  "waits for the store, for a member, or for the next attempt"},

    {Q13, following, resumed_chain_broke,   distrust_store,     closing,   "the backup that the spool names cannot be continued"},
    {Q14, following, broke<other_cluster>,  start_over,         closing,   "the cluster was restored or replaced; starting over with a new snapshot"},
    {Q15, following, broke<rolled_back>,    start_over,         closing,   "the cluster was rolled back to an older state; starting over with a new snapshot"},
    {Q16, following, broke<compacted>,      start_over,         closing,   "the cluster was restored, or etcd compacted changes that were not read yet, or one is too large to be read; starting over with a new snapshot"},
    {Q17, following, broke<snapshot_gone>,  distrust_store,     closing,   "the snapshot was deleted from the store; starting over with a new snapshot"},
    {Q18, following, broke<damaged>,        distrust_store,     closing,   "part of the backup is damaged or missing from the store; starting over with a new snapshot"},
    {Q19, following, broke<hash_differs>,   distrust_store,     closing,   "the backup's hash does not match the member's; starting over with a new snapshot"},
    {Q20, following, broke<unrestorable>,   distrust_store,     closing,   "a drill found that the backup cannot be restored; starting over with a new snapshot"},
    {Q21, following, lacks_last_changes,    run<read_member>,   following, "the backup was asked to stop; reads the last changes"},
    {Q22, following, stop_is_requested,     nothing,            closing,   "the backup was asked to stop; saves what it has read"},
    {Q23, following, next_chain_is_reached, nothing,            closing,   "a newer snapshot is in the store; later changes belong to that one"},
    {Q24, following, changes_are_due,       run<write_spool>,   following, "writes changes to the spool"},
    {Q25, following, due_changes_lack_room, run<write_store>,   following, "the spool has no room; writes changes straight to the store"},
    {Q26, following, member_is_lost,        run<connect>,       following, "looks for a member to read from"},
    {Q27, following, read_is_overdue,       run<read_member>,   following, "reads changes before the next task of the store"},
    {Q28, following, chain_is_unknown,      run<look_up>,       following, "the store answers again; looks there for the backup that the spool names"},
    {Q29, following, snapshot_failed,       run<take_snapshot>, following, "the pause after a failed snapshot is over; tries again, while the last one still gets all keys"},
    {Q30, following, chain_is_not_stored,   run<take_snapshot>, following, "the backup that the spool names cannot be verified; takes a new snapshot"},
    {Q31, following, users_have_changed,    run<take_snapshot>, following, "etcd's users, roles or authentication have changed, which only a snapshot holds; takes one"},
    {Q32, following, drill_has_passed,      run<note_drill>,    following, "a drill restored the backup; notes that in the store"},
    {Q33, following, prune_is_due,          run<prune>,         following, "the new snapshot is in the store; applies the retention rules, if there are any"},
    {Q34, following, snapshot_is_scheduled, run<take_snapshot>, following, "the schedule asks for a snapshot; takes one"},
    {Q35, following, chain_is_whole,        run<compare>,       following, "compares the backup's hash with the member's"},
    {Q36, following, hash_is_unknown,       run<read_back>,     following, "reads back what an earlier run stored, to verify it"},
    {Q37, following, check_is_due,          run<check_chain>,   following, "checks that the store has the snapshot and all its changes"},
    {Q38, following, last_drill_is_unknown, run<find_drill>,    following, "looks in the store for the last drill"},
    {Q39, following, drill_is_due,          run<drill>,         following, "a drill is due; restores the backup into an etcd of its own"},
    {Q40, following, next_snapshot_is_due,  nothing,            closing,   "the schedule asks for a snapshot, and no changes are kept between snapshots"},
    {Q41, following, sending_failed,        run<send_spool>,    following, "the pause after a failure of the store is over; sends the spool again"},
    {Q42, following, send_is_due,           run<send_spool>,    following, "sends the spool to the store"},
    {Q43, following, can_read,              run<read_member>,   following, "reads changes"},
    {Q44, following, nothing_is_due,        run<pause>,         following, "waits for a member, for room, or for the schedule"},

    {Q45, closing,   spool_is_due,          run<write_spool>,   closing,   "writes the last changes to the spool"},
    {Q46, closing,   all_is_written,        run<leave>,         starting,  "adds no more changes to this snapshot"},
    {Q47, closing,   send_is_due,           run<send_spool>,    closing,   "the spool has no room for the last changes; sends it to the store"},
    {Q48, closing,   spool_has_no_room,     run<write_store>,   closing,   "the spool has no room; writes the last changes straight to the store"},
    {Q49, closing,   nothing_is_due,        run<pause>,         closing,   "waits until the spool or the store takes the last changes"},
};
// clang-format on

}  // namespace

BackupStep step_backup_run(BackupRun run, const BackupEvent& event) {
    fold_backup_event(run, event);
    BackupStep step{run, {}};
    while (!step.next.task) {
        const auto turn = lifecycle::first_matching_rule<rules>(step.next, step.next);
        if (!turn) break;
        step.next = turn->next;
        step.rules.push_back(turn->rule);
    }
    return step;
}

BackupDelay backup_delay(const BackupRun& run) {
    const BackupRun::Retries& retry = run.retry;
    const auto& slow = run.store_task;
    // A snapshot takes as long as the database is large, and so does reading it back.
    const bool hangs = slow && slow->task != take_snapshot && slow->task != read_back &&
                       run.facts.now >= slow->since + store_answer_max;
    if (retry.store.failures > 0) return {BackupTrouble::store_fails, retry.store};
    if (hangs) return {BackupTrouble::store_hangs, {1, {}}};
    if (retry.member.failures > 0) return {BackupTrouble::member_fails, retry.member};
    if (retry.look_up.failures > 0) return {BackupTrouble::look_up_fails, retry.look_up};
    if (retry.snapshot.failures > 0) return {BackupTrouble::snapshot_fails, retry.snapshot};
    const BackupRetry next_snapshot{0, unplanned_snapshot_at(run)};
    if (run.starts_over) return {BackupTrouble::starting_over, next_snapshot};
    if (run.chain.users_changed) return {BackupTrouble::users_changed, next_snapshot};
    if (stays_unconfirmed(run)) return {BackupTrouble::unconfirmed, {1, {}}};
    return {};
}

std::span<const RuleText> backup_run_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
