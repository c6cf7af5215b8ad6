// The CORRUPT alarm: what must be proved before it is disarmed (S13).
#include "core/lifecycles/alarm.hpp"

#include <gtest/gtest.h>

#include <vector>

#include "core/lifecycles/member.hpp"
#include "core/rules/migration_mark.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::alarm {

using enum AlarmPhase;

constexpr MemberId no_member{};  // an alarm that names no member

// All members have reported the alarm for a second, with the members that it names.
State alarmed(std::vector<MemberId> accused = {no_member}) {
    State state = test::state();
    for (auto& [ordinal, probe] : state.facts.probes) {
        probe.status.alarm_corrupt = true;
        probe.status.accused = accused;
    }
    state.alarm.phase = raised;
    state.alarm.since = now - seconds(1);
    return state;
}

// The members' content was compared after that.
State compared(State state, HashVerdict verdict, std::uint32_t answered = 3) {
    state.facts.judged = {verdict, answered, now};
    return state;
}

TEST(Alarm, IsRaisedWhenAMemberReportsIt) {
    State state = alarmed();
    state.alarm.phase = clear;
    EXPECT_EQ("K01 -> raised", moved(turn_alarm(state)));
}

TEST(Alarm, IsRaisedAlsoWithoutEtcdWhenTheMembersDifferWithoutAMajority) {
    const State state = compared(test::state(), HashVerdict::undecided, 2);
    EXPECT_EQ("K01 -> raised", moved(turn_alarm(state)));
}

TEST(Alarm, EndsInEachPhaseWhenNoMemberReportsItAnyMore) {
    State state = test::state();
    state.alarm.phase = raised;
    EXPECT_EQ("K02 -> clear", moved(turn_alarm(state)));
    state.alarm.phase = disarming;
    EXPECT_EQ("K05 -> clear", moved(turn_alarm(state)));
    state.alarm.phase = parked;
    EXPECT_EQ("K07 -> clear", moved(turn_alarm(state)));
}

TEST(Alarm, DoesNotCountAsDisarmedWhileNoMemberAnswers) {
    State state = test::state();
    for (auto& [ordinal, probe] : state.facts.probes)
        probe.status = {};
    state.alarm.retry_at = now + seconds(1);
    for (const AlarmPhase phase : {raised, disarming, parked}) {
        state.alarm.phase = phase;
        EXPECT_FALSE(turn_alarm(state));
    }
}

TEST(Alarm, StopsDisarmingAtTheDeadlineWhenNoMemberAnswers) {
    State state = compared(alarmed(), HashVerdict::equal);
    state.alarm = turn_alarm(state)->next;
    for (auto& [ordinal, probe] : state.facts.probes)
        probe.status = {};
    state.now = now + state.facts.settings.policy.command_deadline;
    EXPECT_EQ("K06 -> raised", moved(turn_alarm(state)));
}

TEST(Alarm, IsDisarmedWhenAllVotersHoldTheSame) {
    const State state = compared(alarmed(), HashVerdict::equal);
    EXPECT_EQ("K03 DisarmCorrupt -> disarming", moved(turn_alarm(state)));
}

TEST(Alarm, IsNotDisarmedBeforeTheMembersAreCompared) {
    EXPECT_EQ("none", moved(turn_alarm(alarmed())));
}

TEST(Alarm, IsNotDisarmedForAComparisonFromBeforeIt) {
    State state = compared(alarmed(), HashVerdict::equal);
    state.facts.judged.at = state.alarm.since;
    EXPECT_EQ("none", moved(turn_alarm(state)));
}

TEST(Alarm, IsNotDisarmedWhileAVoterHasNotAnswered) {
    const State state = compared(alarmed(), HashVerdict::equal, 2);
    EXPECT_EQ("none", moved(turn_alarm(state)));
}

TEST(Alarm, IsNotDisarmedWhileAMemberDiffersFromTheMajority) {
    const State state = compared(alarmed(), HashVerdict::minority);
    EXPECT_EQ("none", moved(turn_alarm(state)));
}

void without_lease(State& state) { state.lease.phase = LeasePhase::without; }
void by_an_outdated_list(State& state) { state.facts.list_current = false; }
void during_a_change_of_membership(State& state) { state.change.phase = ChangePhase::catching_up; }
void beside_a_learner(State& state) { state.facts.list->members.push_back(listed(3, true)); }

TEST(Alarm, IsDisarmedOnlyWithAuthorityOverASettledMembership) {
    for (const auto never :
         {without_lease, by_an_outdated_list, during_a_change_of_membership, beside_a_learner}) {
        State state = compared(alarmed(), HashVerdict::equal);
        never(state);
        EXPECT_EQ("none", moved(turn_alarm(state)));
    }
}

TEST(Alarm, IsDisarmedAgainWhenItStillStandsAfterTheDeadline) {
    State state = compared(alarmed(), HashVerdict::equal);
    state.alarm = turn_alarm(state)->next;
    EXPECT_EQ("none", moved(turn_alarm(state)));
    state.now = now + state.facts.settings.policy.command_deadline;
    EXPECT_EQ("K06 -> raised", moved(turn_alarm(state)));
}

// A hash that agrees does not clear the accused member. Its data must be out of use.
TEST(AccusedMember, IsReplacedBeforeTheAlarmIsDisarmed) {
    State state = compared(alarmed({member_id(1)}), HashVerdict::equal);
    EXPECT_EQ("none", moved(turn_alarm(state)));
    EXPECT_EQ("M14 -> failed", moved(turn_member(state, member_id(1))));
    state.facts.list->members[1].id = MemberId{900};
    EXPECT_EQ("K03 DisarmCorrupt -> disarming", moved(turn_alarm(state)));
}

TEST(AccusedMember, IsTheOnlyOneThatIsReplaced) {
    const State state = compared(alarmed({member_id(1)}), HashVerdict::equal);
    EXPECT_EQ("none", moved(turn_member(state, member_id(2))));
}

TEST(AccusedMember, IsKeptWhenTheHashesNameAnother) {
    State state = compared(alarmed({member_id(1)}), HashVerdict::minority);
    state.facts.diverged[member_id(0)] = "";
    EXPECT_EQ("none", moved(turn_member(state, member_id(1))));
    EXPECT_EQ("M14 -> failed", moved(turn_member(state, member_id(0))));
}

TEST(Alarm, WaitsForAPersonWhenNoMajoritySaysWhichContentIsRight) {
    const State state = compared(alarmed(), HashVerdict::undecided, 2);
    EXPECT_EQ("K04 -> parked", moved(turn_alarm(state)));
}

TEST(Alarm, WaitsForAPersonWhenTheMajorityOfAnswersIsNoQuorum) {
    State state = compared(alarmed(), HashVerdict::minority, 3);
    state.facts.list = list_of(5);
    state.facts.diverged[member_id(2)] = "";
    EXPECT_EQ("K09 -> parked", moved(turn_alarm(state)));
}

// The leader's log does not contain all that it serves (docs/etcd-facts.md#empty-joiner).
TEST(Alarm, WaitsForAPersonWhenOneLearnerAfterAnotherDiffersFromTheLeader) {
    State state = alarmed();
    state.facts.learners_differed = {member_id(2), 1};
    EXPECT_EQ("none", moved(turn_alarm(state)));
    state.facts.learners_differed.count = 2;
    EXPECT_EQ("K10 -> parked", moved(turn_alarm(state)));
}

TEST(Alarm, WaitsForAPersonWhenItAccusesTheOnlyMember) {
    State state = alarmed({member_id(0)});
    state.facts.list = list_of(1);
    EXPECT_EQ("K11 -> parked", moved(turn_alarm(state)));
}

TEST(Alarm, OfAMigrationStaysAlthoughAllMembersAgree) {
    State state = compared(alarmed({migration_mark}), HashVerdict::equal);
    EXPECT_EQ("K12 -> parked", moved(turn_alarm(state)));
    state.alarm.phase = parked;
    EXPECT_EQ("none", moved(turn_alarm(state)));
}

TEST(Alarm, EndsTheWaitForAPersonWhenAThirdMemberDecides) {
    State state = compared(alarmed(), HashVerdict::undecided, 2);
    state.alarm.phase = parked;
    EXPECT_EQ("none", moved(turn_alarm(state)));
    EXPECT_EQ("K08 -> raised", moved(turn_alarm(compared(state, HashVerdict::minority))));
}

}  // namespace quorate::test::alarm
