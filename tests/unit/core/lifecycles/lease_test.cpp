// When an agent asks for the lease over the membership, keeps it and releases it.
#include "core/lifecycles/lease.hpp"

#include <gtest/gtest.h>

#include "core/facts/fold.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::lease {

using enum LeasePhase;

// The agent of replica `self` has known of work for so long and has no lease. Replica 0 leads.
State with_work(std::uint32_t self, Span known = minutes(1)) {
    State state = test::state(self);
    state.lease = LeaseState{};
    state.lease.work_since = now - known;
    return state;
}

State with_authority(LeasePhase phase = holding) {
    State state = test::state();
    state.lease.phase = phase;
    return state;
}

TEST(Authority, TheAgentBesideTheLeaderAsksAtOnce) {
    EXPECT_EQ("A01 AcquireLease -> acquiring", moved(turn_lease(with_work(0, seconds(0)))));
}

TEST(Authority, AnotherAgentAsksAfterAHeadStart) {
    const Span head_start = Policy{}.authority_stagger * 2;
    EXPECT_EQ("none", moved(turn_lease(with_work(1, head_start + microseconds(-1)))));
    EXPECT_EQ("A01 AcquireLease -> acquiring", moved(turn_lease(with_work(1, head_start))));
}

// The adapter renews it, so no other agent would ever get it.
TEST(Authority, ALeaseThatIsGrantedTooLateIsReleased) {
    State state = test::state(1);
    state.lease = LeaseState{};
    const CommandEnded given_up{state.last_command, Done{}, LeaseGranted{Fence{3}}};
    fold(state, {EventSeq{state.seq.value + 1}, state.now, given_up});
    EXPECT_EQ("A07 ReleaseLease -> releasing", moved(turn_lease(state)));
    EXPECT_EQ(Fence{3}, command_of<ReleaseLease>(turn_lease(state)).fence);
}

TEST(Authority, AnAgentWhoseMemberDoesNotServeLeavesTheWorkToOthers) {
    State state = with_work(1);
    probe(state, 1, {});
    EXPECT_EQ("none", moved(turn_lease(state)));
}

TEST(Authority, AnAgentThatStopsLeavesTheWorkToOthers) {
    State state = with_work(1);
    state.facts.stop_requested = true;
    EXPECT_EQ("none", moved(turn_lease(state)));
}

TEST(Authority, AReplicaThatIsToBeRemovedLeavesTheWorkToThoseThatStay) {
    State state = with_work(2);
    state.facts.desired->replicas = 2;
    EXPECT_EQ("none", moved(turn_lease(state)));
}

// Otherwise the only voter would end with its pod before replica 0 is admitted.
TEST(Authority, AReplicaThatIsToBeRemovedDoesTheWorkWhileNoneThatStaysServes) {
    State state = with_work(2);
    state.facts.desired->replicas = 1;
    state.facts.stop_requested = true;
    probe(state, 0, {});
    EXPECT_EQ("A01 AcquireLease -> acquiring", moved(turn_lease(state)));
}

TEST(Authority, TheAnswerToARequestIsAwaited) {
    State state = with_authority(acquiring);
    awaited(state, AcquireLease{});
    EXPECT_EQ("none", moved(turn_lease(state)));
}

TEST(Authority, AGrantedLeaseGivesAuthority) {
    EXPECT_EQ("A02 -> holding", moved(turn_lease(with_authority(acquiring))));
}

TEST(Authority, ALeaseThatAnotherAgentHoldsIsAskedForAgainWhenItMayHaveEnded) {
    State state = with_work(0);
    state.lease.phase = acquiring;
    const auto refused = turn_lease(state);
    EXPECT_EQ("A03 -> without", moved(refused));
    state.lease = refused->next;
    EXPECT_EQ("none", moved(turn_lease(state)));
    state.now = now + state.facts.settings.policy.authority_ttl;
    EXPECT_EQ("A01 AcquireLease -> acquiring", moved(turn_lease(state)));
}

TEST(Authority, IsGivenBackWhenTheWorkIsDone) {
    EXPECT_EQ("A04 ReleaseLease -> releasing", moved(turn_lease(with_authority())));
}

TEST(Authority, IsKeptWhileAChangeOfMembershipIsUnderWay) {
    State state = with_authority();
    state.change.phase = ChangePhase::expelling;
    EXPECT_EQ("none", moved(turn_lease(state)));
}

TEST(Authority, IsKeptUntilTheRecordIsWritten) {
    State state = with_authority();
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_lease(state)));
}

TEST(Authority, EndsWithTheLeaseAlsoWhileAChangeIsUnderWay) {
    State state = with_authority();
    state.change.phase = ChangePhase::expelling;
    state.lease.fence = Fence{};
    EXPECT_EQ("A05 -> without", moved(turn_lease(state)));
}

// Work that waits for another agent stays visible. It must not cause a loop of requests (S21).
TEST(Authority, IsNotAskedForAgainRightAfterItWasGivenBack) {
    State state = with_work(0);
    state.lease.phase = releasing;
    const auto released = turn_lease(state);
    EXPECT_EQ("A06 -> without", moved(released));
    state.lease = released->next;
    EXPECT_EQ("none", moved(turn_lease(state)));
    state.now = now + state.facts.settings.policy.stability_window;
    EXPECT_EQ("A01 AcquireLease -> acquiring", moved(turn_lease(state)));
}

}  // namespace quorate::test::lease
