#include "core/engine/backup_run.hpp"

#include "core/lifecycles/backup_run.hpp"

namespace quorate {

void run_backup(const BackupRunSettings& settings, BackupPorts& ports) {
    BackupRun run{.settings = settings};
    for (BackupEvent event = ports.observe();; event = ports.run(*run.task)) {
        const BackupStep step = step_backup_run(run, event);
        run = step.next;
        ports.decided(run, step.rules);
        if (!run.task) return;
    }
}

}  // namespace quorate
