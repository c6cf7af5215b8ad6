// One change of membership, from its first step to its last: the member of replica 2 is removed, or
// replica 2 is added, catches up and is promoted.
#include "core/lifecycles/membership_change.hpp"

#include <gtest/gtest.h>

#include "core/facts/evidence.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::change {

using enum ChangePhase;

struct Case {
    ChangePhase phase;
    void (*when)(State&);
    const char* move;
};

ReplicaEntry& recorded(State& state) { return state.facts.record->replicas[Ordinal{2}]; }

void nothing_is_in_the_way(State&) {}
void it_leads(State& state) { leads(state, 2); }
void it_is_a_learner(State& state) { state.facts.list->members[2].learner = true; }
void it_is_a_voter(State& state) { state.facts.list->members[2].learner = false; }
void it_is_unlisted(State& state) { unlisted(state, 2); }
void it_was_of_no_replica(State& state) {
    unlisted(state, 2);
    state.change.ordinal = no_replica;
}
void the_record_does_not_name_it(State& state) { recorded(state) = ReplicaEntry{}; }
// The record that began this removal was outdated: the replica has joined again since.
void the_record_names_a_later_member(State& state) {
    unlisted(state, 2);
    recorded(state).member_id = MemberId{4711};
}
void two_replicas_are_desired(State& state) { state.facts.desired->replicas = 2; }
void three_replicas_are_desired(State& state) { state.facts.desired->replicas = 3; }

// Two replicas are desired, and the third one's member is removed.
State removal(ChangePhase phase) {
    State state = test::state();
    two_replicas_are_desired(state);
    state.cluster.phase = ClusterPhase::shrinking;
    state.change.phase = phase;
    state.change.ordinal = Ordinal{2};
    state.change.member_id = member_id(2);
    state.change.progress = state.change.since = now;
    return state;
}

constexpr Case steps_of_a_removal[] = {
    {idle, nothing_is_in_the_way, "H01 -> moving_leader"},
    {moving_leader, it_leads, "H02 MoveLeader -> moving_leader"},
    {moving_leader, nothing_is_in_the_way, "H03 RemoveMember -> removing"},
    {moving_leader, three_replicas_are_desired, "H26 -> idle"},
    {removing, nothing_is_in_the_way, "H04 RemoveMember -> removing"},
    {removing, it_is_a_learner, "H05 RemoveMember -> removing"},
    {removing, it_was_of_no_replica, "H29 -> idle"},
    {removing, it_is_unlisted, "H06 WriteRecord -> expelling"},
    {removing, it_leads, "H25 -> idle"},
    {removing, three_replicas_are_desired, "H25 -> idle"},
    {expelling, it_is_unlisted, "H07 WriteRecord -> expelling"},
    {expelling, the_record_does_not_name_it, "H08 -> idle"},
    {removing, the_record_names_a_later_member, "H06 -> expelling"},
    {expelling, the_record_names_a_later_member, "H08 -> idle"},
};

TEST(MembershipChange, AMemberIsRemovedFromTheListAndThenFromTheRecord) {
    for (const Case& one : steps_of_a_removal) {
        State state = removal(one.phase);
        one.when(state);
        EXPECT_EQ(one.move, moved(turn_membership_change(state)));
    }
}

ContentCompared same_content() {
    ContentCompared compared{Revision{490}, {}};
    for (const std::uint32_t one : {0U, 2U})
        compared.hashes[Ordinal{one}] = {member_id(one), true, Revision{490}, Revision{-1}, 42};
    return compared;
}

// Three replicas are desired. The third one's member is a learner with the leader's content.
State addition(ChangePhase phase = catching_up) {
    State state = removal(phase);
    three_replicas_are_desired(state);
    state.cluster.phase = ClusterPhase::growing;
    it_is_a_learner(state);
    probe(state, 2, learner_status(2));
    state.facts.judged.at = now;
    state.facts.content = same_content();
    state.facts.content_at = now;
    state.change.goal = Revision{490};
    return state;
}

void it_asks_admission(State& state) {
    asks_admission(state, 2);
    state.change.member_id = MemberId{};
}
void it_is_no_longer_desired(State& state) {
    it_asks_admission(state);
    two_replicas_are_desired(state);
}
void its_content_is_not_compared(State& state) { state.facts.content.reset(); }
void its_content_differs(State& state) { state.facts.content->hashes[Ordinal{2}].hash = 43; }
void it_makes_no_progress(State& state) {
    state.change.progress = now - state.facts.settings.policy.learner_stuck_after;
}
void it_does_not_answer_yet(State& state) {
    probe(state, 2, {});
    state.change.progress = now - state.facts.settings.policy.stability_window;
}
void it_serves(State& state) { probe(state, 2, serving_status(2)); }
void it_stays_silent(State& state) {
    probe(state, 2, {});
    state.change.progress = now - state.facts.settings.policy.unresponsive_after;
}

constexpr Case steps_of_an_addition[] = {
    {idle, it_asks_admission, "H09 -> adding"},
    {adding, it_asks_admission, "H10 AddLearner -> adding"},
    {adding, it_is_a_learner, "H11 WriteRecord -> admitting"},
    {adding, it_is_no_longer_desired, "H12 -> idle"},
    {adding, it_is_a_voter, "H12 -> idle"},
    {admitting, the_record_does_not_name_it, "H13 WriteRecord -> admitting"},
    {admitting, nothing_is_in_the_way, "H14 -> catching_up"},
    {catching_up, its_content_is_not_compared, "H15 CompareContent -> catching_up"},
    {catching_up, nothing_is_in_the_way, "H16 PromoteMember -> promoting"},
    {catching_up, it_does_not_answer_yet, "H30 Compact -> catching_up"},
    {catching_up, it_makes_no_progress, "H17 RemoveMember -> removing"},
    {catching_up, it_is_unlisted, "H22 WriteRecord -> expelling"},
    {catching_up, it_is_a_voter, "H24 -> verifying"},
    {catching_up, its_content_differs, "H27 RemoveMember -> removing"},
    {promoting, it_is_a_learner, "H18 CompareContent -> catching_up"},
    {promoting, it_is_a_voter, "H19 -> verifying"},
    {promoting, it_is_unlisted, "H23 WriteRecord -> expelling"},
    {verifying, it_serves, "H20 -> idle"},
    {verifying, it_stays_silent, "H21 -> idle"},
    {verifying, it_is_unlisted, "H28 WriteRecord -> expelling"},
};

TEST(MembershipChange, AReplicaIsAddedAsALearnerCatchesUpAndIsPromoted) {
    for (const Case& one : steps_of_an_addition) {
        State state = addition(one.phase);
        one.when(state);
        EXPECT_EQ(one.move, moved(turn_membership_change(state)));
    }
}

TEST(MembershipChange, NoStepIsMadeWhileTheOutcomeOfTheLastOneIsUnknown) {
    State state = removal(removing);
    awaited(state, RemoveMember{Ordinal{0}, member_id(2), Fence{6}});
    EXPECT_EQ("none", moved(turn_membership_change(state)));
}

TEST(MembershipChange, AMemberIsNotRemovedByAnOutdatedList) {
    State state = removal(removing);
    state.facts.list_current = false;
    EXPECT_EQ("none", moved(turn_membership_change(state)));
}

TEST(MembershipChange, LeadershipMovesToAMemberThatStays) {
    State state = removal(moving_leader);
    it_leads(state);
    EXPECT_EQ(member_id(0), command_of<MoveLeader>(turn_membership_change(state)).to);
}

// Replica 1 is listed as a voter, but does not vote yet.
TEST(MembershipChange, ARemovalThatWouldCostTheQuorumIsRefused) {
    State state = removal(moving_leader);
    state.members[member_id(1)].phase = MemberPhase::learning;
    const auto turn = turn_membership_change(state);
    EXPECT_EQ("H03 refuses", moved(turn));
    EXPECT_EQ(state.change, turn->next);
    state.change.phase = removing;
    EXPECT_EQ("H04 refuses", moved(turn_membership_change(state)));
}

// With replica 1 lost, replica 2 has to stay: replica 1 goes first.
State removal_beside_a_lost_member(ChangePhase phase) {
    State state = removal(phase);
    probe(state, 1, {});
    state.members[member_id(1)].phase = MemberPhase::failed;
    return state;
}

TEST(MembershipChange, ARemovalGivesWayToTheOneThatQuorumAllows) {
    EXPECT_EQ("H26 -> idle",
              moved(turn_membership_change(removal_beside_a_lost_member(moving_leader))));
    EXPECT_EQ("H25 -> idle", moved(turn_membership_change(removal_beside_a_lost_member(removing))));
}

// It served again while etcd refused its removal, and has just become silent once more.
TEST(MembershipChange, AMemberThatServedAgainIsJudgedAnew) {
    State state = removal_beside_a_lost_member(removing);
    three_replicas_are_desired(state);
    state.members[member_id(2)].phase = MemberPhase::suspect;
    EXPECT_EQ("H25 -> idle", moved(turn_membership_change(state)));
}

// etcd returned the list in a newer term than that of the last probes.
State removal_in_a_new_term(ChangePhase phase) {
    State state = removal(phase);
    state.facts.list->term = Term{4};
    return state;
}

TEST(MembershipChange, ARemovalWaitsUntilTheLeaderOfTheNewTermIsKnown) {
    EXPECT_EQ("none", moved(turn_membership_change(removal_in_a_new_term(moving_leader))));
    EXPECT_EQ("none", moved(turn_membership_change(removal_in_a_new_term(removing))));
}

TEST(MembershipChange, AMemberThatWasElectedInTheNewTermIsNotRemovedAsAFollower) {
    State state = removal_in_a_new_term(moving_leader);
    leads(state, 2, Term{4});
    EXPECT_EQ("H02 MoveLeader -> moving_leader", moved(turn_membership_change(state)));
    state.change.phase = removing;
    EXPECT_EQ("H25 -> idle", moved(turn_membership_change(state)));
}

TEST(MembershipChange, TheLeaderIsTheSameWhenNoReportOfTheNewTermCame) {
    State state = removal_in_a_new_term(moving_leader);
    state.now = now + state.facts.settings.policy.probe_period * 2;
    EXPECT_EQ("H03 RemoveMember -> removing", moved(turn_membership_change(state)));
}

State removal_of_a_leader_out_of_reach(ChangePhase phase) {
    State state = removal(phase);
    leads(state, 2);
    state.facts.probes[Ordinal{2}].status = MemberStatus{};
    return state;
}

TEST(MembershipChange, ALeaderThatOnlyThisAgentCannotReachIsNotRemovedAtOnce) {
    for (const ChangePhase phase : {moving_leader, removing})
        EXPECT_EQ("none", moved(turn_membership_change(removal_of_a_leader_out_of_reach(phase))));
}

TEST(MembershipChange, ALeaderThatStaysOutOfReachIsRemoved) {
    State state = removal_of_a_leader_out_of_reach(moving_leader);
    state.change.since = state.now - state.facts.settings.policy.unresponsive_after;
    EXPECT_EQ("H03 RemoveMember -> removing", moved(turn_membership_change(state)));
}

TEST(MembershipChange, MembersAreComparedBeforeAReplicaCopiesTheirContent) {
    State state = addition(idle);
    it_asks_admission(state);
    state.facts.judged.at = Instant{};
    EXPECT_EQ("none", moved(turn_membership_change(state)));
}

TEST(MembershipChange, MembersAreComparedBeforeALostOneIsRemoved) {
    State state = removal(idle);
    state.members[member_id(2)].phase = MemberPhase::failed;
    EXPECT_EQ("none", moved(turn_membership_change(state)));
    state.facts.judged.at = now;
    EXPECT_EQ("H01 -> moving_leader", moved(turn_membership_change(state)));
}

TEST(MembershipChange, ALearnerIsNotPromotedBeforeTheRecordSaysThatItHasRun) {
    State state = addition();
    recorded(state).high_water = LogPosition{};
    EXPECT_EQ("H16 refuses", moved(turn_membership_change(state)));
}

TEST(MembershipChange, ALearnerIsNotPromotedWhileAVoterIsAboutToStop) {
    State state = addition();
    state.facts.record->turn = Ordinal{1};
    EXPECT_EQ("none", moved(turn_membership_change(state)));
    probe(state, 1, {});
    EXPECT_EQ("H16 PromoteMember -> promoting", moved(turn_membership_change(state)));
}

// None of these says anything about the learner's content, so it is compared again.
void after_another_compaction(State& state) {
    state.facts.content->hashes[Ordinal{2}].compact_revision = Revision{5};
}
void without_the_leader(State& state) { state.facts.content->hashes.erase(Ordinal{0}); }
void without_the_leaders_answer(State& state) {
    state.facts.content->hashes[Ordinal{0}].answered = false;
}
void before_this_admission(State& state) { state.facts.content_at = now - seconds(1); }
void too_long_ago(State& state) {
    state.now = now + state.facts.settings.policy.probe_period + microseconds(1);
}
void before_the_learner_reached_the_goal(State& state) { state.change.goal = Revision{491}; }
void before_the_goal_was_known(State& state) {
    state.facts.space.largest_file = Bytes{1 << 30};
    state.change.goal = Revision{};
    state.facts.content->hashes[Ordinal{0}].revision.value =
        state.facts.content->revision.value + 1;
}

TEST(MembershipChange, ALearnerIsPromotedOnlyForAComparisonThatProvesItsContent) {
    for (const auto compared : {after_another_compaction, without_the_leader,
                                without_the_leaders_answer, before_this_admission, too_long_ago,
                                before_the_learner_reached_the_goal, before_the_goal_was_known}) {
        State state = addition();
        compared(state);
        EXPECT_EQ("H15 CompareContent -> catching_up", moved(turn_membership_change(state)));
    }
}

TEST(MembershipChange, OneComparisonOfALargeDatabaseIsEnoughWhenItCoversAllThatTheLeaderHad) {
    State state = addition();
    state.facts.space.largest_file = Bytes{1 << 30};
    state.change.goal = Revision{};
    state.facts.content->hashes[Ordinal{0}].revision = state.facts.content->revision;
    EXPECT_EQ("H16 PromoteMember -> promoting", moved(turn_membership_change(state)));
}

// The leader's next answer comes only after the comparison, and a new one would silence it again.
TEST(MembershipChange, ALargeLearnerIsNotComparedAgainBecauseTheLeaderWasSilentWhileItHashed) {
    State state = addition();
    state.facts.space.largest_file = Bytes{8ULL << 30};
    state.change.goal = Revision{};
    state.facts.content->hashes[Ordinal{0}].revision = state.facts.content->revision;
    for (const std::uint32_t voter : {0U, 1U})
        state.facts.probes[Ordinal{voter}].status = {};
    state.now = now + seconds(3);
    EXPECT_EQ(HashVerdict::equal, learner_compared(state));
}

// The learner has applied the log up to `index`, and is still behind the leader's revision.
State behind_with_applied(LogIndex index) {
    State state = addition();
    state.change.goal = Revision{1073};
    state.change.goal_index = LogIndex{500};
    state.facts.probes[Ordinal{2}].status.applied = index;
    state.facts.probes[Ordinal{2}].at = now - milliseconds(1);
    return state;
}

// Its log does not contain all that the leader serves (docs/etcd-facts.md#empty-joiner).
TEST(MembershipChange, ALearnerThatAppliedTheWholeLogAndIsStillBehindIsRemoved) {
    EXPECT_EQ("H27 RemoveMember -> removing",
              moved(turn_membership_change(behind_with_applied(LogIndex{500}))));
    EXPECT_EQ("H15 CompareContent -> catching_up",
              moved(turn_membership_change(behind_with_applied(LogIndex{499}))));
}

TEST(MembershipChange, APromotedMemberIsNotRemovedAsALearnerWithoutProgress) {
    State state = addition();
    it_makes_no_progress(state);
    it_is_a_voter(state);
    EXPECT_EQ("H24 -> verifying", moved(turn_membership_change(state)));
}

TEST(MembershipChange, ALearnerKeepsItsSlotUntilTheLimit) {
    State state = addition();
    its_content_is_not_compared(state);
    it_makes_no_progress(state);
    state.change.progress = state.change.progress + microseconds(1);
    EXPECT_EQ("H15 CompareContent -> catching_up", moved(turn_membership_change(state)));
}

TEST(MembershipChange, ALearnerThatIsNoLongerDesiredIsRemovedAtOnce) {
    State state = addition();
    two_replicas_are_desired(state);
    EXPECT_EQ("H17 RemoveMember -> removing", moved(turn_membership_change(state)));
}

TEST(MembershipChange, AChangeThatLastsIsAskedOfEachVoterThatStaysInTurn) {
    for (const auto& [waited, via] : {std::pair(9, 0U), {10, 1U}, {12, 0U}}) {
        State removes = removal(removing);
        State adds = addition(adding);
        it_asks_admission(adds);
        removes.change.since = adds.change.since = now - seconds(waited);
        EXPECT_EQ(Ordinal{via}, command_of<RemoveMember>(turn_membership_change(removes)).via);
        EXPECT_EQ(Ordinal{via}, command_of<AddLearner>(turn_membership_change(adds)).via);
    }
}

TEST(MembershipChange, APauseRemovesNoLearner) {
    State state = addition();
    state.facts.desired->replicas = 0;
    EXPECT_EQ("H16 PromoteMember -> promoting", moved(turn_membership_change(state)));
}

// Replica 1 has failed too, and the learner is in this phase without an answer.
State silent_learner_beside_a_lost_voter(MemberPhase phase) {
    State state = addition();
    probe(state, 2, {});
    state.members[member_id(1)].phase = MemberPhase::failed;
    state.members[member_id(2)].phase = phase;
    return state;
}

// It may not start before the voter is removed (S5), which waits until the slot is free (S2).
TEST(MembershipChange, ALearnerThatHasNotStartedGivesWayToTheRemovalOfALostVoter) {
    const State state = silent_learner_beside_a_lost_voter(MemberPhase::joining);
    EXPECT_EQ("H17 RemoveMember -> removing", moved(turn_membership_change(state)));
}

TEST(MembershipChange, ALearnerThatHasStartedDoesNotGiveWayToTheRemovalOfALostVoter) {
    const State state = silent_learner_beside_a_lost_voter(MemberPhase::learning);
    EXPECT_EQ("none", moved(turn_membership_change(state)));
}

}  // namespace quorate::test::change
