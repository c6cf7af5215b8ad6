// Lives of servers: no host keeps the record, and the same promises hold.
#include <gtest/gtest.h>

#include "sim/run/run.hpp"
#include "tests/support/life_counts.hpp"

namespace quorate::sim {
namespace {

TEST(ServerLives, KeepTheInvariantsAndSettle) {
    const std::uint64_t lives = test::life_count(100, 10'000);
    std::uint64_t proposals = 0;
    std::uint64_t give_ups = 0;
    for (std::uint64_t seed = 1; seed <= lives; ++seed) {
        RunOptions options;
        options.seed = seed;
        options.place = PlaceKind::servers;
        const RunVerdict verdict = run_seed(options);
        EXPECT_TRUE(verdict.good()) << "--servers --seed " << seed << ": " << verdict.what;
        proposals += verdict.counts.proposals;
        give_ups += verdict.counts.give_ups;
    }
    EXPECT_GT(proposals, lives * 20);
    EXPECT_GT(give_ups, 0U);
}

TEST(AdoptingLives, KeepThePromisesInPodsAndOnServers) {
    const std::uint64_t lives = test::life_count(60, 1'500);
    for (std::uint64_t seed = 1; seed <= lives; ++seed) {
        RunOptions options;
        options.seed = seed;
        options.adopts = true;
        const RunVerdict in_pods = run_seed(options);
        EXPECT_TRUE(in_pods.good()) << "--adopting --seed " << seed << ": " << in_pods.what;
        options.place = PlaceKind::servers;
        const RunVerdict verdict = run_seed(options);
        EXPECT_TRUE(verdict.good())
            << "--adopting --servers --seed " << seed << ": " << verdict.what;
    }
}

}  // namespace
}  // namespace quorate::sim
