// What the backup does while it runs: when it reads, sends, waits, tries again, takes a snapshot,
// verifies, drills, prunes and starts over. The program that Q01 starts runs these rules, so that a
// store that hangs never holds up an agent. A chain is a snapshot with the changes that follow it.
// Each failure in a row doubles the pause before the next attempt.
#pragma once

#include <span>
#include <vector>

#include "core/lifecycles/turn.hpp"
#include "core/model/backup_run.hpp"

namespace quorate {

struct BackupStep {
    BackupRun next;
    std::vector<RuleId> rules;  // that answered, in order
};

// Takes in the event, and applies rules until one gives the next task or the run has stopped.
BackupStep step_backup_run(BackupRun run, const BackupEvent& event);

// The gravest trouble, with the failures behind it and the time of the next attempt.
BackupDelay backup_delay(const BackupRun& run);

std::span<const RuleText> backup_run_rules();

}  // namespace quorate
