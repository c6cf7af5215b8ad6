// One status from the answers of several agents.
#include "tools/quorate/merge.hpp"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

Json member(std::uint32_t ordinal) {
    return {{"ordinal", ordinal},
            {"name", "quorate-" + std::to_string(ordinal)},
            {"member_id", "id" + std::to_string(ordinal)},
            {"role", "voter"},
            {"leader", ordinal == 1},
            {"phase", "voting"},
            {"ready", true},
            {"client_url", "https://127.0.0.1:1"},
            {"peer_url", "https://127.0.0.1:2"},
            {"agent_pid", nullptr},
            {"etcd_pid", nullptr},
            {"revision", 5},
            {"raft_term", 2},
            {"raft_index", 100 - ordinal},
            {"db_size_bytes", 20480},
            {"etcd_version", "3.4.23"}};
}

// The answer of the agent of replica `ordinal`, in a healthy cluster of `replicas`.
Json answer(std::uint32_t ordinal, std::uint32_t replicas) {
    Json self = member(ordinal);
    self["phase"] = "serving";
    self["agent_pid"] = 1'000 + ordinal;
    self["etcd_pid"] = 2'000 + ordinal;
    self["awaits_peers"] = false;
    Json view = {{"event", 10},
                 {"lineage", "L"},
                 {"epoch", 1},
                 {"stage", "formed"},
                 {"record_revision", 9},
                 {"desired", replicas},
                 {"authority", nullptr},
                 {"cluster_phase", "following"},
                 {"quorum_lost", false},
                 {"repair", "idle"},
                 {"parked", nullptr},
                 {"last_decision", nullptr},
                 {"voters", replicas},
                 {"learners", 0},
                 {"members", Json::array()}};
    for (std::uint32_t i = 0; i < replicas; ++i)
        view["members"].push_back(member(i));
    return {{"self", self}, {"view", view}};
}

std::vector<Json> answers(std::uint32_t replicas) {
    std::vector<Json> all;
    for (std::uint32_t i = 0; i < replicas; ++i)
        all.push_back(answer(i, replicas));
    return all;
}

Known desired(std::uint32_t replicas) { return {.desired = replicas}; }

TEST(Merge, AllVotersReadyIsSteady) {
    const Json status = merge(desired(3), answers(3));
    EXPECT_EQ(status["phase"], "steady");
    EXPECT_EQ(status["members"].size(), 3U);
    EXPECT_EQ(status["members"][2]["agent_pid"], 1'002);
}

TEST(Merge, AnAgentThatDoesNotAnswerIsNotSteady) {
    auto reported = answers(3);
    reported.pop_back();
    EXPECT_EQ(merge(desired(3), reported)["phase"], "degraded");
    EXPECT_EQ(merge(desired(3), reported)["members"].size(), 3U);
}

TEST(Merge, AReplicaWithoutAnAgentIsNotReadyButItsMemberServes) {
    auto reported = answers(3);
    reported.pop_back();
    const Json silent = merge(desired(3), reported)["members"][2];
    EXPECT_EQ(silent["ready"], false);
    EXPECT_TRUE(serves_clients(silent));
}

TEST(Merge, OwnNewsWinOverWhatOthersSaw) {
    auto reported = answers(3);
    reported[2]["self"]["ready"] = false;
    reported[2]["self"]["phase"] = "setting-aside";
    const Json status = merge(desired(3), reported);
    EXPECT_EQ(status["members"][2]["ready"], false);
    EXPECT_EQ(status["members"][2]["phase"], "setting-aside");
    EXPECT_EQ(status["phase"], "degraded");
}

// The program that prints the status can look it up all the same.
TEST(Merge, AReplicaThatOnePeerCannotLookUpDoesNotResolve) {
    std::vector<Json> answers{answer(0, 3), answer(1, 3), answer(2, 3)};
    EXPECT_EQ(render_status(merge({}, answers), Colour::none).find("DNS"), std::string::npos);
    answers[2]["view"]["members"][1]["resolves"] = false;
    const std::string text = render_status(merge({}, answers), Colour::none);
    EXPECT_NE(text.find("other replicas cannot resolve the DNS name of: quorate-1\n"),
              std::string::npos)
        << text;
}

TEST(Merge, AReplicaWithAnEtcdThatDoesNotStayUpIsNamedWithTheReason) {
    std::vector<Json> answers{answer(0, 3), answer(1, 3), answer(2, 3)};
    answers[1]["self"]["etcd_exit"] = "etcd exited with status 1: discovery failed";
    const std::string text = render_status(merge({}, answers), Colour::none);
    EXPECT_NE(text.find("quorate-1: etcd exited with status 1: discovery failed\n"),
              std::string::npos)
        << text;
}

TEST(Merge, ACertificateThatHasExpiredIsSaidAndTheClusterIsNotSteady) {
    std::vector<Json> answers{answer(0, 3), answer(1, 3), answer(2, 3)};
    answers[1]["self"]["certificate"] = "certificate peer.crt expired 2026-11-21T07:46:57Z";
    answers[1]["self"]["ready"] = false;
    const Json status = merge(desired(3), answers);
    EXPECT_EQ(status["phase"], "degraded");
    const std::string text = render_status(status, Colour::none);
    EXPECT_NE(text.find("quorate-1: certificate peer.crt expired 2026-11-21T07:46:57Z\n"),
              std::string::npos)
        << text;
}

TEST(Merge, MembershipIsNotAnAgentsOwnToSay) {
    auto reported = answers(3);
    reported[2]["self"]["ready"] = false;
    reported[2]["self"]["role"] = "none";
    EXPECT_EQ(merge(desired(3), reported)["members"][2]["role"], "voter");
}

TEST(Merge, ALearnerOrAnotherNumberOfVotersIsNotSteady) {
    auto reported = answers(3);
    for (Json& one : reported)
        one["view"]["learners"] = 1;
    EXPECT_EQ(merge(desired(3), reported)["phase"], "degraded");
    EXPECT_EQ(merge(desired(5), answers(3))["phase"], "degraded");
    EXPECT_EQ(merge(desired(1), answers(3))["phase"], "degraded");
}

TEST(Merge, AnAgentOnItsWayOutIsNotSteady) {
    Known known = desired(1);
    known.agents = {Ordinal{0}, Ordinal{1}};
    EXPECT_EQ(merge(known, answers(1))["phase"], "degraded");
    known.agents = {Ordinal{0}};
    EXPECT_EQ(merge(known, answers(1))["phase"], "steady");
}

TEST(Merge, WorkInHandIsNamed) {
    auto reported = answers(3);
    reported[0]["view"]["cluster_phase"] = "growing";
    EXPECT_EQ(merge(desired(3), reported)["phase"], "growing");
    reported[0]["view"]["cluster_phase"] = "following";
    reported[0]["view"]["repair"] = "verifying";
    EXPECT_EQ(merge(desired(3), reported)["phase"], "degraded");
}

TEST(Merge, OneThatParkedTheClusterComesBeforeOneThatParkedItself) {
    auto reported = answers(3);
    reported[0]["view"]["parked"] = {{"reason", "own"}, {"next_step", "n"}, {"replica", 0}};
    reported[1]["view"]["parked"] = {{"reason", "all"}, {"next_step", "n"}, {"replica", nullptr}};
    const Json status = merge(desired(3), reported);
    EXPECT_EQ(status["phase"], "parked");
    EXPECT_EQ(status["parked"]["reason"], "all");
}

TEST(Merge, AReplicaThatParkedItselfComesBeforeTheQuorumThatIsLostWithoutIt) {
    auto reported = answers(3);
    reported[0]["view"]["parked"] = {{"reason", "lost"}, {"next_step", "n"}, {"replica", nullptr}};
    reported[0]["view"]["quorum_lost"] = true;
    reported[1]["view"]["parked"] = {{"reason", "own"}, {"next_step", "n"}, {"replica", 1}};
    EXPECT_EQ(merge(desired(3), reported)["parked"]["reason"], "own");
}

TEST(Merge, QuorumIsNotLostWhileAMemberServes) {
    auto reported = answers(3);
    reported[0]["view"]["quorum_lost"] = true;
    EXPECT_EQ(merge(desired(3), reported)["quorum_lost"], false);
    for (Json& one : reported) {
        one["view"]["quorum_lost"] = true;
        one["self"]["ready"] = false;
    }
    EXPECT_EQ(merge(desired(3), reported)["quorum_lost"], true);
    EXPECT_EQ(merge(desired(3), reported)["phase"], "quorum-lost");
}

TEST(Merge, ZeroDesiredIsPausedAndKeepsItsLineage) {
    Known known = desired(0);
    known.record = ClusterRecord{};
    known.record->lineage = Lineage{"L"};
    const Json status = merge(known, {});
    EXPECT_EQ(status["phase"], "paused");
    EXPECT_EQ(status["lineage"], "L");
    EXPECT_TRUE(status["members"].empty());
}

TEST(Merge, AnAgentThatKnowsNothingYetIsLeftOut) {
    auto reported = answers(3);
    reported.push_back(Json::object());
    EXPECT_EQ(merge(desired(3), reported)["phase"], "steady");
}

std::vector<Json> naming(std::uint32_t holder, const std::vector<std::uint32_t>& tellers) {
    std::vector<Json> all = answers(3);
    for (const std::uint32_t teller : tellers)
        all[teller]["view"]["authority"] = holder;
    return all;
}

TEST(Merge, AuthorityIsReportedByTheHolder) {
    EXPECT_EQ(authority_in(naming(1, {1})), Ordinal{1});
    EXPECT_EQ(authority_in(answers(3)), std::nullopt);
}

TEST(Merge, AuthorityThatItsHolderGaveBackIsFreeHoweverLongAnotherRemembersIt) {
    EXPECT_EQ(authority_in(naming(1, {0, 2})), std::nullopt);
}

TEST(Merge, PeersReportAHolderThatDoesNotAnswer) {
    std::vector<Json> all = naming(1, {0});
    all.erase(all.begin() + 1);
    all.push_back(Json::object());  // it has just started, and knows nothing yet
    EXPECT_EQ(authority_in(all), Ordinal{1});
}

TEST(Await, ALostQuorumStaysLostWhileParked) {
    auto reported = answers(1);
    reported[0]["self"]["ready"] = false;
    reported[0]["view"]["quorum_lost"] = true;
    reported[0]["view"]["parked"] = {{"reason", "r"}, {"next_step", "n"}, {"replica", nullptr}};
    const Json status = merge(desired(3), reported);
    EXPECT_TRUE(has_come({"quorum-lost", std::nullopt}, status));
    EXPECT_TRUE(has_come({"parked", std::nullopt}, status));
    EXPECT_FALSE(has_come({"steady", std::nullopt}, status));
}

TEST(Await, TheNumberMustBeTheDesiredOne) {
    const Json status = merge(desired(3), answers(3));
    EXPECT_TRUE(has_come({"steady", 3}, status));
    EXPECT_FALSE(has_come({"steady", 5}, status));
}

TEST(Ordered, TheNextMayStartWhenThisOneIsReadyOrCanGoNoFurtherAlone) {
    Json reported = answer(0, 3);
    EXPECT_TRUE(next_may_start(reported.dump()));
    reported["self"]["ready"] = false;
    EXPECT_FALSE(next_may_start(reported.dump()));
    reported["self"]["awaits_peers"] = true;
    EXPECT_TRUE(next_may_start(reported.dump()));
    EXPECT_FALSE(next_may_start("{}"));
    EXPECT_FALSE(next_may_start("not JSON"));
}

TEST(Render, ShowsLeaderAndLag) {
    const std::string text = render_status(merge(desired(3), answers(3)), Colour::none);
    EXPECT_NE(text.find("phase steady"), std::string::npos) << text;
    EXPECT_NE(text.find("quorate-1  id1     leader  serving  yes    1    5"), std::string::npos)
        << text;
    EXPECT_EQ(text.find('\x1b'), std::string::npos);
    EXPECT_EQ(text.find("CONTROL-PLANE"), std::string::npos);
}

TEST(Render, ShowsControlPlanesWhereThereAreSome) {
    std::vector<Json> reported = answers(3);
    reported[0]["self"]["control_plane"] = {
        {"running", true}, {"pid", 7}, {"exits", 0}, {"last_exit", ""}};
    reported[1]["self"]["control_plane"] = {
        {"running", false}, {"pid", nullptr}, {"exits", 1}, {"last_exit", "x"}};
    reported[2]["self"]["control_plane"] = nullptr;
    const std::string text = render_status(merge(desired(3), reported), Colour::none);
    EXPECT_NE(text.find("CLIENT               CONTROL-PLANE\n"), std::string::npos) << text;
    EXPECT_NE(text.find("https://127.0.0.1:1  runs\n"), std::string::npos) << text;
    EXPECT_NE(text.find("https://127.0.0.1:1  down, 1 exit\n"), std::string::npos) << text;
    EXPECT_NE(text.find("https://127.0.0.1:1  -\n"), std::string::npos) << text;
}

}  // namespace
}  // namespace quorate::cli
