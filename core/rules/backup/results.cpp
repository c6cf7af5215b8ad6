#include "core/rules/backup/results.hpp"

#include <algorithm>
#include <utility>

#include "core/rules/backoff.hpp"

namespace quorate {
namespace {

// A member is cheap to ask, and each second without one delays changes.
constexpr BackoffBounds member_pauses{milliseconds(500), seconds(4)};
constexpr BackoffBounds store_pauses{seconds(1), seconds(30)};
// Each attempt makes a member send its whole database.
constexpr BackoffBounds snapshot_pauses{seconds(2), minutes(5)};
constexpr BackoffBounds proof_pauses{seconds(10), minutes(5)};
constexpr BackoffBounds prune_pauses{minutes(1), hours(1)};
constexpr BackoffBounds drill_pauses{minutes(10), hours(24)};

// Setting up users by hand causes about as many.
constexpr std::uint32_t snapshots_without_pause = 8;
constexpr std::uint32_t recent_snapshots_max = snapshots_without_pause + 9;  // the longest pause

constexpr Span catching_up_max = seconds(10);  // for a member that only lags behind
constexpr Span unconfirmed_max = seconds(30);  // an election or a stalled disk takes less
// A member reads its whole database for a hash: half a second for each GB. The pause is longer
// where that would take more than this part of the time.
constexpr std::int64_t proving_part = 100;

void count_attempt(BackupRetry& retry, bool has_failed, BackoffBounds pauses, Instant now) {
    if (!has_failed) {
        retry = {};
        return;
    }
    ++retry.failures;
    retry.at = now + backoff(pauses, retry.failures);
}

void break_chain(CurrentChain& chain, BackupOutcome why) {
    if (!chain.broken) chain.broken = why;
}

// The store has everything up to this time once the spool is empty.
Instant complete_until(const BackupRun& run) {
    if (run.chain.is_resumed || run.chain.broken) return {};
    const Instant written = run.facts.written_until;
    if (run.chain.confirmed_until <= written) return run.chain.confirmed_until;
    // What an unconfirmed read lacked came with a later one, which is not written yet.
    return written > run.chain.doubted_until ? written : Instant{};
}

// Not the later of both times: the wall clock may have been set back.
void note_stored(BackupRun& run, Instant until) {
    if (until != Instant{}) run.stored_until = until;
}

void fold_read(BackupRun& run, BackupOutcome outcome, Span took) {
    using enum BackupOutcome;
    const Instant now = run.facts.now;
    CurrentChain& chain = run.chain;
    run.store_tasks_since_read = 0;
    run.has_last_changes = run.facts.stop_requested;
    run.is_connected = outcome != failed && outcome != member_behind;
    count_attempt(run.retry.member, !run.is_connected, member_pauses, now);
    if (outcome == failed) return;
    if (outcome == member_behind) {
        chain.behind_since = chain.behind_since.value_or(now);
        if (now >= *chain.behind_since + catching_up_max) break_chain(chain, rolled_back);
        return;
    }
    chain.behind_since.reset();
    chain.was_read = true;
    // The wall clock may have been set back.
    chain.doubted_until = std::min(chain.doubted_until, run.facts.read_until);
    if (outcome == unconfirmed) {
        chain.doubted_until = run.facts.read_until;
        chain.unconfirmed_since = chain.unconfirmed_since.value_or(now - took);
        run.is_connected = !stays_unconfirmed(run);  // another member may have a quorum
        return;
    }
    chain.unconfirmed_since.reset();
    if (outcome == users_changed)
        chain.users_changed = true;
    else if (outcome != done)
        break_chain(chain, outcome);
    else if (!chain.users_changed)
        chain.confirmed_until = run.facts.read_until;
}

void fold_store_write(BackupRun& run, bool has_failed) {
    count_attempt(run.retry.store, has_failed, store_pauses, run.facts.now);
    run.gives_up |= has_failed && run.facts.stop_requested;
}

void fold_proof(BackupRun& run, const BackupResult& result) {
    using enum BackupOutcome;
    CurrentChain& chain = run.chain;
    count_attempt(run.retry.proof, result.outcome == failed, proof_pauses, run.facts.now);
    if (result.outcome == failed) return;
    if (result.outcome != done && result.outcome != unfinished)
        return break_chain(chain, result.outcome);
    if (result.task == BackupTask::compare) {
        // A member that lags behind or is compacting gives no hash just then.
        const Span period = run.settings.proof_period;
        const Span pause = result.outcome == done ? period : std::min(period, catching_up_max);
        chain.proof_at = run.facts.now + std::max(pause, result.took * proving_part);
        chain.proof_step = ProofStep::check_chain;
    } else if (result.outcome == done) {
        const bool is_read_back = result.task == BackupTask::read_back;
        chain.proof_step = is_read_back ? ProofStep::check_chain : ProofStep::compare;
    }
}

void count_snapshot(BackupRun& run) {
    const std::int64_t forgotten =
        (run.facts.now - run.last_snapshot_at).us / snapshot_pauses.max.us;
    const auto left = std::max<std::int64_t>(run.recent_snapshots - forgotten, 0);
    run.recent_snapshots = std::min(static_cast<std::uint32_t>(left) + 1, recent_snapshots_max);
    run.last_snapshot_at = run.facts.now;
}

void fold_chain_switch(BackupRun& run) {
    const bool is_new = std::exchange(run.next_chain, std::nullopt) == BackupTask::take_snapshot;
    run.starts_over = false;
    run.settings.spool_stored_until.reset();
    run.chain.needs_prune = is_new;
    run.chain.proof_step = is_new ? ProofStep::check_chain : ProofStep::read_back;
    run.chain.proof_at =
        run.facts.now + (is_new ? run.settings.proof_period : run.settings.read_back_delay);
    // Users may have changed after the snapshot of a chain that was found.
    if (is_new || run.settings.snapshots_only) run.stored_until = run.facts.written_until;
    run.retry.proof = {};
}

void fold_backup_result(BackupRun& run, const BackupResult& result) {
    using enum BackupTask;
    const Instant now = run.facts.now;
    const bool is_done = result.outcome == BackupOutcome::done;
    const bool has_failed = result.outcome == BackupOutcome::failed;
    // A result for a chain that was left meanwhile says nothing about the present one.
    bool is_of_chain = true;
    Instant stores_until;
    if (is_store_task(result.task)) {
        stores_until = std::exchange(run.store_task, std::nullopt)->stores_until;
        is_of_chain = std::exchange(run.chain.has_store_task, false);
        run.has_just_sent = result.task == send_spool && !has_failed;
    }
    switch (result.task) {
        case pause:
            return;
        case connect:
            run.is_connected = run.has_just_connected = is_done;
            // While there is a chain, only a read shows that the member is of use.
            if (has_failed || run.phase == BackupRunPhase::starting)
                count_attempt(run.retry.member, has_failed, member_pauses, now);
            return;
        case read_member:
            return fold_read(run, result.outcome, result.took);
        case write_spool:
            run.has_unsent |= is_done;
            return count_attempt(run.retry.spool, has_failed, store_pauses, now);
        case write_store:
            return fold_store_write(run, has_failed);
        case resume:
            run.chain.is_resumed = true;
            if (!is_done) break_chain(run.chain, result.outcome);
            if (is_done) run.stored_until = *run.settings.spool_stored_until;
            run.settings.spool_stored_until.reset();
            return;
        case switch_chain:
            return fold_chain_switch(run);
        case leave:
            run.chain = {};
            return;
        case send_spool:
            run.has_unsent |= has_failed;
            if (is_done) note_stored(run, stores_until);
            if (!is_done && !has_failed && is_of_chain) break_chain(run.chain, result.outcome);
            return fold_store_write(run, has_failed);
        case look_up:
            run.has_looked_up = !has_failed;
            if (is_done) run.next_chain = look_up;
            if (result.outcome == BackupOutcome::same_chain) {
                run.chain.is_resumed = false;
                run.chain.proof_step = ProofStep::read_back;
            }
            return count_attempt(run.retry.look_up, has_failed, store_pauses, now);
        case take_snapshot:
            if (is_done) run.next_chain = take_snapshot;
            if (is_done && (run.starts_over || run.chain.users_changed)) count_snapshot(run);
            return count_attempt(run.retry.snapshot, has_failed, snapshot_pauses, now);
        case read_back:
        case check_chain:
        case compare:
            if (is_of_chain) fold_proof(run, result);
            return;
        case prune:
            if (is_of_chain) run.chain.needs_prune = has_failed;
            return count_attempt(run.retry.prune, has_failed, prune_pauses, now);
        case find_drill:
            if (is_done) run.drill = DrillStage::idle;
            return count_attempt(run.retry.drill, has_failed, drill_pauses, now);
        case note_drill:
            run.drill = DrillStage::idle;  // without the note the next run drills once more
            return;
        case drill:
            run.drill = is_done ? DrillStage::passed : DrillStage::idle;
            if (std::exchange(run.chain.is_drilled, false) && !is_done && !has_failed)
                break_chain(run.chain, BackupOutcome::unrestorable);
            return count_attempt(run.retry.drill, !is_done, drill_pauses, now);
    }
}

}  // namespace

void fold_backup_event(BackupRun& run, const BackupEvent& event) {
    // What is left gets one more attempt, however long the pauses have become.
    if (event.facts.stop_requested && !run.facts.stop_requested)
        run.retry.spool.at = run.retry.store.at = {};
    run.facts = event.facts;
    run.task.reset();
    run.has_just_connected = false;
    for (const BackupResult& result : event.results)
        fold_backup_result(run, result);
    const bool is_sending = run.store_task && run.store_task->task == BackupTask::send_spool;
    if (!run.has_unsent && !is_sending) note_stored(run, complete_until(run));
}

void begin_backup_task(BackupRun& run, BackupTask task) {
    run.task = task;
    if (task == BackupTask::send_spool) run.has_unsent = false;
    if (task == BackupTask::drill) {
        run.drill = DrillStage::running;
        run.chain.is_drilled = true;
    }
    if (!is_store_task(task)) return;
    run.store_task = RunningStoreTask{task, run.facts.now, complete_until(run)};
    run.chain.has_store_task = run.phase != BackupRunPhase::starting;
    ++run.store_tasks_since_read;
}

Instant unplanned_snapshot_at(const BackupRun& run) {
    if (run.recent_snapshots <= snapshots_without_pause) return {};
    return run.last_snapshot_at +
           backoff(snapshot_pauses, run.recent_snapshots - snapshots_without_pause);
}

bool keeps_starting_over(const BackupRun& run) {
    const Instant next = unplanned_snapshot_at(run);
    return next != Instant{} && run.facts.now < next + snapshot_pauses.max;
}

bool stays_unconfirmed(const BackupRun& run) {
    const auto& since = run.chain.unconfirmed_since;
    return since && run.facts.now >= *since + unconfirmed_max;
}

}  // namespace quorate
