// One status from the answers of several agents.
#include "adapters/status/merge.hpp"

#include <gtest/gtest.h>

#include "adapters/status/claims.hpp"
#include "adapters/status/status_json.hpp"
#include "core/rules/backup/witness.hpp"
#include "tests/unit/cli/healthy_agents.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

using namespace agent;

std::vector<AgentStatus> answers(std::uint32_t replicas) { return test::healthy_agents(replicas); }

Known desired(std::uint32_t replicas) { return {.desired = replicas}; }

ClusterStatus with_claims(ClusterStatus status) {
    add_claims(status);
    return status;
}

TEST(Merge, AllVotersReadyIsSteady) {
    const ClusterStatus status = merge(desired(3), answers(3));
    EXPECT_EQ(status.phase, Phase::steady);
    EXPECT_EQ(status.members.size(), 3U);
    EXPECT_EQ(status.members[2].agent->pid, 1'002);
}

TEST(Merge, AMemberOfAnotherClusterIsNotSteady) {
    auto reported = answers(3);
    reported[2].self.member_id = MemberId{0xbad};
    EXPECT_NE(merge(desired(3), reported).phase, Phase::steady);
}

// Replica 0 was rebuilt, and the two others have written their own record more often.
TEST(Merge, MembersOfTwoClustersAreNotCountedTogether) {
    auto reported = answers(3);
    reported[0] = answers(1)[0];
    reported[0].self.member_id = reported[0].view.members[0].member_id = MemberId{0xb0};
    reported[0].view.epoch = Epoch{2};
    reported[0].view.record_revision = {5};
    const ClusterStatus status = merge(desired(3), reported);
    EXPECT_EQ(status.epoch, Epoch{2});
    EXPECT_EQ(std::ranges::count_if(status.members, serves_clients), 1);
    EXPECT_EQ(status.problems.size(), 2U);
}

TEST(Merge, AMemberThatAReplicaRunsIsNoOtherMember) {
    auto reported = answers(3);
    reported[0].view.other_members = {{reported[2].self.member_id}, {MemberId{0xbad}}};
    const ClusterStatus status = merge(desired(3), reported);
    ASSERT_EQ(status.other_members.size(), 1U);
    EXPECT_EQ(status.other_members[0].member_id, MemberId{0xbad});
}

TEST(Merge, ASteadyClusterWithAProblemIsNotHealthy) {
    ClusterStatus status = with_claims(merge(desired(3), answers(3)));
    EXPECT_TRUE(has_come({"healthy", {}}, status));
    status.problems.emplace_back();
    EXPECT_FALSE(has_come({"healthy", {}}, status));
}

TEST(Merge, AnAgentThatDoesNotAnswerIsNotSteady) {
    auto reported = answers(3);
    reported.pop_back();
    EXPECT_EQ(merge(desired(3), reported).phase, Phase::degraded);
    EXPECT_EQ(merge(desired(3), reported).members.size(), 3U);
}

TEST(Merge, AReplicaWithoutAnAgentIsNotReadyButItsMemberServes) {
    auto reported = answers(3);
    reported.pop_back();
    const MemberReport silent = merge(desired(3), reported).members[2];
    EXPECT_EQ(silent.ready, false);
    EXPECT_TRUE(serves_clients(silent));
}

TEST(Merge, APlanNamesTheRevisionOfASurvivorOnlyIfItsEtcdAnswers) {
    auto reported = answers(3);
    reported[2].self.raft_index = {};
    const MemberReports members = merge(desired(3), reported).members;
    RecoveryPlan plan;
    plan.survivors = {{Ordinal{0}, {Term{2}, LogIndex{9}}}, {Ordinal{2}, {Term{2}, LogIndex{8}}}};
    EXPECT_EQ(render_survivors(plan, members),
              "survivors, best first:\n"
              "  replica 0  revision 5  term 2  index 9\n"
              "  replica 2  revision unknown (no answer from its etcd)  term 2  index 8\n");
}

TEST(RebuildLoss, IsNoneOnlyIfEveryWitnessAgrees) {
    const Revision five{5}, six{6};
    EXPECT_EQ(loss_of_rebuild({false, five, true, five}), RebuildLoss::none);
    EXPECT_EQ(loss_of_rebuild({false, std::nullopt, false}), RebuildLoss::none);
    EXPECT_EQ(loss_of_rebuild({false, five, true, six}), RebuildLoss::certain);
    EXPECT_EQ(loss_of_rebuild({true, five, true, six}), RebuildLoss::certain);
    EXPECT_EQ(loss_of_rebuild({true, six, true, five}), RebuildLoss::possible);
    EXPECT_EQ(loss_of_rebuild({false, five, true, std::nullopt}), RebuildLoss::unknown);
    EXPECT_EQ(loss_of_rebuild({false, std::nullopt, true, five}), RebuildLoss::unknown);
    EXPECT_EQ(
        loss_of_rebuild(
            {.record_allows_loss = false, .has_backup = false, .has_unexpected_volume = true}),
        RebuildLoss::unknown);
}

TEST(Merge, OwnNewsWinOverWhatOthersSaw) {
    auto reported = answers(3);
    reported[2].self.ready = false;
    reported[2].self.phase = "setting-aside";
    const ClusterStatus status = merge(desired(3), reported);
    EXPECT_EQ(status.members[2].ready, false);
    EXPECT_EQ(status.members[2].phase, "setting-aside");
    EXPECT_EQ(status.phase, Phase::degraded);
}

TEST(Merge, TheBuildsAreListedOnlyWhileTheyDiffer) {
    auto answers = test::healthy_agents(3);
    EXPECT_EQ(render_status(merge({}, answers), Colour::none).find("builds"), std::string::npos);
    answers[1].self.agent->build = "0.2.0 abcdef12";
    const std::string text = render_status(merge({}, answers), Colour::none);
    EXPECT_NE(text.find("  quorate-0, quorate-2: an earlier build, which does not report its "
                        "version\n  quorate-1: 0.2.0 abcdef12\n"),
              std::string::npos)
        << text;
}

// The program that prints the status can look it up all the same.
TEST(Merge, AReplicaThatOnePeerCannotLookUpDoesNotResolve) {
    auto answers = test::healthy_agents(3);
    EXPECT_EQ(render_status(merge({}, answers), Colour::none).find("DNS"), std::string::npos);
    answers[2].view.members[1].resolves = false;
    const std::string text = render_status(merge({}, answers), Colour::none);
    EXPECT_NE(text.find("other replicas cannot resolve the DNS name of: quorate-1\n"),
              std::string::npos)
        << text;
}

TEST(Merge, AReplicaWithAnEtcdThatDoesNotStayUpIsNamedWithTheReason) {
    auto answers = test::healthy_agents(3);
    answers[1].self.agent->etcd_exit = "etcd exited with status 1: discovery failed";
    const std::string text = render_status(merge({}, answers), Colour::none);
    EXPECT_NE(text.find("quorate-1: etcd exited with status 1: discovery failed\n"),
              std::string::npos)
        << text;
}

TEST(Merge, ACertificateThatHasExpiredIsSaidAndTheClusterIsNotSteady) {
    auto answers = test::healthy_agents(3);
    answers[1].self.agent->certificate =
        NextStep{"certificate peer.crt expired 2026-11-21T07:46:57Z"};
    answers[1].self.ready = false;
    const ClusterStatus status = merge(desired(3), answers);
    EXPECT_EQ(status.phase, Phase::degraded);
    const std::string text = render_status(status, Colour::none);
    EXPECT_NE(text.find("quorate-1: certificate peer.crt expired 2026-11-21T07:46:57Z\n"),
              std::string::npos)
        << text;
}

TEST(Merge, MembershipIsNotAnAgentsOwnToSay) {
    auto reported = answers(3);
    reported[2].self.ready = false;
    reported[2].self.role = Role::none;
    EXPECT_EQ(merge(desired(3), reported).members[2].role, Role::voter);
}

TEST(Merge, ALearnerOrAnotherNumberOfVotersIsNotSteady) {
    auto reported = answers(3);
    for (AgentStatus& one : reported)
        one.view.learners = 1;
    EXPECT_EQ(merge(desired(3), reported).phase, Phase::degraded);
    EXPECT_EQ(merge(desired(5), answers(3)).phase, Phase::degraded);
    EXPECT_EQ(merge(desired(1), answers(3)).phase, Phase::degraded);
}

TEST(Merge, AnAgentOnItsWayOutIsNotSteady) {
    Known known = desired(1);
    known.agents = {Ordinal{0}, Ordinal{1}};
    EXPECT_EQ(merge(known, answers(1)).phase, Phase::degraded);
    known.agents = {Ordinal{0}};
    EXPECT_EQ(merge(known, answers(1)).phase, Phase::steady);
}

TEST(Merge, WorkInHandIsNamed) {
    auto reported = answers(3);
    reported[0].view.phase = Phase::growing;
    EXPECT_EQ(merge(desired(3), reported).phase, Phase::growing);
    reported[0].view.phase = Phase::following;
    reported[0].view.repair = ChangePhase::verifying;
    EXPECT_EQ(merge(desired(3), reported).phase, Phase::degraded);
}

TEST(Merge, OneThatParkedTheClusterComesBeforeOneThatParkedItself) {
    auto reported = answers(3);
    reported[0].view.parked = ParkedReport{.replica = Ordinal{0}, .reason = "own"};
    reported[1].view.parked = ParkedReport{.reason = "all"};
    const ClusterStatus status = merge(desired(3), reported);
    EXPECT_EQ(status.phase, Phase::parked);
    EXPECT_EQ(status.parked->reason, "all");
}

TEST(Merge, AReplicaThatParkedItselfComesBeforeTheQuorumThatIsLostWithoutIt) {
    auto reported = answers(3);
    reported[0].view.parked = ParkedReport{.reason = "lost"};
    reported[0].view.quorum_lost = true;
    reported[1].view.parked = ParkedReport{.replica = Ordinal{1}, .reason = "own"};
    EXPECT_EQ(merge(desired(3), reported).parked->reason, "own");
}

TEST(Merge, QuorumIsNotLostWhileAMemberServes) {
    auto reported = answers(3);
    reported[0].view.quorum_lost = true;
    EXPECT_EQ(merge(desired(3), reported).quorum_lost, false);
    for (AgentStatus& one : reported) {
        one.view.quorum_lost = true;
        one.self.ready = false;
    }
    EXPECT_EQ(merge(desired(3), reported).quorum_lost, true);
    EXPECT_EQ(merge(desired(3), reported).phase, Phase::quorum_lost);
}

TEST(Merge, ZeroDesiredIsPausedAndKeepsItsLineage) {
    Known known = desired(0);
    known.record = ClusterRecord{};
    known.record->lineage = Lineage{"L"};
    const ClusterStatus status = merge(known, {});
    EXPECT_EQ(status.phase, Phase::paused);
    EXPECT_EQ(status.lineage, Lineage{"L"});
    EXPECT_TRUE(status.members.empty());
}

TEST(Merge, AnAgentThatKnowsNothingYetIsLeftOut) {
    EXPECT_FALSE(agent::status_in(agent::status_text(std::nullopt)));
    EXPECT_FALSE(agent::status_in("7"));
    EXPECT_TRUE(agent::status_in(status_text(answers(1)[0])));
}

std::vector<AgentStatus> naming(std::uint32_t holder, const std::vector<std::uint32_t>& tellers) {
    std::vector<AgentStatus> all = answers(3);
    for (const std::uint32_t teller : tellers)
        all[teller].view.authority = Ordinal{holder};
    return all;
}

TEST(Merge, AuthorityIsReportedByTheHolder) {
    EXPECT_EQ(lease_holder_in(naming(1, {1})), Ordinal{1});
    EXPECT_EQ(lease_holder_in(answers(3)), std::nullopt);
}

TEST(Merge, AuthorityThatItsHolderGaveBackIsFreeHoweverLongAnotherRemembersIt) {
    EXPECT_EQ(lease_holder_in(naming(1, {0, 2})), std::nullopt);
}

TEST(Merge, PeersReportAHolderThatDoesNotAnswer) {
    std::vector<AgentStatus> all = naming(1, {0});
    all.erase(all.begin() + 1);
    EXPECT_EQ(lease_holder_in(all), Ordinal{1});
}

TEST(Await, ALostQuorumStaysLostWhileParked) {
    auto reported = answers(1);
    reported[0].self.ready = false;
    reported[0].view.quorum_lost = true;
    reported[0].view.parked = ParkedReport{.reason = "r"};
    const ClusterStatus status = merge(desired(3), reported);
    EXPECT_TRUE(has_come({"quorum-lost", std::nullopt}, status));
    EXPECT_TRUE(has_come({"parked", std::nullopt}, status));
    EXPECT_FALSE(has_come({"steady", std::nullopt}, status));
}

TEST(Await, AClusterServesWithOneMemberOnceItsRebuildHasEnded) {
    ClusterStatus status = merge(desired(3), answers(3));
    for (const std::size_t lost : {1U, 2U})
        status.members[lost].ready = status.members[lost].serves_without_agent = false;
    status.phase = agent::Phase::rebuilding;
    EXPECT_FALSE(has_come({"serving", std::nullopt}, status));
    status.phase = agent::Phase::degraded;
    EXPECT_TRUE(has_come({"serving", std::nullopt}, status));
    status.members[0].ready = false;
    EXPECT_FALSE(has_come({"serving", std::nullopt}, status));
}

TEST(Await, TheNumberMustBeTheDesiredOne) {
    const ClusterStatus status = merge(desired(3), answers(3));
    EXPECT_TRUE(has_come({"steady", 3}, status));
    EXPECT_FALSE(has_come({"steady", 5}, status));
}

TEST(Render, BeginsWithHowManyServeAndMayFail) {
    agent::ClusterStatus status = merge(desired(3), answers(3));
    const auto summary = [&] { return render_summary(with_claims(status), Colour::none); };
    EXPECT_TRUE(summary().starts_with("healthy: 3 of 3 serve, one may fail")) << summary();
    status.phase = agent::Phase::degraded;
    status.members[2].ready = false;
    EXPECT_TRUE(summary().starts_with("degraded: 2 of 3 serve, none may fail")) << summary();
    status.members[2].role = agent::Role::none;
    EXPECT_NE(summary().find("none may fail"), std::string::npos) << "it may still vote";
}

TEST(Render, SaysWhyAClusterIsDegradedWhileAllServe) {
    agent::ClusterStatus status = merge(desired(3), answers(3));
    status.phase = agent::Phase::degraded;
    status.members[2].ready = false;
    status.members[2].serves_without_agent = true;
    const std::string summary = render_summary(status, Colour::none);
    EXPECT_TRUE(summary.starts_with("degraded: 3 of 3 serve")) << summary;
    EXPECT_TRUE(summary.contains("; 1 has no agent")) << summary;
}

TEST(Render, NamesAnOutageBeforeTheQuorumCountsAsLost) {
    agent::ClusterStatus status = merge(desired(3), answers(3));
    status.phase = agent::Phase::degraded;
    for (MemberReport& member : status.members)
        member.ready = member.serves_without_agent = false;
    status.problems.emplace_back().topic = Topic::outage;
    const std::string summary = render_summary(status, Colour::none);
    EXPECT_TRUE(summary.starts_with("degraded: 0 of 3 serve, no quorum is reachable")) << summary;
}

TEST(Render, LetsNoServerFailUntilTheThirdCountsForTheRecord) {
    agent::Known known = desired(3);
    const auto summary = [&] {
        return render_summary(with_claims(merge(known, answers(3))), Colour::none);
    };
    known.acceptors = {Ordinal{0}, Ordinal{1}};
    EXPECT_TRUE(summary().starts_with("growing: 3 of 3 serve, none may fail")) << summary();
    known.acceptors.push_back(Ordinal{2});
    EXPECT_TRUE(summary().starts_with("healthy: 3 of 3 serve, one may fail")) << summary();
}

TEST(Render, LetsNoServerFailWhileAnotherServesWithoutItsAgent) {
    agent::Known known = desired(3);
    known.acceptors = {Ordinal{0}, Ordinal{1}, Ordinal{2}};
    agent::ClusterStatus status = merge(known, answers(3));
    status.members[2].agent.reset();
    status.members[2].serves_without_agent = true;
    status.members[2].ready = false;
    EXPECT_NE(render_summary(status, Colour::none).find("3 of 3 serve, none may fail"),
              std::string::npos);
}

TEST(Render, NamesAMissingQuorumInTheFirstLineOfAParkedCluster) {
    agent::ClusterStatus status = merge(desired(3), answers(3));
    status.phase = agent::Phase::parked;
    EXPECT_EQ(render_summary(status, Colour::none).find("quorum"), std::string::npos);
    status.quorum_lost = true;
    EXPECT_NE(render_summary(status, Colour::none).find("no quorum"), std::string::npos);
}

TEST(Render, CallsNoClusterWithAProblemHealthy) {
    agent::ClusterStatus status = with_claims(merge(desired(3), answers(3)));
    status.problems.emplace_back();
    EXPECT_TRUE(render_summary(status, Colour::none).starts_with("steady:"));
}

TEST(Render, ShowsIdsOnlyIfAskedTo) {
    const agent::ClusterStatus status = merge(desired(3), answers(3));
    for (const char* word : {"lineage", "MEMBER", " a1 "}) {
        EXPECT_EQ(render_status(status, Colour::none).find(word), std::string::npos);
        EXPECT_NE(render_status(status, Colour::none, "", Detail::verbose).find(word),
                  std::string::npos);
    }
}

std::string status_with_releases(const std::vector<std::pair<std::string, std::string>>& releases) {
    ClusterStatus status = merge(desired(3), answers(3));
    for (std::size_t i = 0; i < releases.size(); ++i)
        std::tie(status.members[i].etcd_version, status.members[i].storage_version) = releases[i];
    return render_status(status, Colour::none);
}

TEST(Render, NamesBothWaysOutOfAPreparedDowngrade) {
    const std::string text =
        status_with_releases({{"3.7.3", "3.6"}, {"3.7.3", "3.6"}, {"3.7.2", "3.6"}});
    EXPECT_NE(text.find("to go on: quorate upgrade --etcd 3.6\n"), std::string::npos) << text;
    EXPECT_NE(text.find("to cancel it: quorate upgrade --etcd 3.7\n"), std::string::npos) << text;
}

TEST(Render, TakesNoOtherReleasesForAPreparedDowngrade) {
    for (const std::string& text :
         {status_with_releases({{"3.7.3", "3.7"}, {"3.7.3", "3.7"}, {"3.7.3", "3.7"}}),
          status_with_releases({{"3.7.3", "3.6"}, {"3.7.3", "3.6"}, {"3.6.16", "3.6"}}),
          status_with_releases({{"3.5.35", ""}, {"3.5.35", ""}, {"3.5.35", ""}})})
        EXPECT_EQ(text.find("downgrade"), std::string::npos) << text;
}

TEST(Render, ShowsLeaderAndLag) {
    const std::string text = render_status(merge(desired(3), answers(3)), Colour::none);
    EXPECT_NE(text.find("quorate-1  leader  serving  yes    0    5"), std::string::npos) << text;
    EXPECT_NE(text.find("quorate-2  voter   serving  yes    2    5"), std::string::npos) << text;
    EXPECT_EQ(text.find('\x1b'), std::string::npos);
    EXPECT_EQ(text.find("CONTROL-PLANE"), std::string::npos);
}

TEST(Render, ShowsControlPlanesWhereThereAreSome) {
    std::vector<AgentStatus> reported = answers(3);
    reported[0].self.agent->control_plane = ControlPlaneReport{true, 7};
    reported[1].self.agent->control_plane = ControlPlaneReport{false, 0, 1, "x"};
    const std::string text = render_status(merge(desired(3), reported), Colour::none);
    EXPECT_NE(text.find("CLIENT               CONTROL-PLANE\n"), std::string::npos) << text;
    EXPECT_NE(text.find("https://127.0.0.1:1  runs\n"), std::string::npos) << text;
    EXPECT_NE(text.find("https://127.0.0.1:1  down, 1 exit\n"), std::string::npos) << text;
    EXPECT_NE(text.find("https://127.0.0.1:1  -\n"), std::string::npos) << text;
}

}  // namespace
}  // namespace quorate::cli
