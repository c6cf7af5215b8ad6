#include "core/rules/backup/health.hpp"

namespace quorate {

BackupHealth backup_health(const BackupFacts& facts) {
    if (facts.failing_for && *facts.failing_for >= backup_failure_grace)
        return BackupHealth::failing;
    const Span lag_max = facts.continuous ? continuous_backup_lag_max : scheduled_backup_lag_max;
    const Instant due = facts.continuous ? facts.stored_until : facts.next_snapshot;
    if (facts.stored_until == Instant{} || due == Instant{})
        return facts.running_for > lag_max ? BackupHealth::behind : BackupHealth::starting;
    if (facts.now > due + lag_max)
        return facts.running_for > backup_start_grace ? BackupHealth::behind
                                                      : BackupHealth::starting;
    return facts.drill_failed ? BackupHealth::drill_failed : BackupHealth::current;
}

}  // namespace quorate
