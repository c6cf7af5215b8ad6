// Runs the backup program, on a real cluster and store or in the simulator: decide, report, act.
#pragma once

#include <span>

#include "core/model/backup_run.hpp"
#include "core/model/rules.hpp"

namespace quorate {

class BackupPorts {
  public:
    virtual ~BackupPorts() = default;
    virtual BackupEvent observe() = 0;  // the first event
    // Is called after each step, before its task runs.
    virtual void decided(const BackupRun& run, std::span<const RuleId> rules) = 0;
    // Returns within seconds for a task of the store or a drill, whose result may come later.
    virtual BackupEvent run(BackupTask task) = 0;
};

// Returns when the run has stopped, which it does only on request.
void run_backup(const BackupRunSettings& settings, BackupPorts& ports);

}  // namespace quorate
