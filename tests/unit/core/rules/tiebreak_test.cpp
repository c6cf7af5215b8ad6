// When a half goes on by itself, and when it does not.
#include "core/rules/tiebreak.hpp"

#include <gtest/gtest.h>

#include "core/facts/tie.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/record_edits.hpp"
#include "tests/unit/core/folding.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::tiebreak {

const std::vector<Ordinal> first{Ordinal{0}};
const std::vector<Ordinal> second{Ordinal{1}};

// Replica 0 has served beside all voters. Now the machines of the upper half are away.
State left_alone(std::uint32_t voters = 2, ClusterPhase phase = ClusterPhase::quorum_lost) {
    State agent = after(state(0, voters), TiebreakSet{"bucket"});
    agent = after(agent, ReplicaProbed{Ordinal{0}, serving_status(0)});
    none_serves(agent, minutes(1));
    for (std::uint32_t away = voters / 2; away < voters; ++away)
        agent.facts.probes[Ordinal{away}].status.machine_is_away = true;
    DiskReport report = disk();
    report.in_use = true;
    report.storage_version = "3.6.0";
    report.members = list_of(voters).members;
    report.last_member_change = LogIndex{10};
    report.consistent_index = LogIndex{500};
    const CommandId id = pending(agent, ExamineDisk{});
    agent = after(agent, CommandEnded{id, Done{}, report});
    agent.cluster.phase = phase;
    agent.cluster.since = agent.now - minutes(1);
    return agent;
}

State answered(State agent, const CommandBody& command, CommandEnded ended) {
    ended.id = pending(agent, command);
    return after(agent, ended);
}
State with_winner(const State& agent, const std::vector<Ordinal>& winner) {
    return answered(agent, bid_for_tie(agent).value(), {{}, Done{}, TieBroken{winner}});
}

TEST(Tie, IsAskedForByTheHalfThatIsLeft) {
    const auto turn = turn_cluster(left_alone());
    EXPECT_EQ("C30", answer(turn));
    EXPECT_EQ((BreakTie{{"bucket", record().epoch, record().revision}, first}),
              command_of<BreakTie>(turn));
    EXPECT_EQ("C32", answer(turn_cluster(left_alone(2, ClusterPhase::parked))));
}

TEST(Tie, IsNotAskedForWhileTheOtherMachineAnswers) {
    State agent = left_alone();
    agent.facts.probes[Ordinal{1}].status.machine_is_away = false;
    EXPECT_FALSE(bid_for_tie(agent));
}

TEST(Tie, IsNotAskedForByOneOfThree) { EXPECT_FALSE(bid_for_tie(left_alone(3))); }

TEST(Tie, IsNotAskedForAfterARestartOfEtcd) {
    EXPECT_FALSE(bid_for_tie(after(left_alone(), EtcdExited{})));
}

TEST(Tie, IsNotAskedForWhileRepairsWaitForAnApproval) {
    State agent = left_alone();
    agent.facts.settings.policy.asks_first = true;
    EXPECT_FALSE(bid_for_tie(agent));
}

TEST(Tie, IsNotAskedForWithARecordThatAPersonTookOver) {
    State agent = left_alone();
    agent.facts.record->is_from_copy = true;
    EXPECT_FALSE(bid_for_tie(agent));
}

TEST(Tie, OfFourVotersNeedsTheEvidenceOfBothThatAreLeft) {
    State agent = left_alone(4);
    EXPECT_FALSE(bid_for_tie(agent));
    agent.facts.peers[Ordinal{1}].report.reach = agent.facts.reach;
    EXPECT_TRUE(bid_for_tie(agent));
}

TEST(Tie, ThatIsWonGivesTheOtherHalfUp) {
    const auto turn = turn_cluster(with_winner(left_alone(), first));
    EXPECT_EQ("C31", answer(turn));
    EXPECT_EQ(second, command_of<GiveUpHalf>(turn).lost);
    EXPECT_EQ("C33", answer(turn_cluster(with_winner(left_alone(2, ClusterPhase::parked), first))));
}

TEST(Tie, WhoseAnswerIsLostGivesNoServerUpAndIsAskedForAgain) {
    const BreakTie bid = bid_for_tie(left_alone()).value();
    State agent = answered(left_alone(), bid, {{}, Unknown{"no answer"}, {}});
    agent.now = agent.now + seconds(5);
    EXPECT_FALSE(give_up_of_half(agent));
    EXPECT_EQ(bid, bid_for_tie(agent));
}

TEST(Tie, ThatIsLostStopsEtcd) {
    const State agent = with_winner(left_alone(), second);
    EXPECT_FALSE(give_up_of_half(agent));
    EXPECT_FALSE(wants_etcd(agent));
}

TEST(Tie, ThatIsLostKeepsEtcdStoppedUntilTheOtherHalfIsBack) {
    State agent = with_winner(left_alone(), second);
    const State before_start = stopped();
    agent.replica = before_start.replica;
    agent.volume = before_start.volume;
    agent.process = before_start.process;
    agent.facts.etcd_running = false;
    agent.facts.disk = disk();
    EXPECT_EQ("X50", answer(turn_replica(agent)));
    agent.facts.probes[Ordinal{1}].status.machine_is_away = false;
    EXPECT_NE("X50", answer(turn_replica(agent)));
}

TEST(Tie, OfAWriteThatWasUnderWayIsNeededToo) {
    State agent = with_winner(left_alone(), first);
    agent = answered(agent, give_up_of_half(agent).value(),
                     {{}, Refused{Refusal::conflict, "the cluster record has changed"}, {}});
    agent.now = agent.now + seconds(5);
    EXPECT_EQ(record().revision.value + 1, bid_for_tie(agent).value().tie.revision.value);
}

TEST(Tie, IsReadByAHalfThatCannotAskForIt) {
    State agent = left_alone();
    agent.facts.settings.policy.asks_first = true;
    const auto looks = wanted_looks(agent);
    const auto look = std::ranges::find(looks, RuleId::E07, &Look::rule);
    ASSERT_NE(look, looks.end());
    EXPECT_TRUE(look_at_tie(agent).value().half.empty());
}

State with_other_half_given_up() {
    State agent = left_alone();
    agent.facts.record->given_up = second;
    agent.facts.record = with_survivor(agent.facts);
    return agent;
}

TEST(TakeOverByTie, IsOrderedWithoutAnApproval) {
    const auto order = command_of<WriteRecord>(turn_cluster(with_other_half_given_up()));
    EXPECT_EQ(LogIndex{}, order.record.rebuild.value().bump);
}

TEST(TakeOverByTie, CountsOnNoPositionThatTheOtherHalfHasLeft) {
    State agent = with_other_half_given_up();
    agent.facts.record->replicas[Ordinal{1}].surviving = disk().last;
    EXPECT_FALSE(allows_take_over(agent.facts, recovery_plan(agent).value()));
}

TEST(TakeOverByAPerson, PromisesNothingIfTheOtherHalfMayHaveWon) {
    State agent = with_other_half_given_up();
    agent.facts.record->is_from_copy = true;
    EXPECT_TRUE(recovery_plan(agent).value().may_lose);
}

TEST(TakeOverByTie, IsCancelledIfAnotherSurvivorDoesNotStop) {
    State agent = stopped();
    agent.facts.settings.tiebreak = "bucket";
    agent.facts.record->rebuild = Rebuild{Ordinal{0}, disk().last, {}, "token"};
    agent.facts.record->replicas[Ordinal{1}].surviving = disk().last;
    agent.facts.rebuild_seen_at = agent.now - minutes(5);
    none_serves(agent, minutes(5));
    EXPECT_EQ("X49", answer(turn_replica(agent)));
}

TEST(TakeOverByTie, BeginsAtOnceWhenTheOtherSurvivorHasStopped) {
    State agent = stopped();
    agent.facts.settings.tiebreak = "bucket";
    agent.facts.record->rebuild = Rebuild{Ordinal{0}, disk().last, {}, "token"};
    agent.facts.record->replicas[Ordinal{1}].surviving = disk().last;
    agent.facts.record->given_up = {Ordinal{2}};
    agent.facts.rebuild_seen_at = agent.now;
    none_serves(agent, minutes(5));
    ASSERT_NE("X10", answer(turn_replica(agent)));
    agent.facts.peers[Ordinal{1}].report.reach = Reach{record().epoch, disk().last, {}};
    EXPECT_EQ("X10", answer(turn_replica(agent)));
}

TEST(TakeOverByTie, IsNotCancelledForEntriesThatTheLoserCouldNotCommit) {
    State agent = stopped(1);
    agent.facts.settings.tiebreak = "bucket";
    agent.facts.record->rebuild = Rebuild{Ordinal{0}, {Term{3}, LogIndex{599}}, {}, "token"};
    none_serves(agent, minutes(1));
    ASSERT_EQ("X14", answer(turn_replica(agent)));
    agent.facts.record->given_up = second;
    EXPECT_EQ("X15", answer(turn_replica(agent)));
}

TEST(ReturnOfAHalf, WaitsAfterTheSecondTakeOverInARow) {
    State agent = after(state(0, 2), TiebreakSet{"bucket"});
    asks_admission(agent, 1);
    note_new_epoch(agent);
    EXPECT_FALSE(return_is_delayed(agent, Ordinal{1}));
    note_new_epoch(agent);
    EXPECT_TRUE(return_is_delayed(agent, Ordinal{1}));
    agent.now = agent.now + agent.facts.settings.policy.quorum_lost_after;
    EXPECT_FALSE(return_is_delayed(agent, Ordinal{1}));
}

}  // namespace quorate::test::tiebreak
