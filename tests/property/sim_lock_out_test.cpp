// Simulated lock-outs keep their promises. tests/mutants shows that the checks notice mistakes.
#include <gtest/gtest.h>

#include "sim/lock_out/life.hpp"

namespace quorate::sim {
namespace {

TEST(SimulatedLockOuts, KeepTheirPromisesAlsoInTheRareCases) {
    int refused = 0;
    int missed = 0;
    int with_thiefs_vote = 0;
    for (std::uint64_t seed = 1; seed <= 500; ++seed) {
        const LockOutLife life = live_lock_out(seed);
        ASSERT_EQ(life.broken, "") << "seed " << seed << "\n" << life.story;
        EXPECT_GT(life.attacks, 0U) << "seed " << seed;
        refused += life.refusals > 0 ? 1 : 0;
        missed += life.was_missed ? 1 : 0;
        with_thiefs_vote += life.needed_thiefs_vote ? 1 : 0;
    }
    EXPECT_GT(refused, 0);
    EXPECT_GT(missed, 0);
    EXPECT_GT(with_thiefs_vote, 0);
}

}  // namespace
}  // namespace quorate::sim
