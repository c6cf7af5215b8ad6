// What `repairs=ask` and a maintenance hold back, and when an approval ends.
#include "core/rules/repairs.hpp"

#include <gtest/gtest.h>

#include "core/findings.hpp"
#include "core/lifecycles/maintenance.hpp"
#include "core/lifecycles/restart.hpp"
#include "core/parked.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/volume_table.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test {
namespace {

State asking(State agent) {
    agent.facts.settings.policy.asks_first = true;
    return agent;
}

State with_lost_volume(std::uint32_t replica, std::uint32_t replicas = 3) {
    State agent = state(0, replicas);
    silent(agent, replica, seconds(5));
    volume_lost(agent, replica);
    agent.members[member_id(replica)].phase = MemberPhase::failed;
    return agent;
}

State approved(State agent) {
    agent.facts.repairs.approvals = {{waiting_repairs(agent).at(0).approval, agent.now}};
    return agent;
}

State in_maintenance(State agent, std::uint32_t replica, Span left = minutes(5)) {
    agent.facts.record->maintenance = {Ordinal{replica}, now + left, minutes(30)};
    agent.facts.repairs.maintenance_seen_at = now - minutes(1);
    return agent;
}

PlanKind planned(const State& agent) { return plan_membership(plan_view(agent).value()).kind; }

// Replica 1 has stopped, and its volume holds less than the record says.
State with_rolled_back_volume() {
    State agent = stopped(1);
    probe(agent, 1, {});
    agent.facts.disk->last = {Term{3}, LogIndex{400}};
    for (auto& [replica, peer] : agent.facts.peers)
        peer.at = now;
    return agent;
}

TEST(Ask, TheMemberOfALostVolumeIsNotRemoved) {
    ASSERT_EQ(PlanKind::remove, planned(with_lost_volume(1)));
    EXPECT_EQ(PlanKind::wait, planned(asking(with_lost_volume(1))));
}

TEST(Ask, NoAgentTakesTheLeaseForARepairThatWaits) {
    EXPECT_FALSE(work_is_visible(asking(with_lost_volume(1))));
}

TEST(Ask, TheWaitingRepairNamesItsCauseAndWhatKeepsTheQuorum) {
    const WaitingRepair repair = waiting_repairs(asking(with_lost_volume(1))).at(0);
    EXPECT_EQ(RepairCause::lost_data, repair.cause);
    EXPECT_EQ((RepairApproved{Epoch{2}, Ordinal{1}, member_id(1), {Ordinal{0}, Ordinal{2}}}),
              repair.approval);
}

TEST(Ask, NoRepairWaitsThatTheQuorumWouldNotAllow) {
    State agent = asking(with_lost_volume(1));
    silent(agent, 2, seconds(5));
    EXPECT_TRUE(waiting_repairs(agent).empty());
}

TEST(Ask, AScaleDownNeedsNoApproval) {
    State agent = asking(with_lost_volume(2));
    agent.facts.desired->replicas = 2;
    EXPECT_EQ(PlanKind::remove, planned(agent));
}

TEST(Ask, StatusOffersTheApprovalInPlaceOfTheRepair) {
    const State agent = asking(with_lost_volume(1));
    const std::vector<Finding> findings = findings_of(diagnose(agent));
    ASSERT_EQ(1U, findings.size());
    EXPECT_EQ(waiting_repairs(agent).at(0).id,
              findings[0].next_step.action.value().arguments.back());
}

TEST(Ask, DataThatCannotBeUsedStaysInPlace) {
    ASSERT_EQ(VolumeVerdict::set_aside, judge_volume(with_rolled_back_volume()).verdict);
    EXPECT_EQ("X48 -> parked", moved(turn_replica(asking(with_rolled_back_volume()))));
}

TEST(Ask, DataOfTheEpochBeforeARestoreIsSetAsideWithoutAnApproval) {
    State agent = asking(with_rolled_back_volume());
    agent.facts.record->epoch = Epoch{3};
    own(agent) = ReplicaEntry{};
    own(agent).claim = VolumeClaim::expelled;
    EXPECT_EQ(VolumeVerdict::set_aside, judge_volume(agent).verdict);
}

TEST(Ask, DataThatEtcdRefusesStaysInPlace) {
    State agent = asking(state(1));
    agent.facts.etcd_running = false;
    agent.facts.exits = 1;
    agent.facts.last_exit = ChildExit{ExitClass::db_damaged, 1, 0, ""};
    agent.process.phase = ProcessPhase::backing_off;
    EXPECT_EQ("J08 -> examining", moved(turn_replica(agent)));
}

TEST(Approval, LetsTheRemovalGoAhead) {
    EXPECT_EQ(PlanKind::remove, planned(approved(asking(with_lost_volume(1)))));
}

TEST(Approval, DoesNotCoverAnotherMemberOfTheReplica) {
    State agent = approved(asking(with_lost_volume(1)));
    agent.facts.repairs.approvals[0].of.member = MemberId{7};
    EXPECT_EQ(PlanKind::wait, planned(agent));
}

TEST(Approval, DoesNotHoldWhileAVoterThatKeptTheQuorumIsAway) {
    State agent = approved(asking(with_lost_volume(1, 5)));
    silent(agent, 4, seconds(5));
    EXPECT_EQ(PlanKind::wait, planned(agent));
}

TEST(Approval, EndsWhenTheMemberServesAgain) {
    const State agent = approved(asking(with_lost_volume(1)));
    const State after = observe(agent, ReplicaProbed{Ordinal{1}, serving_status(1)}).next;
    EXPECT_TRUE(after.facts.repairs.approvals.empty());
}

TEST(Approval, EndsAfterItsTime) {
    State agent = approved(asking(with_lost_volume(1)));
    agent.facts.repairs.approvals[0].at = now - minutes(10);
    EXPECT_EQ(PlanKind::wait, planned(agent));
}

TEST(Approval, HasAnotherIdOnceTheMemberHasRunAgain) {
    State agent = asking(with_lost_volume(1));
    const std::string before = waiting_repairs(agent).at(0).id;
    agent.facts.record->replicas[Ordinal{1}].high_water.index = LogIndex{900};
    EXPECT_NE(before, waiting_repairs(agent).at(0).id);
}

// The agent of replica 0 has taken up this request, and all agents know maintenances.
State requesting(std::uint32_t replica, Span lasts, State agent = state()) {
    agent.facts.repairs.request = {Ordinal{replica}, lasts};
    agent.facts.repairs.requested_at = agent.maintenance.request_at = now;
    agent.maintenance.phase = MaintenancePhase::recording;
    for (auto& [other, peer] : agent.facts.peers)
        peer.report.feature_level = level_of_repairs;
    return agent;
}

std::string refusal_by(const State& agent) {
    const auto turn = turn_maintenance(agent);
    return answer(turn) == "Z37" ? turn->next.refusal : answer(turn);
}

TEST(Maintenance, ARequestIsTakenUp) {
    State agent = requesting(1, minutes(30));
    agent.maintenance = {};
    EXPECT_EQ("Z31 -> recording", moved(turn_maintenance(agent)));
}

TEST(Maintenance, IsWrittenWithItsEndAndItsFeatureLevel) {
    const auto turn = turn_maintenance(requesting(1, minutes(30)));
    ASSERT_EQ("Z38", answer(turn));
    const ClusterRecord written = command_of<WriteRecord>(turn).record;
    EXPECT_EQ(now + minutes(30), written.maintenance.value().ends_at);
    EXPECT_EQ(level_of_repairs, written.feature_level);
}

TEST(Maintenance, ARequestIsAnsweredOnceTheRecordHasIt) {
    const State agent = requesting(1, minutes(30), in_maintenance(state(), 1, minutes(30)));
    EXPECT_EQ("Z34 -> idle", moved(turn_maintenance(agent)));
}

TEST(Maintenance, ARequestThatCannotBeWrittenIsDropped) {
    State agent = requesting(1, minutes(30));
    agent.now = now + seconds(10);
    EXPECT_EQ("Z35 -> idle", moved(turn_maintenance(agent)));
}

TEST(Maintenance, IsRefusedWhileTheQuorumNeedsTheReplica) {
    State agent = requesting(1, minutes(30));
    silent(agent, 2, seconds(1));
    EXPECT_EQ("the quorum needs replica 1 while replica 2 does not serve", refusal_by(agent));
}

TEST(Maintenance, IsRefusedWithTwoVoters) {
    EXPECT_EQ("the quorum needs replica 1, since there are fewer than three voters",
              refusal_by(requesting(1, minutes(30), state(0, 2))));
}

TEST(Maintenance, IsRefusedDuringAnotherEvenIfTheQuorumCouldSpareBoth) {
    EXPECT_EQ("replica 2 is in maintenance",
              refusal_by(requesting(1, minutes(30), in_maintenance(state(0, 5), 2))));
}

TEST(Maintenance, IsRefusedWhileAnOlderBuildRuns) {
    State agent = requesting(1, minutes(30));
    agent.facts.peers[Ordinal{2}].report.feature_level = {};
    EXPECT_TRUE(refusal_by(agent).contains("upgrade Quorate"));
}

TEST(Maintenance, ItsEndLeavesARecordThatEveryBuildReads) {
    State agent = requesting(1, Span{});
    agent.facts.record = with_maintenance(record(), {Ordinal{1}, now + minutes(5), minutes(5)});
    const auto turn = turn_maintenance(agent);
    ASSERT_EQ("Z36", answer(turn));
    EXPECT_EQ(FeatureLevel{}, command_of<WriteRecord>(turn).record.feature_level);
}

TEST(Maintenance, IsTakenOutOfTheRecordAfterItsTime) {
    EXPECT_EQ("Z32 WriteRecord", decided(turn_maintenance(in_maintenance(state(1), 1, Span{}))));
}

TEST(Maintenance, IsNotTakenOutAgainRightAfterAWriteThatFailed) {
    State agent = in_maintenance(state(1), 1, Span{});
    agent.maintenance.retry_at = now - seconds(1);
    EXPECT_FALSE(turn_maintenance(agent));
}

TEST(Maintenance, EndsInTimeForAnAgentWhoseClockIsBehind) {
    State agent = in_maintenance(state(), 1, hours(24));
    agent.facts.repairs.maintenance_seen_at = now - minutes(30);
    EXPECT_EQ(nullptr, running_maintenance(agent));
}

TEST(Maintenance, ItsLeaderHandsOver) {
    EXPECT_EQ("Z33 HandOver", decided(turn_maintenance(in_maintenance(state(0), 0))));
}

TEST(Maintenance, HoldsARemovalBackAlsoWithAnApproval) {
    EXPECT_EQ(PlanKind::wait, planned(in_maintenance(approved(asking(with_lost_volume(1))), 1)));
}

TEST(Maintenance, DoesNotHoldTheRepairOfAnotherReplicaBack) {
    EXPECT_EQ(PlanKind::remove, planned(in_maintenance(with_lost_volume(1), 2)));
}

TEST(Maintenance, LeavesDataInPlace) {
    EXPECT_EQ("X47 -> parked", moved(turn_replica(in_maintenance(with_rolled_back_volume(), 1))));
}

TEST(Maintenance, NoOtherStopCountsOnItsVote) {
    ASSERT_TRUE(quorum_can_spare_own_member(state(0)));
    EXPECT_FALSE(quorum_can_spare_own_member(in_maintenance(state(0), 1)));
}

// Replica 0 was asked to stop this long ago, and replica 2 has been away since.
State stopping_for(Span waited, RestartPhase phase = RestartPhase::waiting) {
    State agent = state();
    silent(agent, 2, waited);
    agent.facts.probes[Ordinal{2}].healthy_since = now - waited;
    agent.facts.stop_is_deferred = true;
    agent.facts.stop_limit = {now - waited, minutes(3)};
    agent.restart = {phase, now - waited, {}, false, {}};
    return agent;
}

TEST(StopLimit, AStopThatTakesTheQuorumWaits) {
    EXPECT_EQ("none", moved(turn_restart(stopping_for(minutes(2)))));
}

TEST(StopLimit, TheStopGoesAheadAfterItsTime) {
    EXPECT_EQ("Y25 -> ending", moved(turn_restart(stopping_for(minutes(3)))));
}

TEST(StopLimit, AlsoWhileItChecksTheQuorumOnceMore) {
    EXPECT_EQ("Y26 -> ending",
              moved(turn_restart(stopping_for(minutes(3), RestartPhase::checking))));
}

TEST(StopLimit, AReplicaThatReturnsRenewsTheTime) {
    State agent = stopping_for(minutes(4));
    agent.facts.probes[Ordinal{1}].healthy_since = now - minutes(1);
    EXPECT_EQ("none", moved(turn_restart(agent)));
}

TEST(StopLimit, AReplicaThatKeepsReturningDoesNotHoldTheStopForEver) {
    State agent = stopping_for(minutes(6));
    agent.facts.probes[Ordinal{1}].healthy_since = now;
    EXPECT_EQ("Y25 -> ending", moved(turn_restart(agent)));
}

}  // namespace
}  // namespace quorate::test
