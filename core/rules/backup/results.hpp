// How the results of its tasks change what a run of the backup knows, and how long it pauses.
#pragma once

#include "core/model/backup_run.hpp"

namespace quorate {

void fold_backup_event(BackupRun& run, const BackupEvent& event);

// Notes that this task is the next one.
void begin_backup_task(BackupRun& run, BackupTask task);

// When a snapshot that no schedule asks for may begin. After many within a short time, each waits
// twice as long as the one before.
Instant unplanned_snapshot_at(const BackupRun& run);

// So many of those were needed in the last minutes that they have to wait.
bool keeps_starting_over(const BackupRun& run);

// The member has not confirmed for half a minute that the chain is complete.
bool stays_unconfirmed(const BackupRun& run);

}  // namespace quorate
