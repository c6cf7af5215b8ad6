// One simulated life of a continuous backup: the rules of the core, a modelled cluster, spool and
// store, and a program that is stopped, killed and started again. For up to an hour the store is
// slow, full, away or refuses, loses objects, and the cluster compacts, delivers changes late,
// changes its users and is restored. Then the faults end. It checks that
//   - the store has all keys and users up to the time that the backup reports;
//   - changes that were stored after a change of users carry a note of it;
//   - no fault of the store alone keeps the backup from reading;
//   - failed snapshots, and those that no schedule asks for, are rare;
//   - a store that has taken no change for two minutes is reported;
//   - nothing is pruned while a drill runs, and only one task uses the store at a time;
//   - after the faults the backup is complete, verified, drilled, pruned and free of trouble, and a
//     stop leaves every change in the store.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/model/rules.hpp"

namespace quorate::sim {

// A task that omits a part of its duty. Tests use these to show that the checks notice it.
enum class BackupFlaw : std::uint8_t {
    none,
    ignores_users,
    omits_note_of_users,
    ignores_compaction,
    ignores_restore,
    hides_failed_send,
    trusts_the_store,
    trusts_every_read,
    waits_for_the_store,
};

struct BackupLife {
    std::string broken;  // the first promise that broke; empty: none
    std::set<RuleId> rules;
    std::string story;  // a line for each start, fault and decision that differs from the last ones
};

BackupLife live_backup(std::uint64_t seed, BackupFlaw flaw = BackupFlaw::none);

}  // namespace quorate::sim
