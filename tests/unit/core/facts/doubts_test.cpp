// What agents report to each other about the members' content, and how long each report counts
// (S14, S15).
#include "core/facts/doubts.hpp"

#include <gtest/gtest.h>

#include "core/facts/growth.hpp"
#include "core/rules/readiness.hpp"
#include "core/step.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

constexpr Span believed = seconds(180);  // two heartbeats and two checks, as they are by default

// Agent 1 of three. It has compared nothing itself.
State hearing() { return test::state(1); }

State next_state(const State& state, Observation observation, Span passed = milliseconds(10)) {
    return test::observe(state, std::move(observation), passed).next;
}

ContentFound found(Span age, std::vector<std::uint32_t> doubted,
                   std::vector<std::uint32_t> agreed) {
    ContentFound found{Epoch{2}, Instant{age.us}, age, {}, {}};
    for (const std::uint32_t o : doubted)
        found.doubted.push_back(test::member_id(o));
    for (const std::uint32_t o : agreed)
        found.agreed.push_back(test::member_id(o));
    return found;
}

PeerReported reporting(std::uint32_t from, std::uint64_t sequence,
                       std::optional<ContentFound> content) {
    return {Ordinal{from}, {Lineage{"0c6e"}, 50 + from, sequence, {}, {}, {}, std::move(content)}};
}
PeerReported doubting(std::uint32_t from, std::uint64_t sequence, Span age = {}) {
    return reporting(from, sequence, found(age, {1}, {0, 2}));
}
PeerReported agreeing(std::uint32_t from, std::uint64_t sequence, Span age = {}) {
    return reporting(from, sequence, found(age, {}, {0, 1, 2}));
}

bool replica_1_is_ready(const State& state) { return is_ready(state, test::serving_status(1)); }

// All other members go on answering their probes while time passes.
State later(State state, Span passed) {
    for (std::uint32_t o = 0; o < 3; ++o)
        state = next_state(state, ReplicaProbed{Ordinal{o}, test::serving_status(o)}, Span{});
    state.now = state.now + passed;
    state.wake_at.reset();
    return state;
}

constexpr std::uint32_t silent = 0;  // in place of a hash: no answer

CommandEnded compared(const State& state, std::vector<std::uint32_t> hashes) {
    ContentCompared content{Revision{490}, {}};
    for (std::uint32_t o = 0; o < hashes.size(); ++o)
        content.hashes[Ordinal{o}] = {test::member_id(o), hashes[o] != silent, Revision{490},
                                      Revision{}, hashes[o]};
    return {state.last_command, Done{}, content};
}
State having_compared(State state, std::vector<std::uint32_t> hashes) {
    state.last_command.value += 1;
    state.in_flight[state.last_command] = {state.last_command, state.now + seconds(10),
                                           CompareContent{{Ordinal{0}, Ordinal{1}, Ordinal{2}}}};
    const CommandEnded ended = compared(state, std::move(hashes));
    return next_state(std::move(state), ended);
}

TEST(PeersDoubt, TakesReadinessFromTheMemberItNames) {
    const State state = hearing();
    ASSERT_TRUE(replica_1_is_ready(state));
    EXPECT_FALSE(replica_1_is_ready(next_state(state, doubting(0, 1))));
    EXPECT_TRUE(replica_1_is_ready(next_state(state, reporting(0, 1, found({}, {2}, {0, 1})))));
}

// After a clock went back, or at the start of a life, a peer's doubt may be older than this life.
TEST(PeersDoubt, MayBeOlderThanThisAgentsClock) {
    State state = hearing();
    const Span older = state.now - Instant{} + seconds(20);
    EXPECT_FALSE(replica_1_is_ready(next_state(std::move(state), doubting(0, 1, older))));
}

TEST(PeersDoubt, RemovesNoMemberAndIsNoDoubtOfThisAgent) {
    const State state = next_state(hearing(), doubting(0, 1));
    EXPECT_TRUE(state.facts.diverged.empty());
    EXPECT_EQ(state.facts.judged.verdict, HashVerdict::none);
    EXPECT_EQ(state.alarm.phase, AlarmPhase::clear);
    EXPECT_EQ(state.members.find(test::member_id(1))->phase, MemberPhase::voting);
}

TEST(PeersDoubt, LetsTheReplicasAfterItStart) {
    EXPECT_TRUE(awaits_peers(next_state(hearing(), doubting(0, 1)), test::serving_status(1)));
}

TEST(PeersDoubt, EndsWithALaterComparisonThatAgreesWhicheverAgentMadeIt) {
    const State state = next_state(hearing(), doubting(0, 1));
    EXPECT_TRUE(replica_1_is_ready(next_state(state, agreeing(0, 2)))) << "by the same agent";
    EXPECT_TRUE(replica_1_is_ready(next_state(state, agreeing(2, 1)))) << "by another";
    EXPECT_TRUE(replica_1_is_ready(having_compared(state, {7, 7, 7}))) << "by this one";
    EXPECT_FALSE(replica_1_is_ready(next_state(state, reporting(2, 1, found({}, {}, {0, 2})))))
        << "one that this member did not answer says nothing of it";
}

TEST(PeersDoubt, IsNotEndedByAnEarlierComparisonThatIsReportedLater) {
    const State state = next_state(hearing(), doubting(0, 1, seconds(5)));
    EXPECT_FALSE(replica_1_is_ready(next_state(state, agreeing(2, 1, seconds(20)))));
}

TEST(PeersDoubt, IsNotBroughtBackByAnEarlierComparisonThatIsReportedLater) {
    const State state = next_state(hearing(), agreeing(2, 1, seconds(5)));
    EXPECT_TRUE(replica_1_is_ready(next_state(state, doubting(0, 1, seconds(20)))));
}

TEST(PeersDoubt, IsNotBroughtBackByAReportThatWasOvertaken) {
    State state = next_state(hearing(), doubting(0, 7));
    state = next_state(state, agreeing(0, 9));
    EXPECT_TRUE(replica_1_is_ready(next_state(state, doubting(0, 8))));
}

TEST(PeersDoubt, IsNotTakenBackByAReportWithoutAResult) {
    State state = next_state(hearing(), doubting(0, 1));
    state = next_state(state, reporting(0, 2, std::nullopt));
    EXPECT_FALSE(replica_1_is_ready(state));
    PeerReported fresh = reporting(0, 1, std::nullopt);
    fresh.report.boot = 99;
    EXPECT_FALSE(replica_1_is_ready(next_state(state, fresh))) << "another life of that agent";
}

TEST(PeersDoubt, IsNotEndedByAComparisonThatItsMemberDidNotAnswer) {
    State state = next_state(hearing(), doubting(0, 1, seconds(9)));
    state = next_state(state, reporting(0, 2, found(seconds(1), {2}, {0})));
    EXPECT_FALSE(replica_1_is_ready(state));
    state = next_state(state, reporting(0, 3, found(seconds(1), {2}, {0})));
    EXPECT_FALSE(replica_1_is_ready(state)) << "reported again";
    EXPECT_TRUE(replica_1_is_ready(next_state(state, agreeing(0, 4)))) << "it answered";
    state = next_state(hearing(), doubting(0, 1, seconds(9)));
    state = next_state(state, agreeing(2, 1, seconds(5)));
    state = next_state(state, reporting(0, 2, found(seconds(1), {2}, {0})));
    EXPECT_TRUE(replica_1_is_ready(state))
        << "what another agent ended meanwhile does not come back";
}

TEST(PeersDoubt, EndsWhenThePeerFallsSilent) {
    const State state = next_state(hearing(), doubting(0, 1));
    EXPECT_FALSE(replica_1_is_ready(later(state, Span{believed.us - 1})));
    EXPECT_TRUE(replica_1_is_ready(later(state, believed)));
    const State again = next_state(later(state, seconds(100)), doubting(0, 2, seconds(100)));
    EXPECT_FALSE(replica_1_is_ready(later(again, Span{believed.us - 1})))
        << "reported again, it lasts";
}

TEST(PeersDoubt, IsNoOlderForAClockThatJumpedWhenItIsReportedAgain) {
    State state = next_state(hearing(), doubting(0, 1));
    state = next_state(state, agreeing(2, 1, seconds(20)));
    PeerReported again = doubting(0, 2);
    again.report.content->age = hours(1);
    EXPECT_FALSE(replica_1_is_ready(next_state(state, again)));
}

TEST(PeersDoubt, OfALaterComparisonIsNoOlderForAClockThatJumpedThanThatOfTheLast) {
    State state = next_state(hearing(), agreeing(2, 1, seconds(20)));
    state = next_state(state, doubting(0, 1));
    PeerReported later = doubting(0, 2, hours(1));
    EXPECT_FALSE(replica_1_is_ready(next_state(state, later)));
}

TEST(PeersDoubt, DoesNotEndInASleep) {
    State state = next_state(hearing(), doubting(0, 1));
    ASSERT_TRUE(state.wake_at);
    EXPECT_LE(*state.wake_at, state.now + state.facts.settings.policy.probe_period);
    state = next_state(state, TimerFired{}, hours(1));
    EXPECT_FALSE(replica_1_is_ready(state));
}

TEST(PeersDoubt, OutlivesALifeOfThisAgent) {
    State state = next_state(hearing(), doubting(0, 1));
    const Settings settings = state.facts.settings;
    state = next_state(state, AgentStarted{settings, 9, Lineage{"fresh"}});
    EXPECT_TRUE(peers_doubt(state, test::member_id(1)));
}

// Agent 2 found agreement. This agent was then away for 10 s, which its clock has missed, and
// agent 0 found a difference 5 s before this agent came back.
State back_with_a_clock_that_stood_still() {
    State state = next_state(hearing(), agreeing(2, 1));
    const Settings settings = state.facts.settings;
    state = next_state(state, AgentStarted{settings, 9, Lineage{"fresh"}});
    return next_state(state, doubting(0, 1, seconds(5)));
}

TEST(PeersDoubt, IsNotEndedByAnAgreementThatOnlyAnEarlierLifeReceived) {
    EXPECT_TRUE(peers_doubt(back_with_a_clock_that_stood_still(), test::member_id(1)));
}

TEST(PeersDoubt, IsNotEndedByThatAgreementAfterASleep) {
    const State woken = next_state(back_with_a_clock_that_stood_still(), TimerFired{}, hours(1));
    EXPECT_TRUE(peers_doubt(woken, test::member_id(1)));
}

TEST(PeersDoubt, IsNotEndedByAnOlderAgreementThatIsReportedAgain) {
    PeerReported again = agreeing(2, 2);
    again.report.content->age = seconds(10);
    EXPECT_TRUE(
        peers_doubt(next_state(back_with_a_clock_that_stood_still(), again), test::member_id(1)));
}

TEST(PeersDoubt, IsNotTakenBackByAResultOfAnEarlierEpoch) {
    PeerReported older = agreeing(0, 2);
    older.report.content->epoch = Epoch{1};
    EXPECT_FALSE(replica_1_is_ready(next_state(next_state(hearing(), doubting(0, 1)), older)));
}

TEST(PeersDoubt, OfAnotherEpochLineageOrMemberIsNone) {
    const auto ready_after = [](const auto& change) {
        PeerReported reported = doubting(0, 1);
        change(reported.report);
        return replica_1_is_ready(next_state(hearing(), reported));
    };
    EXPECT_FALSE(ready_after([](PeerReport&) {}));
    EXPECT_TRUE(ready_after([](PeerReport& r) { r.content->epoch = Epoch{1}; }));
    EXPECT_TRUE(ready_after([](PeerReport& r) { r.lineage = Lineage{"beef"}; }));
    EXPECT_TRUE(ready_after([](PeerReport& r) { r.content->doubted = {MemberId{5}}; }));
}

TEST(OwnFinding, NamesTheMembersThatWereCompared) {
    const State all = having_compared(hearing(), {7, 7, 7});
    const auto reported = own_finding(all, all.now + seconds(4));
    ASSERT_TRUE(reported);
    EXPECT_EQ(reported->agreed, found({}, {}, {0, 1, 2}).agreed);
    EXPECT_TRUE(reported->doubted.empty());
    EXPECT_EQ(reported->age, seconds(4));
    EXPECT_EQ(reported->epoch, Epoch{2});
    const State one = having_compared(hearing(), {7, 8, 7});
    const auto minority = own_finding(one, one.now);
    ASSERT_TRUE(minority);
    EXPECT_EQ(minority->doubted, found({}, {1}, {}).doubted);
    EXPECT_EQ(minority->agreed, found({}, {}, {0, 2}).agreed);
    const State two = having_compared(hearing(), {7, 8});
    const auto undecided = own_finding(two, two.now);
    ASSERT_TRUE(undecided);
    EXPECT_EQ(undecided->doubted, found({}, {0, 1}, {}).doubted)
        << "no majority shows which member is right";
    EXPECT_TRUE(undecided->agreed.empty());
}

// A verdict about others says nothing about a member that did not answer (swarm 12426).
TEST(OwnFinding, StillDoubtsAMemberThatDidNotAnswerSince) {
    State four = hearing();
    four.facts.own_list = four.facts.list = test::list_of(4);
    const State before = having_compared(four, {7, 7, 7, 8});
    const State state = having_compared(before, {7, 9, 7, silent});
    EXPECT_EQ(HashVerdict::minority, state.facts.judged.verdict);
    EXPECT_EQ(own_finding(state, state.now)->doubted, found({}, {1, 3}, {}).doubted);
    EXPECT_FALSE(state.facts.diverged.contains(test::member_id(3))) << "it is accused no more";
    const State again = having_compared(state, {7, 9, 7, silent});
    EXPECT_EQ(own_finding(again, again.now)->doubted, found({}, {1, 3}, {}).doubted);
    const State agreed = next_state(state, reporting(2, 1, found({}, {}, {0, 3})));
    EXPECT_EQ(own_finding(agreed, agreed.now)->doubted, found({}, {1}, {}).doubted)
        << "another agent found that it agrees";
    const State all = having_compared(state, {7, 7, 7, 7});
    EXPECT_TRUE(own_finding(all, all.now)->doubted.empty());
}

TEST(OwnFinding, IsBelievedOfTheOwnMember) {
    const State before = having_compared(hearing(), {7, 8, 7, 7});
    EXPECT_FALSE(replica_1_is_ready(before));
    const State state = having_compared(before, {7, silent, 8, 7});
    EXPECT_FALSE(replica_1_is_ready(state));
    EXPECT_TRUE(replica_1_is_ready(having_compared(state, {7, 7, 8, 7})));
}

// After a jump of the clock the doubt looked older than an agreement before it (swarm 2265).
TEST(OwnFinding, ADoubtIsNoOlderThanTheSleepAfterIt) {
    State state = having_compared(hearing(), {7, 8, 7});
    const Instant awake = state.now + hours(1);
    state.wake_at = state.now + seconds(1);
    EXPECT_EQ(own_finding(state, awake)->age, Span{}) << "it has not taken an event since";
    state.wake_at.reset();
    state.facts.slept_at = awake;
    const auto reported = own_finding(state, awake + seconds(2));
    ASSERT_TRUE(reported);
    EXPECT_EQ(reported->age, seconds(2));
    EXPECT_EQ(reported->doubted, found({}, {1}, {}).doubted);
    EXPECT_TRUE(reported->agreed.empty()) << "another may have been doubted meanwhile";
    State equal = having_compared(hearing(), {7, 7, 7});
    equal.facts.slept_at = awake;
    EXPECT_EQ(own_finding(equal, awake)->age, hours(1)) << "it may have slept";
}

TEST(OwnFinding, IsNoneWhileTheseVotersWereNotCompared) {
    EXPECT_FALSE(own_finding(hearing(), test::now));
    EXPECT_FALSE(own_finding(having_compared(hearing(), {7}), test::now));
    const auto after_a_removal = [](State state) {
        EXPECT_TRUE(own_finding(state, state.now));
        state = next_state(state, MembersSeen{test::list_of(3)});
        state = next_state(state, MembersSeen{test::list_of(2)});
        return own_finding(state, state.now);
    };
    EXPECT_FALSE(after_a_removal(having_compared(hearing(), {7, 7, 7}))) << "of the voters before";
    // The next comparison may come to nothing (swarm 38000057328).
    EXPECT_TRUE(after_a_removal(having_compared(hearing(), {7, 8, 7}))) << "one still differs";
}

// After a removal the agent forgot that the members that were left differ, and reported itself
// ready until the next comparison (swarm 24000075930).
TEST(OwnFinding, OutlivesTheRemovalOfAnotherMember) {
    State state = hearing();
    state.facts.own_list = state.facts.list = test::list_of(3);
    state = having_compared(state, {7, 8, silent});
    ASSERT_FALSE(replica_1_is_ready(state));
    state = next_state(state, MembersSeen{test::list_of(2)});
    EXPECT_FALSE(replica_1_is_ready(state));
    EXPECT_EQ(Instant{}, state.facts.hashes_at) << "compares them at once";
    EXPECT_TRUE(doubted(next_state(state, MembersSeen{test::list_of(1)}).facts).empty())
        << "one that is left alone differs from no other";
    EXPECT_TRUE(replica_1_is_ready(having_compared(state, {7, 7})));
}

TEST(OwnFinding, IsNotEndedByAComparisonThatNoOtherMemberAnswered) {
    State state = hearing();
    state.facts.own_list = state.facts.list = test::list_of(3);
    state = next_state(having_compared(state, {7, 8, silent}), MembersSeen{test::list_of(2)});
    EXPECT_FALSE(replica_1_is_ready(having_compared(state, {silent, 8})));
}

// Journals of releases whose agents sent no reports to each other must keep their facts.
TEST(OwnFinding, IsNotKeptWhereAgentsSendNoReports) {
    State state = hearing();
    state.facts.settings.policy.peers_wait = {};
    EXPECT_TRUE(having_compared(state, {7, 7, 7}).facts.compared.empty());
}

TEST(WithoutGrowth, AComparisonThatFoundTheSameIsNoNews) {
    const auto without = [](const PeerReported& reported) {
        return without_growth(reported.report);
    };
    EXPECT_EQ(without(agreeing(0, 1, seconds(1))), without(agreeing(0, 2, seconds(2))));
    EXPECT_NE(without(agreeing(0, 1)), without(doubting(0, 1)));
}

// Another agent may have ended the doubt in between, for the agents that got its report.
TEST(WithoutGrowth, AComparisonThatFindsTheSameDoubtAgainIsNews) {
    const auto without = [](const PeerReported& reported) {
        return without_growth(reported.report);
    };
    EXPECT_NE(without(doubting(0, 1, seconds(1))), without(doubting(0, 2, seconds(2))));
    PeerReported later = doubting(0, 1, seconds(1));
    later.report.content->age = seconds(9);
    EXPECT_EQ(without(doubting(0, 1, seconds(1))), without(later)) << "the same one";
}

}  // namespace
}  // namespace quorate
