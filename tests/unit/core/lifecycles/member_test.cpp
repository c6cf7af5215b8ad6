// How the member of replica 2 is judged, in a cluster of three.
#include "core/lifecycles/member.hpp"

#include <gtest/gtest.h>

#include "core/rules/record_edits.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::member {

using enum MemberPhase;

ListedMember& listed(State& state) { return state.facts.list->members[2]; }
ProbeFact& probed(State& state) { return state.facts.probes[Ordinal{2}]; }

void it_serves(State&) {}
void it_learns(State& state) {
    listed(state).learner = true;
    probe(state, 2, learner_status(2));
}
void it_is_silent(State& state) { silent(state, 2, seconds(1)); }
void it_stays_silent(State& state) { silent(state, 2, minutes(15)); }
void it_has_not_started(State& state) {
    it_is_silent(state);
    listed(state).learner = true;
    listed(state).name.clear();
}
void it_never_starts(State& state) {
    it_has_not_started(state);
    it_stays_silent(state);
}
void its_volume_is_lost(State& state) { volume_lost(state, 2); }

struct Case {
    MemberPhase phase;
    void (*when)(State&);
    const char* move;
};
constexpr Case cases[] = {
    {unknown, its_volume_is_lost, "M05 -> failed"},
    {unknown, it_serves, "M03 -> voting"},
    {unknown, it_learns, "M02 -> learning"},
    {unknown, it_has_not_started, "M01 -> joining"},
    {unknown, it_is_silent, "M04 -> suspect"},

    {joining, its_volume_is_lost, "M09 -> failed"},
    {joining, it_serves, "M07 -> voting"},
    {joining, it_learns, "M06 -> learning"},
    {joining, it_has_not_started, "none"},
    {joining, it_never_starts, "M08 -> failed"},

    {learning, its_volume_is_lost, "M12 -> failed"},
    {learning, it_serves, "M10 -> voting"},
    {learning, it_learns, "none"},
    {learning, it_is_silent, "M11 -> suspect"},

    {voting, its_volume_is_lost, "M14 -> failed"},
    {voting, it_serves, "none"},
    {voting, it_learns, "M21 -> learning"},
    {voting, it_is_silent, "M13 -> suspect"},

    {suspect, its_volume_is_lost, "M18 -> failed"},
    {suspect, it_serves, "M15 -> voting"},
    {suspect, it_learns, "M16 -> learning"},
    {suspect, it_is_silent, "none"},
    {suspect, it_stays_silent, "M17 -> failed"},

    {failed, its_volume_is_lost, "none"},
    {failed, it_serves, "M19 -> voting"},
    {failed, it_learns, "M20 -> learning"},
    {failed, it_stays_silent, "none"},
};

TEST(Member, IsJudgedByItsPhaseAndItsLastAnswer) {
    for (const Case& one : cases) {
        State state = test::state();
        one.when(state);
        state.members[member_id(2)].phase = one.phase;
        EXPECT_EQ(one.move, moved(turn_member(state, member_id(2))));
    }
}

TEST(Member, ASilentVoterIsFailedAfterTheLimit) {
    State state = test::state();
    silent(state, 2, minutes(2) + microseconds(-1));
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
    silent(state, 2, minutes(2));
    EXPECT_EQ("M17 -> failed", moved(turn_member(state, member_id(2))));
}

TEST(Member, AServerThatIsOffKeepsItsVoteUntilItIsInTheWay) {
    State away = test::state();
    silent(away, 2, hours(1));
    probed(away).status.machine_is_away = true;
    EXPECT_EQ("none", moved(turn_member(away, member_id(2))));

    State undesired = away;
    undesired.facts.desired->replicas = 2;
    EXPECT_EQ("M17 -> failed", moved(turn_member(undesired, member_id(2))));

    State growing = away;
    growing.facts.desired->replicas = 4;
    growing.facts.record->replicas[Ordinal{3}].claim = VolumeClaim::wants_admission;
    EXPECT_EQ("M17 -> failed", moved(turn_member(growing, member_id(2))));
}

TEST(Member, SilenceCountsFromWhenTheMemberWasFirstSuspected) {
    State state = test::state();
    silent(state, 2, hours(1));
    state.members[member_id(2)].since = now - minutes(1);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

// While its own etcd was down, the agent had no member list by which to judge the member.
TEST(Member, SilenceCountsFromTheLastAnswer) {
    State state = test::state();
    silent(state, 2, hours(1));
    probed(state).quiet_since = now - minutes(1);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, SilenceBeforeThisAgentStartedDoesNotCount) {
    State state = test::state();
    silent(state, 2, hours(1));
    state.facts.started_at = now - minutes(1);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, SilenceWhileThisAgentSleptDoesNotCount) {
    State state = test::state();
    silent(state, 2, hours(1));
    state.facts.slept_at = now - minutes(1);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

// It may have served while the agent slept, and be down just now for an ordinary restart.
TEST(Member, AFailedMemberIsMeasuredAgainAfterThisAgentSlept) {
    State state = test::state();
    silent(state, 2, minutes(10));
    state.members[member_id(2)].phase = failed;
    state.facts.slept_at = now - minutes(15);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2)))) << "it failed after the sleep";
    state.facts.slept_at = now;
    EXPECT_EQ("M22 -> suspect", moved(turn_member(state, member_id(2))));
}

TEST(Member, AnAgentNoticesItsOwnSleepWhileAMemberIsFailed) {
    State state = test::state();
    state.lease = LeaseState{};
    silent(state, 2, hours(1));
    state.members[member_id(2)].phase = failed;
    EXPECT_LE(wakes_at(state), now + state.facts.settings.policy.probe_period);
}

TEST(Member, SilenceDuringAnOutageDoesNotCount) {
    State state = test::state();
    silent(state, 2, hours(1));
    for (const std::uint32_t other : {0U, 1U})
        probe(state, other, serving_status(other));
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, NoMemberIsFailedWhileNoneServes) {
    State state = test::state();
    silent(state, 2, hours(1));
    none_serves(state, seconds(1));
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, AMemberWithoutAResolvedAddressIsNotSilent) {
    State state = test::state();
    silent(state, 2, hours(1));
    probed(state).status.unresolved = true;
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, ALeaderThatOthersFollowIsNotFailed) {
    State state = test::state();
    silent(state, 2, minutes(10));
    MemberStatus& follower = state.facts.probes[Ordinal{1}].status;
    follower.leader = member_id(2);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
    state.members[member_id(2)].phase = failed;
    EXPECT_EQ("M23 -> suspect", moved(turn_member(state, member_id(2))));
    follower.serves = false;
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, AMemberThatIsBeingDefragmentedIsNotFailed) {
    State state = test::state();
    silent(state, 2, hours(1));
    awaited(state, Defragment{Ordinal{2}, Fence{6}});
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, AVoterThatAnswersButDoesNotServeIsFailedAfterTheLimit) {
    State state = test::state();
    silent(state, 2, hours(1));
    probed(state).status = serving_status(2);
    probed(state).status.serves = false;
    EXPECT_EQ("M17 -> failed", moved(turn_member(state, member_id(2))));
}

// Another agent promoted the member after the list was read.
TEST(Member, AServingVoterIsNotFailedForAListThatCallsItALearner) {
    State state = test::state();
    silent(state, 2, hours(1));
    probed(state).status = serving_status(2);
    listed(state).learner = true;
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, TheListOfTheOwnEtcdReplacesAnOutdatedOne) {
    State state = test::state();
    listed(state).learner = true;
    state.facts.list_current = false;
    state.facts.own_list = list_of(3);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, ASurplusVoterIsFailedAfterTheStabilityWindow) {
    State state = test::state();
    silent(state, 2, state.facts.settings.policy.stability_window);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
    state.facts.desired->replicas = 2;
    EXPECT_EQ("M17 -> failed", moved(turn_member(state, member_id(2))));
}

TEST(Member, APauseMakesNoVoterSurplus) {
    State state = test::state();
    silent(state, 2, state.facts.settings.policy.stability_window);
    state.facts.desired->replicas = 0;
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, TheAnswerOfAnotherMemberOnItsPortDoesNotCount) {
    State state = test::state();
    probed(state).status.member_id = MemberId{999};
    EXPECT_EQ("M13 -> suspect", moved(turn_member(state, member_id(2))));
}

// The volume is reported lost under no member id.
State lost_without_id() {
    State state = test::state();
    volume_lost(state, 2);
    state.facts.record->replicas[Ordinal{2}].member_id = MemberId{};
    return state;
}

TEST(Member, AFounderThatNeverServedIsFailedWhenItsVolumeIsLost) {
    State state = lost_without_id();
    probed(state) = ProbeFact{};
    EXPECT_EQ("M14 -> failed", moved(turn_member(state, member_id(2))));
}

TEST(Member, AMemberThatJoinedSinceTheRecordWasReadIsNotFailedForIt) {
    State state = lost_without_id();
    state.facts.record = with_expelled(state.facts, Ordinal{2});
    probed(state) = ProbeFact{};
    EXPECT_EQ("M13 -> suspect", moved(turn_member(state, member_id(2))));
}

TEST(Member, AMemberThatHasServedIsNotFailedForAnOutdatedRecord) {
    State state = lost_without_id();
    probe(state, 2, {});
    EXPECT_EQ("M13 -> suspect", moved(turn_member(state, member_id(2))));
}

TEST(Member, ANewLearnerIsNotFailedForWhatItsReplicaReportedBefore) {
    State state = lost_without_id();
    listed(state).learner = true;
    probed(state) = ProbeFact{};
    state.members[member_id(2)].phase = joining;
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(Member, AMemberWhoseContentDiffersFromTheMajorityIsFailed) {
    State state = test::state();
    state.facts.diverged[member_id(2)] = "";
    EXPECT_EQ("M14 -> failed", moved(turn_member(state, member_id(2))));
}

TEST(Member, AMemberWhoseContentIsAheadOfTheMajorityIsKept) {
    State state = test::state();
    state.facts.diverged[member_id(2)] = "ahead of the majority";
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

}  // namespace quorate::test::member
