// The plan for voters with these sync times in milliseconds, of which the first leads.
#include "core/rules/slow_disks.hpp"

#include <gtest/gtest.h>

namespace quorate::test::slow_disks {

DiskSpeeds speeds_of(std::initializer_list<int> times, Span election_timeout = seconds(1)) {
    DiskSpeeds speeds{{}, true, election_timeout, seconds(5)};
    for (const int time : times)
        speeds.voters.push_back(
            {MemberId{speeds.voters.size() + 1}, speeds.voters.empty(), milliseconds(time)});
    return speeds;
}

const SlowDiskPlan keep = KeepTimings{};

TEST(SlowDisks, AMuchFasterVoterTakesOverFromASlowLeader) {
    EXPECT_EQ(plan_for_slow_disks(speeds_of({200, 50, 2})), SlowDiskPlan(LeadershipTransfer{{3}}));
    EXPECT_EQ(plan_for_slow_disks(speeds_of({20, 1, 1})), keep);
    EXPECT_EQ(plan_for_slow_disks(speeds_of({80, 21, 21})), keep);
    EXPECT_EQ(plan_for_slow_disks(speeds_of({2, 200, 200})), keep);
}

TEST(SlowDisks, TheElectionTimeoutGrowsStepByStepUpToItsLimit) {
    const auto raised = [](Span to) { return SlowDiskPlan(RaiseElectionTimeout{to}); };
    EXPECT_EQ(plan_for_slow_disks(speeds_of({900, 900, 900})), raised(milliseconds(2'500)));
    EXPECT_EQ(plan_for_slow_disks(speeds_of({200, 200, 200}, milliseconds(2'500))), keep);
    DiskSpeeds speeds = speeds_of({900, 900, 900}, milliseconds(2'500));
    EXPECT_EQ(plan_for_slow_disks(speeds), raised(seconds(5)));
    speeds.election_timeout_max = seconds(4);
    EXPECT_EQ(plan_for_slow_disks(speeds), keep);
}

TEST(SlowDisks, NoMemberRestartsUnlessTheOthersServeMeanwhile) {
    EXPECT_EQ(plan_for_slow_disks(speeds_of({200, 200})), keep);
    DiskSpeeds degraded = speeds_of({200, 200, 200});
    degraded.is_steady = false;
    EXPECT_EQ(plan_for_slow_disks(degraded), keep);
}

TEST(SlowDisks, ADiskThatIsNotMeasuredYetMayBeFast) {
    DiskSpeeds speeds = speeds_of({200, 200, 200});
    speeds.voters.back().sync_time.reset();
    EXPECT_EQ(plan_for_slow_disks(speeds), keep);
}

}  // namespace quorate::test::slow_disks
