#include "adapters/backup/run_reporter.hpp"

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <utility>

#include "adapters/backup/default_retention.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/text.hpp"
#include "core/explain.hpp"
#include "core/lifecycles/backup_run.hpp"
#include "core/rules/backup/results.hpp"

namespace quorate::backup {
namespace {

// Not durable: it says nothing after the machine went down.
void write_run_report(const std::string& file, const nlohmann::json& state) {
    if (file.empty()) return;
    const std::string beside = file + ".new";
    std::ofstream(beside) << json_line(state);
    std::error_code ignored;  // the next one follows in seconds
    std::filesystem::rename(beside, file, ignored);
}

// The task that stands for all whose failures are counted together.
BackupTask kind_of_task(BackupTask task) {
    if (task == BackupTask::connect) return BackupTask::read_member;
    if (task == BackupTask::write_store) return BackupTask::send_spool;
    if (task == BackupTask::read_back) return BackupTask::check_chain;
    return task;
}

// These happen a few times a day. The others come every few seconds or minutes.
bool is_rare_task(std::optional<BackupTask> task) {
    using enum BackupTask;
    return !task || task == take_snapshot || task == drill || task == note_drill || task == prune ||
           task == switch_chain || task == resume || task == leave;
}

}  // namespace

RunReporter::RunReporter(Options options, metrics::BackupMetrics& metrics)
    : options_(std::move(options)), metrics_(metrics) {}

void RunReporter::refuse(const std::string& cause) const {
    write_run_report(options_.file, {{"trouble", cause}, {"failures", cause.empty() ? 0 : 1}});
}

BackupOutcome RunReporter::failed(BackupTask task, const Failure& cause) {
    causes_[kind_of_task(task)] = text_of(cause);
    return BackupOutcome::failed;
}

void RunReporter::warn_once(const Failure& failure) {
    if (warned_of_.insert(text_of(failure)).second) warn(text_of(failure));
}

RunReporter::Advice RunReporter::advice_for(BackupTrouble trouble) {
    const std::string check = "test the store with " + options_.check_command;
    switch (trouble) {
        case BackupTrouble::none:
            return {""};
        case BackupTrouble::member_fails:
            return {causes_[BackupTask::read_member], "make sure that etcd serves the backup"};
        case BackupTrouble::unconfirmed:
            return {"the backup may be incomplete: " + causes_[BackupTask::read_member],
                    "make sure that etcd has a quorum and answers the backup"};
        case BackupTrouble::store_fails:
            return {causes_[BackupTask::send_spool], check};
        case BackupTrouble::store_hangs:
            return {"the store has not answered for half a minute", check};
        case BackupTrouble::look_up_fails:
            return {causes_[BackupTask::look_up], check};
        case BackupTrouble::snapshot_fails:
            return {causes_[BackupTask::take_snapshot], "remove this cause, or " + check};
        case BackupTrouble::starting_over:
            return {"the last snapshot cannot be continued, and there is no new one yet"};
        case BackupTrouble::users_changed:
            return {
                "etcd's users, roles or authentication have changed, and no snapshot has that yet"};
    }
    return {""};
}

// Changes are still stored while these fail.
std::string RunReporter::warning_of(const BackupRun& run) {
    if (run.retry.proof.failures > 0)
        return "the backup cannot be verified: " + causes_[BackupTask::check_chain];
    if (run.retry.prune.failures > 0)
        return "old snapshots cannot be deleted: " + causes_[BackupTask::prune];
    if (run.retry.drill.failures > 0 && run.drill == DrillStage::unknown)
        return "no drill can begin: " + causes_[BackupTask::find_drill];
    // The new snapshot follows the member, but the member may be the one that has lost keys.
    if (!progress.differing_snapshot.empty())
        return "it differed from etcd and began again; to see whether etcd has lost keys, run "
               "restore plan with --snapshot " +
               progress.differing_snapshot + " --revision " +
               std::to_string(progress.differed_at.value);
    if (keeps_starting_over(run))
        return "it needs one snapshot after another, so the states between them may be missing; "
               "look for a client that compacts the newest revisions or keeps changing users";
    if (is_unpruned_)
        return std::string(
                   "nothing is deleted, because it began without retention rules; give "
                   "the chart's quorate.backup.keep or --keep either none or rules such as ") +
               default_retention;
    return "";
}

void RunReporter::log_rules(const BackupRun& run, std::span<const RuleId> rules) {
    if (is_rare_task(run.task)) repeated_.clear();
    for (const RuleId rule : rules)
        if (repeated_.insert(rule).second)
            print(utc_text(clock::wall()) + " " + rule_name(rule) + ": " +
                  std::string(because_of(rule)));
}

void RunReporter::publish(const BackupRun& run, std::span<const RuleId> rules) {
    const BackupDelay delay = backup_delay(run);
    const Advice advice = advice_for(delay.trouble);
    const std::string failure = delay.retry.failures > 0 ? advice.cause : "";
    if (std::exchange(failure_, failure) != failure) {
        warn(failure.empty() ? "the backup has resumed" : failure + "; trying again");
        repeated_.clear();
    }
    const std::string warning = warning_of(run);
    if (std::exchange(warning_, warning) != warning && !warning.empty()) warn(warning);
    log_rules(run, rules);

    stored_until_ = run.stored_until;
    metrics_.stored_until(stored_until_);
    metrics_.snapshot_taken(progress.snapshot_at, progress.snapshot_bytes);
    metrics_.proven(progress.proven_until);
    metrics_.drilled(progress.drilled_at, !progress.drill_trouble.empty());
    metrics_.stored(progress.stored_bytes - std::exchange(counted_bytes_, progress.stored_bytes));

    const Span pause_left = delay.retry.at - run.facts.now;
    const Instant retry_at = pause_left > Span{} ? clock::wall() + pause_left : Instant{};
    write_run_report(options_.file, {{"snapshot", progress.snapshot},
                                     {"snapshot_at_us", progress.snapshot_at.us},
                                     {"snapshot_bytes", progress.snapshot_bytes},
                                     {"next_snapshot_us", progress.next_snapshot.us},
                                     {"encrypted", options_.encrypted},
                                     {"stored_until_us", stored_until_.us},
                                     {"stored_bytes", progress.stored_bytes},
                                     {"proven_until_us", progress.proven_until.us},
                                     {"drilled_at_us", progress.drilled_at.us},
                                     {"drill_trouble", progress.drill_trouble},
                                     {"waiting_bytes", progress.waiting_bytes},
                                     {"written_revision", progress.written_revision.value},
                                     {"trouble", advice.cause},
                                     {"next_step", advice.next_step},
                                     {"failures", delay.retry.failures},
                                     {"retry_at_us", retry_at.us},
                                     {"warning", warning}});
}

}  // namespace quorate::backup
