// One run of a migration, on real stores or in the simulator: decide, save, act.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/model/migration.hpp"
#include "core/model/rules.hpp"

namespace quorate {

// One entry of a migration's journal: how a task ended, and what was decided then.
struct MigrationRecord {
    TaskEnded ended;
    std::vector<RuleId> rules;
};

enum class Saved : std::uint8_t { yes, no, unknown };

class MigrationPorts {
  public:
    virtual ~MigrationPorts() = default;
    // The next run starts in this phase when it returns `yes`, and in the former after `no`.
    virtual Saved save(MigrationPhase phase) = 0;
    virtual void journal(const MigrationRecord& record) = 0;
    virtual TaskEnded run(MigrationTask task) = 0;
};

// Returns when no task is left, with the last phase that is known to be saved. With
// `first.stop_requested` it only takes the steps that leave clients with a store.
MigrationPhase run_migration(MigrationPhase phase, bool aborts, MigrationPorts& ports,
                             TaskEnded first = {});

// Whether the rules decide again as in the journal of one run.
bool migration_replays(MigrationPhase phase, bool aborts, std::span<const MigrationRecord> journal);

}  // namespace quorate
