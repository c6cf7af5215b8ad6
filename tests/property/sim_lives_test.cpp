// Lives as seeds draw them. Each runs once for all checks that need many lives: every life keeps
// the invariants and settles, every oracle had something to check, and everything that can happen
// does happen in some life.
#include <gtest/gtest.h>

#include <iostream>
#include <utility>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <string>
#include <vector>

#include "sim/run/run.hpp"
#include "tests/support/covering_lives.hpp"
#include "tests/support/life_counts.hpp"

namespace quorate::sim {
namespace {

// The combined results of many lives.
struct Lives {
    OracleCounts counts;
    Coverage coverage;
    std::array<Episodes::Count, faults_count> injected{};
    std::uint64_t parked = 0;

    void live(std::uint64_t seed) {
        RunOptions options;
        options.seed = seed;
        const RunVerdict verdict = run_seed(options);
        EXPECT_TRUE(verdict.good()) << "seed " << seed << ": " << verdict.what;
        parked += verdict.ending == Ending::parked ? 1 : 0;
        add(counts, verdict.counts);
        coverage.merge(verdict.coverage);
        for (std::size_t i = 0; i < faults_count; ++i) {
            injected[i].took += verdict.injected[i].took;
            injected[i].felt += verdict.injected[i].felt;
        }
    }
};

std::uint64_t number_of_lives() { return test::life_count(300, 20'000); }

// Other seeds in each run, which no earlier run has seen. A failure names its seed. Only a long run
// takes them: the verdict of a short one must depend on the code alone.
TEST(LongLives, OfFreshSeedsKeepTheInvariantsAndSettle) {
    const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    const auto first = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(since_1970).count());
    const std::uint64_t number = test::life_count(2'000, 2'000);
    std::cout << "quorate sim swarm --seeds " << first << ".." << first + number - 1 << std::endl;
    Lives lived;
    for (std::uint64_t seed = first; seed < first + number; ++seed)
        lived.live(seed);
}

const Lives& lives() {
    static const Lives all = [] {
        Lives lived;
        for (std::uint64_t seed = 1; seed <= number_of_lives(); ++seed)
            lived.live(seed);
        return lived;
    }();
    return all;
}

TEST(Lives, EachKeepsTheInvariantsAndSettles) {
    const std::uint64_t number = number_of_lives();
    const OracleCounts& counts = lives().counts;
    // Every check had something to check.
    EXPECT_GT(counts.voters_out, number / 2);
    EXPECT_GT(counts.able, number);
    EXPECT_GT(counts.leaders, number);
    EXPECT_GT(counts.restarts, number);
    EXPECT_GT(counts.promotions, number / 2);
    EXPECT_GT(counts.released, number * 50);
    EXPECT_GT(counts.replayed, number * 100);
    EXPECT_LT(lives().parked, number / 3) << "most lives end as desired";
}

TEST(Lives, WithIdleClientsKeepTheInvariantsAndSettle) {
    std::uint64_t without_writes = 0;
    RunOptions options;
    options.idles = true;
    for (options.seed = 1; options.seed <= number_of_lives() / 10; ++options.seed) {
        const RunVerdict verdict = run_seed(options);
        EXPECT_TRUE(verdict.good()) << "--idle --seed " << options.seed << ": " << verdict.what;
        without_writes += verdict.acknowledged == 0 ? 1 : 0;
    }
    EXPECT_GT(without_writes, number_of_lives() / 100);
}

TEST(Lives, InPodsThatHave15SecondsToEndKeepTheInvariantsAndSettle) {
    RunOptions options;
    options.is_in_vcluster = true;
    for (options.seed = 1; options.seed <= number_of_lives() / 10; ++options.seed) {
        const RunVerdict verdict = run_seed(options);
        EXPECT_TRUE(verdict.good()) << "--vcluster --seed " << options.seed << ": " << verdict.what;
    }
}

// Names of the waived cells of the coverage report. Each line has its reason after a tab.
std::vector<std::string> waived() {
    std::vector<std::string> names;
    for (const std::string& line : test::covering_lives(test::variable("QUORATE_WAIVERS")))
        names.push_back(line.substr(0, line.find('\t')));
    return names;
}

// A fault of the host that changes nothing in any life proves nothing.
void add_faults_never_met(const Lives& lived, std::vector<std::string>& missing) {
    for (auto i = static_cast<std::size_t>(Fault::drop_watch);
         i <= static_cast<std::size_t>(Fault::slow_names); ++i) {
        const FaultKind& kind = kind_of(static_cast<Fault>(i));
        const bool by_itself = kind.fault == Fault::strip_claim ||
                               kind.fault == Fault::stuck_claim ||
                               kind.fault == Fault::multi_attach ||
                               kind.fault == Fault::zone_loss || kind.fault == Fault::orphan_set;
        if (lived.injected[i].took == 0) missing.push_back(std::string(kind.verb) + " never began");
        if (!by_itself && lived.injected[i].felt == 0)
            missing.push_back(std::string(kind.verb) + " was met by no replica");
    }
}

std::vector<std::string> missing_in(const Lives& lived, const std::vector<std::string>& waivers) {
    std::vector<std::string> missing = report_of(lived.coverage, waivers).never;
    add_faults_never_met(lived, missing);
    return missing;
}

TEST(Lives, MeetEveryRuleEveryRareTruthAndEveryFaultOfTheHost) {
    if (test::is_sanitized()) GTEST_SKIP() << "too few lives to meet what is rare";
    const std::vector<std::string> waivers = waived();
    ASSERT_FALSE(waivers.empty()) << "QUORATE_WAIVERS names no file of waivers";
    EXPECT_GT(missing_in({}, waivers).size(), 100U) << "nothing was lived yet";
    Lives lived = lives();
    // What does not happen in twelve thousand lives needs another fault or a waiver.
    std::vector<std::string> seeds;
    for (std::uint64_t seed = number_of_lives() + 1; seed <= 12'000; ++seed)
        seeds.push_back(std::to_string(seed));
    std::vector<std::string> missing = missing_in(lived, waivers);
    test::search_lives(test::variable("QUORATE_COVERING_SEEDS"), seeds, missing.size(),
                       [&](const std::string& seed) {
                           lived.live(std::stoull(seed));
                           const auto left = missing_in(lived, waivers);
                           // A search can take minutes, so it shows what it still looks for.
                           if (left != std::exchange(missing, left))
                               std::cout << "after seed " << seed << ": "
                                         << testing::PrintToString(left) << std::endl;
                           return left.size();
                       });
    EXPECT_EQ(std::vector<std::string>{}, missing_in(lived, waivers));
}

}  // namespace
}  // namespace quorate::sim
