// The simulator's Job: how seeds are shared, and what is made of the pods' logs.
#include "tools/simulator/job.hpp"

#include <gmock/gmock.h>

#include <sstream>

namespace quorate::cli {
namespace {

Gathered gathered_from(const std::string& logs) {
    std::istringstream in(logs);
    return gather(in);
}

TEST(SimulatorJob, EachSeedIsInOnePart) {
    for (const SeedRange all : {SeedRange{5, 11}, {1, 20000}, {0, UINT64_MAX}})
        for (unsigned count = 1; count <= 7; ++count) {
            std::uint64_t next = all.first;
            for (unsigned index = 0; index < count; ++index) {
                const SeedRange own = seeds_of({index, count}, all);
                ASSERT_EQ(own.first, next);
                ASSERT_GE(own.last, own.first);
                next = own.last + 1;
            }
            EXPECT_EQ(next - 1, all.last);
        }
}

TEST(SimulatorJob, GathersTheFailuresOfAllPodsWithTheGravestExitCode) {
    const Gathered all = gathered_from(
        "12 seeds\n" + line_of({{1, 3}, "j", 5, 10, {"b"}, {{"b.scn", "x\ny"}}}) + "[pod/2] " +
        line_of({{2, 3}, "j", 6}) + line_of({{0, 3}, "j", 7, 11, {"a"}}));
    EXPECT_EQ(all.sum.lives, 18U);
    EXPECT_EQ(all.sum.exit_code, 10);
    EXPECT_THAT(all.sum.failures, testing::ElementsAre("a", "b"));
    EXPECT_EQ(all.sum.scenarios.at("b.scn"), "x\ny");
    EXPECT_TRUE(all.missing.empty() && all.trouble.empty());
}

TEST(SimulatorJob, GathersGapsAndExcuses) {
    sim::ExcuseCounts uses{};
    uses.front() = 3;
    const Gathered all =
        gathered_from(line_of({{0, 2}, "j", 1, 0, {}, {}, {"a"}, sim::tally_of(uses)}) +
                      line_of({{1, 2}, "j", 1, 0, {}, {}, {}, sim::tally_of(uses)}));
    EXPECT_THAT(all.sum.gaps, testing::ElementsAre("a"));
    EXPECT_EQ(all.sum.excuses.excused, 2U);
    EXPECT_EQ(all.sum.excuses.uses.front(), 6U);
}

TEST(SimulatorJob, APodThatRanTwiceDoesNotStandForOneThatIsMissing) {
    const Gathered all = gathered_from(line_of({{0, 2}, "j", 5}) + line_of({{0, 2}, "j", 5}));
    EXPECT_EQ(all.sum.lives, 5U);
    EXPECT_THAT(all.missing, testing::ElementsAre(1));
}

TEST(SimulatorJob, AReportThatWasCutOrLeavesItsFolderIsMissing) {
    const Gathered all = gathered_from(line_of({{0, 3}, "j"}) +
                                       line_of({{1, 3}, "j", 1, 10, {}, {{"../x.scn", ""}}}) +
                                       line_of({{2, 3}, "j"}).substr(0, 40));
    EXPECT_THAT(all.missing, testing::ElementsAre(1, 2));
}

TEST(SimulatorJob, LogsOfTwoJobsOrOfNoneAreNoResult) {
    EXPECT_NE(gathered_from(line_of({{0, 2}, "j"}) + line_of({{1, 2}, "other"})).trouble, "");
    EXPECT_NE(gathered_from("").trouble, "");
}

}  // namespace
}  // namespace quorate::cli
