// Restores the newest snapshot of a continuous backup from time to time, with the changes after it,
// into an etcd of its own, as `quorate backup verify` does. That runs in a child process, so that
// new changes need not wait for it.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/schedule.hpp"
#include "adapters/backup/snapshot.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/process/child.hpp"
#include "core/model/backup_run.hpp"

namespace quorate::backup {

// Of the option --drill; empty: there are none.
Result<std::optional<Schedule>> drills_of(const std::string& text);

// When a drill of this cluster last passed, by whichever process; 0: never.
Result<Instant> last_drill_in(store::ObjectStore& store, const Lineage& cluster);

// The servers do not have the owner's private key. So for drills, a snapshot and its changes are
// also encrypted to a key of their own, which the backup forgets when it leaves that snapshot.
struct DrillKey {
    std::string recipient;
    std::string identity;  // the text of a file for age
};
// One that age accepts together with these public keys.
Result<DrillKey> make_drill_key(const std::vector<std::string>& recipients);

// Times are since the Unix epoch.
class Drill {
  public:
    // `schedule`: nullopt for none. `place`: of the store. `etcd`: empty for the one in PATH.
    Drill(std::optional<Schedule> schedule, std::string place, std::string etcd, Warn warn);
    ~Drill();  // ends one that runs

    bool is_scheduled() const;
    const std::string& snapshot() const { return snapshot_; }  // of the last one
    Instant succeeded_at() const { return succeeded_at_; }     // 0: never
    const std::string& summary() const { return summary_; }    // of the one that succeeded then
    const std::string& trouble() const { return trouble_; }    // of the last one; empty: none

    void succeeded_earlier(Instant at);
    // `workplace`: a directory with room for two copies of the database, or why there is none.
    // `key`: of an encrypted snapshot, or why it has none. It lies there while the drill runs.
    void begin(const Manifest& snapshot, const Result<std::filesystem::path>& workplace,
               const Result<DrillKey>& key);
    // Returns each end once: done, failed, or unrestorable. Warns unless it is done.
    std::optional<BackupOutcome> ended();

  private:
    const std::optional<Schedule> schedule_;
    const std::string place_;
    const std::string etcd_;
    const Warn warn_;
    Loop loop_;
    std::optional<ChildExit> exit_;
    std::unique_ptr<process::Child> child_;
    std::filesystem::path workplace_;
    std::optional<Scratch> key_file_;
    std::string snapshot_;
    bool is_encrypted_ = false;
    std::optional<Instant> next_;
    Instant succeeded_at_;
    std::string summary_;
    std::string trouble_;
};

}  // namespace quorate::backup
