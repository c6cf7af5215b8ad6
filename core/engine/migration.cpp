#include "core/engine/migration.hpp"

#include "core/lifecycles/migration.hpp"

namespace quorate {

MigrationPhase run_migration(MigrationPhase phase, bool aborts, MigrationPorts& ports,
                             TaskEnded first) {
    Migration now{phase, aborts};
    for (TaskEnded ended = first;;) {
        const MigrationStep step = step_migration(now, ended);
        const Saved saved = step.next.phase == now.phase ? Saved::yes : ports.save(step.next.phase);
        // A full disk must not leave the source closed, so decide again as for a signal.
        if (saved == Saved::no && !ended.stop_requested) {
            ended.stop_requested = true;
            continue;
        }
        if (saved != Saved::yes) return now.phase;
        now = step.next;
        ports.journal({ended, step.rules});
        if (!now.task) return now.phase;
        ended = ports.run(*now.task);
    }
}

bool migration_replays(MigrationPhase phase, bool aborts,
                       std::span<const MigrationRecord> journal) {
    Migration now{phase, aborts};
    for (const MigrationRecord& record : journal) {
        const MigrationStep step = step_migration(now, record.ended);
        if (step.rules != record.rules) return false;
        now = step.next;
    }
    return true;
}

}  // namespace quorate
