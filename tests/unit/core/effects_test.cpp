// What a change of membership asks etcd for: tests of the content of a command, or of what the
// state keeps.
#include <gtest/gtest.h>

#include "core/lifecycles/cluster.hpp"
#include "core/lifecycles/membership_change.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::effects {

State changing(ChangePhase phase) {
    State state = test::state();
    state.change.phase = phase;
    state.change.ordinal = Ordinal{2};
    state.change.member_id = member_id(2);
    state.change.progress = state.now;
    return state;
}

// Replica 2 is no longer desired, and its member is to be removed.
State removing() {
    State state = changing(ChangePhase::moving_leader);
    state.facts.desired->replicas = 2;
    return state;
}

TEST(MembershipChange, ARemovalGoesThroughTheLeaderUnderTheFence) {
    const auto turn = turn_membership_change(removing());
    EXPECT_EQ("H03 RemoveMember -> removing", moved(turn));
    const auto remove = command_of<RemoveMember>(turn);
    EXPECT_EQ(member_id(2), remove.member_id);
    EXPECT_EQ(Ordinal{0}, remove.via);
    EXPECT_EQ(Fence{6}, remove.fence);
}

TEST(MembershipChange, ASilentVoterIsRemovedWhileTheOthersServe) {
    State state = changing(ChangePhase::moving_leader);
    silent(state, 2, minutes(3));
    state.members[member_id(2)].phase = MemberPhase::failed;
    EXPECT_EQ("H03 RemoveMember -> removing", moved(turn_membership_change(state)));
}

TEST(MembershipChange, ALearnerIsRemovedWhateverTheVotersDo) {
    State state = removing();
    state.facts.list->members[2].learner = true;
    state.members[member_id(1)].phase = MemberPhase::suspect;
    EXPECT_EQ("H03 RemoveMember -> removing", moved(turn_membership_change(state)));
}

// Replica 2 is a learner that holds all that the leader held when they were first compared.
State learning() {
    State state = changing(ChangePhase::catching_up);
    state.facts.list->members[2].learner = true;
    probe(state, 2, learner_status(2));
    state.change.goal = Revision{490};
    state.facts.content = ContentCompared{Revision{490}, {}};
    for (const std::uint32_t one : {0U, 2U})
        state.facts.content->hashes[Ordinal{one}] = {member_id(one), true, Revision{490},
                                                     Revision{-1}, 42};
    state.facts.content_at = state.now;
    return state;
}

TEST(MembershipChange, ALearnerIsNotPromotedWhenAnotherMemberAnswersInItsPlace) {
    State state = learning();
    state.facts.probes[Ordinal{2}].status.member_id = MemberId{999};
    EXPECT_EQ("H16 refuses", moved(turn_membership_change(state)));
}

constexpr Instant a_moment_later = now + milliseconds(1);

// The learner is at `revision`, and was at `reached` in the last comparison.
ChangeState compared_at(Revision revision, Revision reached, Revision goal = Revision{490}) {
    State state = learning();
    state.now = a_moment_later;
    state.change.reached = reached;
    state.change.goal = goal;
    state.facts.content->hashes[Ordinal{2}].revision = revision;
    state.facts.content->hashes.erase(Ordinal{0});  // so that it is compared again
    const auto turn = turn_membership_change(state);
    EXPECT_EQ("H15 CompareContent -> catching_up", moved(turn));
    return turn->next;
}

TEST(MembershipChange, ALearnerMakesProgressWhenItsRevisionRises) {
    EXPECT_EQ(a_moment_later, compared_at(Revision{401}, Revision{400}).progress);
    EXPECT_EQ(Revision{401}, compared_at(Revision{401}, Revision{400}).reached);
    EXPECT_EQ(now, compared_at(Revision{401}, Revision{401}).progress);
}

// It takes every write. If that counted as progress, the change would never end.
TEST(MembershipChange, ALearnerThatHasReachedItsGoalMakesNoMoreProgress) {
    EXPECT_EQ(a_moment_later, compared_at(Revision{600}, Revision{489}).progress);
    EXPECT_EQ(now, compared_at(Revision{600}, Revision{490}).progress);
}

TEST(MembershipChange, ALearnerThatNoLeaderWasComparedWithMakesNoProgress) {
    EXPECT_EQ(now, compared_at(Revision{401}, Revision{400}, Revision{}).progress);
}

TEST(Cluster, ParksWithAReasonAndANextStepUntilAMemberServes) {
    State state = test::state();
    state.cluster.phase = ClusterPhase::quorum_lost;
    state.facts.none_serves_since = state.now - minutes(1);
    const auto turn = turn_cluster(state);
    EXPECT_EQ("C19 -> parked", moved(turn));
    EXPECT_NE("", turn->next.reason);
    EXPECT_NE("", turn->next.next_step.advice);
    state.cluster = turn->next;
    state.facts.none_serves_since.reset();
    EXPECT_EQ("C20 -> following", moved(turn_cluster(state)));
    EXPECT_EQ("", turn_cluster(state)->next.reason);
}

}  // namespace quorate::test::effects
