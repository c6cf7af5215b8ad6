// The plan for voters with these sync times in milliseconds, of which the first leads.
#include "core/rules/slow_disks.hpp"

#include <gtest/gtest.h>

#include "core/lifecycles/tuning.hpp"
#include "tests/unit/core/world.hpp"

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

// The leader's disk takes 200 ms.
State beside_disks_of(Span others) {
    State state = test::state();
    state.facts.syncs = SyncsTimed{milliseconds(200), seconds(1), seconds(5)};
    for (auto& [ordinal, peer] : state.facts.peers)
        peer.report.sync_time = others;
    return state;
}

TEST(Tuning, TheLeaderHandsOverAtMostOnceAMinute) {
    State state = beside_disks_of(milliseconds(2));
    EXPECT_EQ("I01 HandOver", decided(turn_tuning(state)));
    state.tuning = turn_tuning(state)->next;
    state.now = state.now + seconds(59);
    EXPECT_EQ("none", decided(turn_tuning(state)));
}

State with_failed_storage(std::uint32_t self = 0) {
    State state = test::state(self);
    state.facts.storage_fails_since = state.now;
    return state;
}

TEST(Tuning, ALeaderHandsOverOnceForEachFailureOfItsStorage) {
    State state = with_failed_storage();
    ASSERT_EQ("I05 HandOver", decided(turn_tuning(state)));
    state.tuning = turn_tuning(state)->next;
    state.now = state.now + seconds(1);
    EXPECT_EQ("none", decided(turn_tuning(state)));
    state.facts.storage_fails_since = state.now;
    EXPECT_EQ("I05 HandOver", decided(turn_tuning(state)));
}

TEST(Tuning, AFailedStorageMovesNoLeadershipOfAnotherMemberOrToASilentOne) {
    EXPECT_EQ("none", decided(turn_tuning(with_failed_storage(1))));
    State alone = with_failed_storage();
    silent(alone, 1, seconds(1));
    silent(alone, 2, seconds(1));
    EXPECT_EQ("none", decided(turn_tuning(alone)));
}

TEST(Tuning, NothingChangesWhileAMemberIsSilent) {
    State state = beside_disks_of(milliseconds(200));
    silent(state, 2, seconds(1));
    EXPECT_EQ("none", decided(turn_tuning(state)));
}

TEST(Tuning, ARolloutNeedsItsGenerationAndIsNotRepeatedAfterItsCancellation) {
    State state = beside_disks_of(milliseconds(200));
    const auto first = turn_tuning(state);
    ASSERT_EQ("I02 PrepareGeneration", decided(first));
    state.tuning = first->next;
    EXPECT_EQ("I04", decided(turn_tuning(state)));
    state.facts.prepared_generation = command_of<PrepareGeneration>(first);
    ASSERT_EQ("I03 WriteRecord", decided(turn_tuning(state)));
    state.facts.record = command_of<WriteRecord>(turn_tuning(state)).record;
    state.facts.record->operation->stage = OperationStage::cancelled;
    state.tuning = {};
    EXPECT_EQ("none", decided(turn_tuning(state)));
}

}  // namespace quorate::test::slow_disks
