// Whether a cluster's backup does its job, judged from what its program reports. The verdict is for
// people: `quorate status`, an Event and a metric show it, and no member is ever stopped for it.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/instant.hpp"

namespace quorate {

// A change of the leader or one lost request makes the backup fail for less than this.
inline constexpr Span backup_failure_grace = seconds(10);
// After a start, the program has this long to catch up with what was missed while none ran.
inline constexpr Span backup_start_grace = minutes(1);
// How late a backup may be. Both leave time to upload a snapshot of several GiB.
inline constexpr Span continuous_backup_lag_max = minutes(5);
inline constexpr Span scheduled_backup_lag_max = minutes(30);

struct BackupFacts {
    bool continuous = true;                // false: it takes only scheduled snapshots
    Span running_for = {};                 // since this agent began to run it
    std::optional<Span> failing_for = {};  // nullopt: its last attempt succeeded
    bool drill_failed = false;
    // These three are wall times; zero is "not reported".
    Instant now = {};
    Instant stored_until = {};  // the store has every change before this
    Instant next_snapshot = {};
};

enum class BackupHealth : std::uint8_t { starting, current, failing, behind, drill_failed };

// A backup that reports nothing is `starting` and then `behind`, never `current`.
BackupHealth backup_health(const BackupFacts& facts);

constexpr bool needs_attention(BackupHealth health) {
    return health != BackupHealth::starting && health != BackupHealth::current;
}

}  // namespace quorate
