// What a running backup reports: the rules that decide and its troubles in the log, and its state
// in the metrics and in the file that its agent reads (docs/reference/status.md).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/metrics/backup.hpp"
#include "core/base/ids.hpp"
#include "core/model/backup_run.hpp"
#include "core/model/rules.hpp"

namespace quorate::backup {

// What the rules do not know. Times are since the Unix epoch; 0: never.
struct RunProgress {
    std::string snapshot;
    Instant snapshot_at;
    std::uint64_t snapshot_bytes = 0;
    Instant next_snapshot;
    Instant proven_until;
    Instant drilled_at;
    std::string drill_trouble;
    std::string differing_snapshot;  // the last one whose changes did not give the member's hash
    Revision differed_at;
    std::uint64_t waiting_bytes = 0;  // in the spool, while the store does not take them
    std::uint64_t stored_bytes = 0;   // by this run
    Revision written_revision;        // to the store or the spool; 0: no chain is followed
};

class RunReporter {
  public:
    struct Options {
        std::function<void(const std::string& line)> print;  // for the routine
        Warn warn;                                           // any thread may call it
        std::string file;                                    // empty: none is written
        std::string check_command;  // tests the store, with the credentials of the backup
        bool encrypted = false;
    };
    RunReporter(Options options, metrics::BackupMetrics& metrics);

    // Why the program cannot start. An empty cause only replaces the file of an earlier run.
    void refuse(const std::string& cause) const;

    // Keeps the cause for the next call of publish(). Returns BackupOutcome::failed.
    BackupOutcome failed(BackupTask task, const Failure& cause);
    void print(const std::string& line) const { options_.print(line); }
    void warn(const std::string& line) const { options_.warn(line); }
    void warn_once(const Failure& failure);
    void note_unpruned_store() { is_unpruned_ = true; }  // the default retention does not apply

    void publish(const BackupRun& run, std::span<const RuleId> rules);
    Instant stored_until() const { return stored_until_; }  // as it was published last

    RunProgress progress;

  private:
    struct Advice {
        std::string cause;
        std::string next_step = {};
    };
    Advice advice_for(BackupTrouble trouble);
    std::string warning_of(const BackupRun& run);
    void log_rules(const BackupRun& run, std::span<const RuleId> rules);

    const Options options_;
    metrics::BackupMetrics& metrics_;
    std::map<BackupTask, std::string> causes_;  // of the last failure of each kind of task
    std::set<std::string> warned_of_;
    std::set<RuleId> repeated_;  // rules of the routine that were logged since other news
    std::string failure_;        // that was logged last; empty: it has ended
    std::string warning_;
    bool is_unpruned_ = false;
    Instant stored_until_;
    std::uint64_t counted_bytes_ = 0;
};

}  // namespace quorate::backup
