// Simulated backups keep their promises, and the checks notice when a task does not.
#include <gtest/gtest.h>

#include <cstdlib>

#include "core/base/names.hpp"
#include "core/explain.hpp"
#include "core/lifecycles/backup_run.hpp"
#include "sim/backup/life.hpp"

namespace quorate::sim {
namespace {

const std::uint64_t backup_lives = std::getenv("QUORATE_LONG") != nullptr ? 5'000 : 1'000;

TEST(SimulatedBackups, KeepTheirPromisesAndReachEveryRule) {
    std::set<RuleId> reached;
    for (std::uint64_t seed = 1; seed <= backup_lives; ++seed) {
        BackupLife life = live_backup(seed);
        ASSERT_EQ(life.broken, "") << "seed " << seed << "\n" << life.story;
        reached.merge(life.rules);
    }
    for (const RuleText& row : backup_run_rules())
        EXPECT_TRUE(reached.contains(*row.id)) << rule_name(*row.id);
}

TEST(SimulatedBackups, ShowEachFlawOfATask) {
    for (std::uint8_t number = 1; number < enumerators_of<BackupFlaw>(); ++number) {
        const auto flaw = static_cast<BackupFlaw>(number);
        std::uint64_t seed = 1;
        while (seed < backup_lives && live_backup(seed, flaw).broken.empty())
            ++seed;
        EXPECT_LT(seed, backup_lives) << name_of_enumerator(flaw);
    }
}

}  // namespace
}  // namespace quorate::sim
