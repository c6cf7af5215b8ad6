// Simulated migrations keep their promises, and the checks notice when a task does not.
#include <gtest/gtest.h>

#include "core/base/names.hpp"
#include "core/explain.hpp"
#include "core/lifecycles/migration.hpp"
#include "sim/migration/life.hpp"

namespace quorate::sim {
namespace {

constexpr std::uint64_t migrations = 10'000;

TEST(SimulatedMigrations, KeepTheirPromisesAndReachEveryRule) {
    std::set<RuleId> reached;
    for (std::uint64_t seed = 1; seed <= migrations; ++seed) {
        MigrationLife life = live_migration(seed);
        ASSERT_EQ(life.broken, "") << "seed " << seed << "\n" << life.story;
        reached.merge(life.rules);
    }
    for (const RuleText& row : migration_rules())
        EXPECT_TRUE(!row.id || reached.contains(*row.id)) << rule_name(*row.id);
}

TEST(SimulatedMigrations, ShowEachFlawOfATask) {
    for (std::uint8_t number = 1; number < enumerators_of<TaskFlaw>(); ++number) {
        const auto flaw = static_cast<TaskFlaw>(number);
        std::uint64_t seed = 1;
        while (seed < migrations && live_migration(seed, flaw).broken.empty())
            ++seed;
        EXPECT_LT(seed, migrations) << name_of_enumerator(flaw);
    }
}

}  // namespace
}  // namespace quorate::sim
