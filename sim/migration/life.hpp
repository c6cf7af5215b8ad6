// One simulated migration from kine: the rules of the core, modelled stores, and an operator that
// runs `apply` and `abort` while faults happen. Then the faults end, and one more command must
// succeed. It checks that
//   - when a migration is done, the target has every acknowledged write and no deleted key;
//   - the source refuses writes exactly in the phases that say so, also after a kill;
//   - a command that ends by itself leaves the source open, unless it is done or cannot reach one
//   of
//     the two stores;
//   - once clients may have been sent to the target, the two stores never take writes at the same
//     moment, wherever the command is killed; and a command that parks leaves its copy closed;
//   - the source is not closed while no command waits to switch the clients, and is not reopened
//     unasked after they have switched;
//   - data that clients wrote to the target before or after a migration is never replaced;
//   - every command ends, and its journal replays.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/model/rules.hpp"

namespace quorate::sim {

// A task that omits a part of its duty. Tests use these to show that the checks notice it.
enum class TaskFlaw : std::uint8_t {
    none,
    ignores_open_transactions,
    ignores_compaction,
    trusts_the_fence,
    skips_comparison,
    takes_any_target,
    leaves_the_copy_open,
};

struct MigrationLife {
    std::string broken;  // the first promise that broke; empty: none
    std::set<RuleId> rules;
    std::string story;  // a line for each command, fault and decision
};

MigrationLife live_migration(std::uint64_t seed, TaskFlaw flaw = TaskFlaw::none);

}  // namespace quorate::sim
