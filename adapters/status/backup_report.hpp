// What people see of the backup: one agent's part of `quorate status`, and its metrics.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "core/findings.hpp"
#include "core/rules/backup/health.hpp"
#include "core/rules/backup/read_back.hpp"

namespace quorate::agent {

// What the backup program has written to its report file. Times are wall times; zero is "never".
struct BackupProgress {
    std::string json = {};      // the whole report, which `status` passes on; empty: there is none
    std::string snapshot = {};  // that the changes follow
    Instant stored_until = {};
    Instant proven_until = {};
    Instant drilled_at = {};
    Instant snapshot_at = {};
    Instant next_snapshot = {};
    std::uint64_t snapshot_bytes = 0;
    std::uint64_t stored_bytes = 0;
    std::string trouble = {};  // why the last attempt failed; empty: it did not
    std::string next_step = {};
    std::string drill_trouble = {};
    std::string catches_up_with = {};  // what delays it, while no attempt has failed
    std::string warning = {};
    Bytes waiting = {};              // changes that are not in the store yet
    Revision written_revision = {};  // the changes up to it are in the store or in the spool
};

// Text that is not a report gives one without progress.
BackupProgress parse_backup_progress(const std::string& text);
// The report with this trouble in place of its own.
BackupProgress with_trouble(const BackupProgress& progress, const std::string& trouble,
                            const std::string& next_step = {});

// One replica's copy of the local backup (core/rules/backup/local_backup.hpp).
struct LocalCopy {
    Ordinal replica;
    bool is_on = false;
    bool writes = false;     // this replica runs the backup program
    std::string store = {};  // as a command on that replica names it
    Instant since = {};      // wall times of its oldest and its newest state; zero: it is empty
    Instant until = {};
    Bytes size = {};
    Bytes share = {};
    std::string trouble = {};  // empty: there is none
    bool lacks_room = false;
    bool has_failed = false;  // the trouble lasts
};

bool is_current(const LocalCopy& copy, const std::vector<LocalCopy>& all);
// The one to restore from. nullopt: all are empty.
std::optional<LocalCopy> best_of(const std::vector<LocalCopy>& copies);

// Changes that a replica has read while it ran the backup, and that the store still lacks.
struct LeftQueue {
    Ordinal replica = {};  // only in the report of a cluster
    Bytes size = {};
};

// Of the remote backup, except for `local`.
struct BackupReport {
    bool known = false;      // the settings have been read
    std::string store = {};  // empty: the backup is off
    bool continuous = true;
    bool encrypted = false;
    std::string signing_key = {};  // the public key; empty: there is none
    bool running = false;          // by this agent; otherwise the fields below are empty
    BackupProgress progress = {};
    BackupHealth health = BackupHealth::starting;
    std::optional<Span> age = {};  // of the newest state in the store
    std::optional<Finding> problem = {};
    WrittenSnapshot written = {};
    std::string advice = {};  // BackupSpec::advice, from every agent, also while the backup is off
    std::vector<LocalCopy> local = {};   // an agent reports its own, and a cluster has those of all
    std::vector<LeftQueue> queues = {};  // likewise
    std::vector<BackupReport> second = {};  // the report of the second store; empty: there is none
};

inline bool is_off(const BackupReport& report) { return report.known && report.store.empty(); }

// Adds an agent's report of the second store to that of the first, unless that backup is off.
void add_second(BackupReport& first, BackupReport second);
// Of both stores.
std::vector<Finding> problems_of(const BackupReport& report);

// Without `problem` and `written`, and back. docs/reference/status.md lists the fields.
nlohmann::json backup_json(const BackupReport& report);
BackupReport backup_in(const nlohmann::json& json);

// The metrics of a backup that this agent runs, in Prometheus' format; otherwise empty.
std::string backup_metrics(const BackupReport& report);

}  // namespace quorate::agent
