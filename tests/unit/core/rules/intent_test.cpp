// Questions that several lifecycles ask: is etcd wanted, is there work, when does the agent wake
// up.
#include "core/rules/intent.hpp"

#include <gtest/gtest.h>

#include "tests/unit/core/world.hpp"

namespace quorate::test::intent {

State stopping(std::uint32_t desired) {
    State state = test::state(2);
    state.facts.stop_requested = true;
    state.facts.desired->replicas = desired;
    return state;
}

TEST(Etcd, IsWantedOnAVolumeThatTheRecordConfirms) {
    State state = test::state();
    EXPECT_TRUE(wants_etcd(state));
    state.volume.nonce = Nonce{5};
    EXPECT_FALSE(wants_etcd(state));
}

TEST(Etcd, StopsWhenTheAgentStops) {
    EXPECT_FALSE(wants_etcd(stopping(3)));
    EXPECT_FALSE(wants_etcd(stopping(0))) << "a pause removes no replica";
}

// The vote of its member still counts.
TEST(Etcd, OfAReplicaThatIsToBeRemovedRunsUntilItIs) { EXPECT_TRUE(wants_etcd(stopping(2))); }

// SIGTERM came while the desired replicas could not be read.
State stopping_unread() {
    return observe(test::state(2), StopRequested{.desired_unread = true}).next;
}

TEST(Etcd, RunsUntilItIsKnownWhetherAStopIsARemoval) { EXPECT_TRUE(wants_etcd(stopping_unread())); }

TEST(Etcd, StopsWhenTheStopIsARestart) {
    const DesiredSeen three{{3, PodManagement::parallel}};
    EXPECT_FALSE(wants_etcd(observe(stopping_unread(), three).next));
}

TEST(Etcd, RunsOnWhenTheStopIsARemoval) {
    const DesiredSeen two{{2, PodManagement::parallel}};
    EXPECT_TRUE(wants_etcd(observe(stopping_unread(), two).next));
}

TEST(Etcd, StopsForAnOrderedRebuildOnlyWhileNoMemberServes) {
    State state = test::state();
    state.facts.record->rebuild = Rebuild{Ordinal{2}, {}, {}, "token"};
    EXPECT_TRUE(wants_etcd(state));
    none_serves(state, seconds(1));
    EXPECT_FALSE(wants_etcd(state));
}

// Otherwise its replica would try to start as that member for ever.
TEST(Work, IsAMemberOfTheRecordThatTheListDoesNotHave) {
    State state = test::state();
    EXPECT_FALSE(work_is_visible(state));
    unlisted(state, 2);
    EXPECT_TRUE(work_is_visible(state));
}

TEST(Wake, IsSoonEnoughToNoticeASleepWhileTheAgentHasAuthority) {
    const State state = test::state();
    EXPECT_EQ(now + state.facts.settings.policy.probe_period, wakes_at(state));
}

TEST(Wake, IsTheEarliestInstantThatAConditionWaitsFor) {
    State state = test::state();
    state.lease = LeaseState{};
    state.process.phase = ProcessPhase::backing_off;
    state.process.retry_at = now + seconds(3);
    EXPECT_EQ(now + seconds(3), wakes_at(state));
    state.process.retry_at = now + seconds(1);
    EXPECT_EQ(now + seconds(1), wakes_at(state));
    state.process.phase = ProcessPhase::stopped;
    EXPECT_NE(now + seconds(1), wakes_at(state)) << "no condition asks for it";
}

}  // namespace quorate::test::intent
