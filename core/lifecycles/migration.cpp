#include "core/lifecycles/migration.hpp"

#include "core/lifecycles/table.hpp"

namespace quorate {
namespace {

using enum MigrationTask;

// What is left after the source is closed takes no longer to write than the pass before did.
constexpr Span short_pass = milliseconds(300);
constexpr std::uint32_t copies_max = 5;
// Both must be reached: one pass is slow during an election, and a few are on a busy machine.
constexpr std::uint32_t slow_passes_max = 3;
constexpr Span slow_for_max = minutes(2);

void note_pass(CopyProgress& progress, const TaskEnded& ended) {
    progress.reached = ended.revision;
    progress.last_pass = ended.took;
    const bool gains = !progress.shortest_pass || ended.took < *progress.shortest_pass;
    if (gains) progress.shortest_pass = ended.took;
    progress.slow_passes = gains ? 0 : progress.slow_passes + 1;
    progress.slow_for = gains ? Span{} : progress.slow_for + ended.took;
}

void fold(Migration& migration, const TaskEnded& ended) {
    const auto task = std::exchange(migration.task, std::nullopt);
    auto& progress = migration.progress;
    // Until the switch, no client has been sent to the target. So a target that does not answer
    // must not keep the source closed.
    const bool may_fail = task == close_target && migration.phase < MigrationPhase::switching;
    migration.must_stop |=
        ended.stop_requested || (ended.outcome == TaskOutcome::failed && !may_fail);
    migration.is_unattended = ended.is_unattended;
    migration.target_runs = ended.target_runs;
    if (!task && migration.phase == MigrationPhase::switching)
        migration.target_may_be_closed = ended.target_runs;
    if (task == close_target || task == open_target) migration.target_closed = ended.outcome;
    if (task == copy) migration.target_closed = std::nullopt;  // also one that fails may open it
    if (task == reopen) migration.reopened = ended.outcome;
    if (task == hand_over) migration.handed_over = ended.outcome;
    if (ended.outcome != TaskOutcome::done) progress.reset();
    if (!task || ended.outcome != TaskOutcome::done) return;
    switch (*task) {
        case check_target:
        case empty_target:
            migration.target_is_empty = true;
            return;
        case copy:
            ++migration.copies;
            migration.target_is_empty = false;
            migration.reopened = migration.handed_over = std::nullopt;
            migration.target_may_be_closed = false;
            progress.emplace().reached = ended.revision;
            return;
        case follow:
            note_pass(*progress, ended);
            return;
        case compare:
            progress->compared = progress->reached;
            progress->last_pass = progress->shortest_pass = std::nullopt;
            return;
        case close:
            progress->closed_at = ended.revision;
            return;
        case check_fence:
            progress->source_at = ended.revision;
            return;
        case reopen:
        case hand_over:
            progress.reset();
            return;
        case close_target:
            // A client may have written to the target just before it was closed.
            migration.handed_over = std::nullopt;
            migration.target_may_be_closed = true;
            progress.reset();
            return;
        case open_target:
            migration.target_closed = std::nullopt;
            migration.target_may_be_closed = false;
            return;
    }
}

bool must_stop(const Migration& now) { return now.must_stop; }
bool abort_is_wanted(const Migration& now) { return now.aborts; }
bool apply_is_wanted(const Migration& now) { return !now.aborts; }
bool target_is_empty(const Migration& now) { return now.target_is_empty; }
bool is_emptied(const Migration& now) { return now.aborts && now.target_is_empty; }
bool has_copy(const Migration& now) { return now.progress.has_value(); }
bool lacks_copy(const Migration& now) { return !has_copy(now); }
bool copied_too_often(const Migration& now) { return lacks_copy(now) && now.copies >= copies_max; }
bool is_reopened(const Migration& now) { return now.reopened == TaskOutcome::done; }
bool reopening_failed(const Migration& now) { return now.reopened == TaskOutcome::failed; }
bool may_be_closed(const Migration& now) { return !now.reopened; }
bool is_unattended(const Migration& now) { return now.is_unattended; }
bool clients_switch(const Migration& now) { return now.handed_over == TaskOutcome::done; }
bool switch_is_pending(const Migration& now) { return now.handed_over == TaskOutcome::pending; }
bool switch_is_unknown(const Migration& now) { return !now.handed_over; }
bool cannot_finish(const Migration& now) { return must_stop(now) || lacks_copy(now); }
bool target_is_open(const Migration& now) { return now.target_runs && !now.target_closed; }
bool target_has_failed(const Migration& now) { return now.target_closed == TaskOutcome::failed; }
bool stops_with_open_copy(const Migration& now) { return must_stop(now) && target_is_open(now); }
bool copy_is_given_up(const Migration& now) { return cannot_finish(now) && target_is_open(now); }
// A signal must not leave both stores closed.
bool reverting_must_stop(const Migration& now) {
    return must_stop(now) && (now.target_closed != TaskOutcome::done || now.reopened);
}
bool clients_need_target(const Migration& now) {
    return clients_switch(now) && now.target_may_be_closed;
}

// The rows of the following conditions come after one that answers when there is no copy.
bool is_far_behind(const Migration& now) {
    return now.progress->last_pass.value_or(short_pass) >= short_pass;
}
bool falls_behind(const Migration& now) {
    return is_far_behind(now) && now.progress->slow_passes >= slow_passes_max &&
           now.progress->slow_for >= slow_for_max;
}
bool was_never_compared(const Migration& now) { return !now.progress->compared; }
bool is_nearly_equal(const Migration& now) { return !is_far_behind(now); }
bool fence_was_passed(const Migration& now) {
    const auto& progress = *now.progress;
    return progress.reached > progress.closed_at ||
           (progress.source_at && progress.source_at != progress.closed_at);
}
bool lacks_last_changes(const Migration& now) {
    return now.progress->reached < now.progress->closed_at;
}
// Also without new changes: another client may have written to the target.
bool needs_comparison(const Migration& now) { return now.progress->last_pass.has_value(); }
bool fence_is_unchecked(const Migration& now) { return !now.progress->source_at; }
bool all_is_equal(const Migration& now) {
    return now.progress->compared == now.progress->source_at;
}

template <MigrationTask task>
void run(const Migration&, Turn<Migration>& turn) {
    turn.next.task = task;
}
void stop(const Migration&, Turn<Migration>& turn) { turn.next.must_stop = true; }
void nothing(const Migration&, Turn<Migration>&) {}

using namespace lifecycle;
using enum MigrationPhase;
using enum RuleId;

// clang-format off
constexpr Rule<Migration, Migration> rules[] = {
    // id  while      when                do                 then       because
    {wait, planned,   must_stop},
    {G01,  planned,   abort_is_wanted,    nothing,           aborted,   "nothing was changed; discards the plan"},
    {G02,  planned,   target_is_empty,    run<copy>,         copying,   "copies the source, which continues to serve"},
    {G03,  planned,   apply_is_wanted,    run<check_target>, planned,   "checks that the new cluster is empty"},

    {G30,  copying,   stops_with_open_copy, run<close_target>, copying, "the migration stops; makes the new cluster refuse writes"},
    {wait, copying,   must_stop},
    {G04,  copying,   is_emptied,         nothing,           aborted,   "the new cluster is empty again"},
    {G05,  copying,   abort_is_wanted,    run<empty_target>, copying,   "sets aside the data that was copied to the new cluster"},
    {G06,  copying,   lacks_copy,         run<copy>,         copying,   "copies the source again"},
    {G07,  copying,   has_copy,           run<follow>,       following, "the new cluster is serving the copy; replays the changes made since the copy"},

    {G31,  following, stops_with_open_copy, run<close_target>, following, "the migration stops; makes its copy refuse writes"},
    {wait, following, must_stop},
    {G08,  following, copied_too_often,   stop,              following, "the copy became outdated five times before the new cluster caught up; migrate at a quieter time"},
    {G09,  following, lacks_copy,         nothing,           copying,   "the copy in the new cluster cannot be brought up to date"},
    {G10,  following, falls_behind,       stop,              following, "the source accepts writes faster than the new cluster can replay them; migrate at a quieter time"},
    {G11,  following, is_far_behind,      run<follow>,       following, "replays more changes"},
    {G12,  following, was_never_compared, run<compare>,      following, "compares the content while the source still accepts writes"},
    {G25,  following, is_unattended,      stop,              following, "no command is waiting to run --then, so the source is not closed to writes"},
    {G13,  following, is_nearly_equal,    run<close>,        closing,   "the new cluster has caught up; makes the source refuse writes"},

    {wait, closing,   reopening_failed},
    {G14,  closing,   is_reopened,        nothing,           following, "the source accepts writes again"},
    {G32,  closing,   copy_is_given_up,   run<close_target>, closing,   "the switch did not finish; makes the copy refuse writes"},
    {G15,  closing,   cannot_finish,      run<reopen>,       closing,   "the switch did not finish; makes the source accept writes again"},
    {G16,  closing,   fence_was_passed,   stop,              closing,   "a client wrote to the source after it was closed to writes; stop that client and migrate again"},
    {G17,  closing,   lacks_last_changes, run<follow>,       closing,   "replays the last changes"},
    {G18,  closing,   needs_comparison,   run<compare>,      closing,   "compares revision and content"},
    {G19,  closing,   fence_is_unchecked, run<check_fence>,  closing,   "checks that the source accepted no further writes"},
    {G20,  closing,   all_is_equal,       run<hand_over>,    switching, "the new cluster matches the source; clients can switch"},

    {G26,  switching, switch_is_unknown,  run<hand_over>,    switching, "checks whether clients were switched to the new cluster"},
    {wait, switching, switch_is_pending},
    {wait, switching, target_has_failed},
    {G33,  switching, clients_need_target, run<open_target>, switching, "clients were switched; makes sure that the new cluster accepts their writes"},
    {G27,  switching, clients_switch,     stop,              done,      "the switch has begun; the migration is complete"},
    {wait, switching, reopening_failed},
    {G34,  switching, target_is_open,     run<close_target>, switching, "no client was switched; makes the copy refuse writes"},
    {G28,  switching, may_be_closed,      run<reopen>,       switching, "no client was switched; makes the source accept writes again"},
    {G29,  switching, is_reopened,        nothing,           following, "the source accepts writes again"},

    {wait, done,      must_stop},
    {G21,  done,      abort_is_wanted,    nothing,           reverting, "reverts to the source; the new cluster keeps its data"},

    {wait, reverting, reverting_must_stop},
    {G35,  reverting, target_is_open,     run<close_target>, reverting, "makes the new cluster refuse writes"},
    {G22,  reverting, may_be_closed,      run<reopen>,       reverting, "makes the source accept writes again"},
    {G23,  reverting, is_reopened,        nothing,           aborted,   "clients can use the source again"},

    {wait, aborted,   must_stop},
    {G24,  aborted,   apply_is_wanted,    nothing,           planned,   "restarts the aborted migration"},
};
// clang-format on

}  // namespace

MigrationStep step_migration(Migration migration, const TaskEnded& ended) {
    fold(migration, ended);
    MigrationStep step{migration, {}};
    while (!step.next.task) {
        const auto turn = lifecycle::first_matching_rule<rules>(step.next, step.next);
        if (!turn) break;
        step.next = turn->next;
        step.rules.push_back(turn->rule);
    }
    return step;
}

std::span<const RuleText> migration_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
