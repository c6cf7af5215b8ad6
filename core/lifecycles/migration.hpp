// The move of another store (the source) into an empty cluster (the target) while the source
// serves. `quorate migrate` runs these rules, not an agent. Only the phase survives a kill, so the
// next command makes the source take writes again and starts with a new copy.
#pragma once

#include <span>
#include <vector>

#include "core/lifecycles/turn.hpp"
#include "core/model/migration.hpp"

namespace quorate {

struct MigrationStep {
    Migration next;
    std::vector<RuleId> rules;  // that answered, in order
};

// Takes in how the task of `migration` ended, and applies rules until one gives the next task. A
// command starts without a task, so its first `ended` says only whether it must stop.
MigrationStep step_migration(Migration migration, const TaskEnded& ended);

std::span<const RuleText> migration_rules();

}  // namespace quorate
