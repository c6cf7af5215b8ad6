// What adapters ask the core about etcd's port, the first process of a pod, and a CA.
#include <gtest/gtest.h>

#include "core/rules/ca_steps.hpp"
#include "core/rules/client_port.hpp"
#include "core/rules/content.hpp"
#include "core/rules/first_process.hpp"

namespace quorate {
namespace {

TEST(OwnMemberIsReplaced, FromTheEndOfItsEtcdUntilTheNextOneVotes) {
    State state;
    MemberStatus own;
    state.replica.phase = ReplicaPhase::serving;
    EXPECT_FALSE(own_member_is_replaced(state, own, false));
    state.replica.phase = ReplicaPhase::setting_aside;
    EXPECT_TRUE(own_member_is_replaced(state, own, false));
    state.replica.phase = ReplicaPhase::serving;
    state.facts.etcd_running = true;
    EXPECT_TRUE(own_member_is_replaced(state, own, true));
    own.answers = own.learner = true;
    EXPECT_TRUE(own_member_is_replaced(state, own, false));
    own.learner = false;
    EXPECT_FALSE(own_member_is_replaced(state, own, true));
}

TEST(OtherLeader, IsNotThatOfASecondCluster) {
    Facts facts;
    facts.record.emplace().cluster_id = ClusterId{7};
    MemberStatus& status = facts.probes[Ordinal{1}].status;
    status.serves = true;
    status.member_id = status.leader = MemberId{5};
    status.cluster_id = ClusterId{8};
    EXPECT_EQ(other_leader(facts), std::nullopt);
    status.cluster_id = ClusterId{7};
    EXPECT_EQ(other_leader(facts), Ordinal{1});
}

TEST(Drain, OnlyAMemberThatIsScaledAwayAndStillVotesClosesItsPortFirst) {
    RemoveMember remove;
    MemberStatus status;
    status.member_id = remove.member_id = MemberId{5};
    status.answers = true;
    EXPECT_TRUE(is_drained_before(remove, Ordinal{2}, status, Desired{2}, true));
    EXPECT_FALSE(is_drained_before(remove, Ordinal{2}, status, Desired{3}, true));
    EXPECT_FALSE(is_drained_before(remove, Ordinal{2}, status, Desired{2}, false));
}

TEST(PlannedStop, CutsStreamsOnlyAfterLoopbackClientsAndRequestsHadTheirTime) {
    StoppingPort port{2, 1, true, true, true};
    EXPECT_EQ(next_stop_step(port), StopStep::wait_anew);
    port.serves_loopback_clients = port.requests_had_time = false;
    EXPECT_EQ(next_stop_step(port), StopStep::wait);
    port.requests_had_time = true;
    EXPECT_EQ(next_stop_step(port), StopStep::cut_streams);
    port.has_clients = false;
    EXPECT_EQ(next_stop_step(port), StopStep::let_it_end);
}

TEST(InitialCheck, IsReplacedOnlyIfEveryOtherVoterAgrees) {
    ContentHash own;
    own.answered = true;
    SmallMap<Ordinal, ContentHash> theirs;
    theirs[Ordinal{1}] = own;
    EXPECT_FALSE(replaces_initial_check(own, theirs, 2));
    theirs[Ordinal{2}] = own;
    EXPECT_TRUE(replaces_initial_check(own, theirs, 2));
    ++theirs[Ordinal{2}].hash;
    EXPECT_FALSE(replaces_initial_check(own, theirs, 2));
}

TEST(FirstProcess, KeepsTheContainerWhileEtcdRuns) {
    AgentEnds ends;
    EXPECT_EQ(after_agent_end(ends, {.code = 1, .etcd_runs = true}), AfterAgent::start_next_agent);
    EXPECT_EQ(after_agent_end(ends, {.code = 1}), AfterAgent::end_container);
}

TEST(FirstProcess, HidesThreeKillsInARowFromTheKubelet) {
    AgentEnds ends;
    for (int kill = 0; kill < 3; ++kill)
        EXPECT_EQ(after_agent_end(ends, {.code = 137}), AfterAgent::start_next_agent);
    EXPECT_EQ(after_agent_end(ends, {.code = 137}), AfterAgent::end_container);
}

TEST(FirstProcess, StopsEtcdItselfOnlyAfterThreeAgentsHaveFailedTo) {
    AgentEnds ends;
    const AgentEnd end{.code = 1, .etcd_runs = true, .pod_is_ending = true};
    for (int agent = 0; agent < 3; ++agent)
        EXPECT_EQ(after_agent_end(ends, end), AfterAgent::start_last_agent);
    EXPECT_EQ(after_agent_end(ends, end), AfterAgent::stop_etcd);
}

TEST(CaSteps, TheNextCaSignsOnlyAfterAllMembersTrustIt) {
    const CaRolloutRole begins{.begins = true};
    EXPECT_EQ(next_ca_step(CaStage::settled, begins, false), CaStep::trust_next);
    EXPECT_EQ(next_ca_step(CaStage::next_is_trusted, begins, false), CaStep::none);
    EXPECT_EQ(next_ca_step(CaStage::next_is_trusted, begins, true), CaStep::sign_by_next);
}

}  // namespace
}  // namespace quorate
