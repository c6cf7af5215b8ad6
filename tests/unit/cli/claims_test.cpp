// `healthy` is said only with evidence for every claim.
#include "adapters/status/claims.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapters/checkup/cluster.hpp"
#include "adapters/status/status_json.hpp"
#include "tests/unit/cli/healthy_agents.hpp"
#include "tools/quorate/print/status_text.hpp"

namespace quorate::cli {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

struct Claims : testing::Test {
    CheckResult& result(std::size_t replica, Check check) {
        return *std::ranges::find(agents.at(replica).evidence.results, check, &CheckResult::check);
    }
    void refute(std::size_t replica, Check check, const std::string& what = "it is broken") {
        CheckResult& one = result(replica, check);
        one.truth = Truth::fails;
        one.what = what;
        one.next_step = {"mend it"};
    }
    // Replica 1 has written the snapshot "b" for a minute, and the others have read it.
    void back_up() {
        for (agent::AgentStatus& one : agents) {
            one.backup.store = "file:///backup";
            one.evidence.backup = {{"b", Revision{5}, {}, "b"}, seconds(2)};
        }
        agent::BackupReport& writer = agents[1].backup;
        writer.running = true;
        writer.health = BackupHealth::current;
        writer.progress.stored_until = Instant{1};
        writer.age = seconds(1);
        writer.written = {"b", minutes(1)};
    }
    void back_up_twice() {
        back_up();
        for (agent::AgentStatus& one : agents) {
            agent::BackupReport second = one.backup;
            second.store = "s3://second";
            second.progress.json = R"({"stored_until_us": 1})";
            add_second(one.backup, second);
            one.evidence.second_backup = one.evidence.backup;
        }
    }
    // Through JSON, as a command gets the reports.
    agent::ClusterStatus status() const {
        std::vector<agent::AgentStatus> answers;
        for (const agent::AgentStatus& one : agents) {
            answers.push_back(*agent::status_in(agent::status_text(one)));
            answers.back().backup.progress = one.backup.progress;
        }
        auto merged = agent::merge({.desired = agents.front().view.desired}, answers);
        merged.prompt = prompt;
        add_claims(merged);
        return merged;
    }
    Truth truth(HealthClaim claim) const {
        const agent::ClusterStatus judged = status();
        return verdict_on(claim, judged)->truth;
    }
    std::string text() const { return render_status(status(), Colour::none); }

    std::vector<agent::AgentStatus> agents = test::healthy_agents(3);
    agent::Prompt prompt;
};

TEST_F(Claims, ThatWereNotJudgedAreNotHealthy) {
    EXPECT_TRUE(is_healthy(status()));
    EXPECT_FALSE(is_healthy(agent::merge({.desired = 3}, agents)));
}

TEST_F(Claims, NeedEverySingleResultAndAFreshOne) {
    back_up_twice();
    prompt = agent::prompt_of_kubectl("db", "");
    ASSERT_TRUE(is_healthy(status())) << text();
    const auto whole = agents;
    for (std::size_t i = 0; i < whole[2].evidence.results.size(); ++i) {
        const CheckRow& row = row_of(whole[2].evidence.results[i].check);
        SCOPED_TRACE(row.shows);
        agents = whole;
        auto& results = agents[2].evidence.results;
        results[i].age = lifetime_of(row) + seconds(1);
        EXPECT_EQ(truth(row.claim), Truth::unknown);
        results.erase(results.begin() + static_cast<std::ptrdiff_t>(i));
        EXPECT_EQ(truth(row.claim), Truth::unknown);
        EXPECT_FALSE(is_healthy(status()));
    }
}

TEST_F(Claims, OfAnAgentWithoutChecksAreUnknownWithOneReason) {
    agents[2].evidence = {};
    EXPECT_THAT(text(), StartsWith("steady: 3 of 3 serve, unknown whether one may fail"));
    EXPECT_THAT(text(), HasSubstr("unknown whether it starts again:\n"
                                  "  replica 2: no agent has reported its checks\n"
                                  "unknown whether it heals:"));
}

TEST_F(Claims, NameTheClosedPeerPortThatKeepsAMemberFromServing) {
    agents[2].self.ready = false;
    refute(2, Check::peer_port, "the port is closed");
    agents[0].self.raft_index = LogIndex{7};
    EXPECT_THAT(text(), HasSubstr("replica 2: the port is closed"));
    agents[0].self.raft_index = {};  // that etcd does not run
    EXPECT_THAT(text(), testing::Not(HasSubstr("the port is closed")));
}

TEST_F(Claims, NameTheClosedClientPortThatKeepsALearnerFromBeingPromoted) {
    agents[0].self.ready = false;
    agents[0].self.role = agent::Role::learner;
    agents[0].self.raft_index = LogIndex{7};
    refute(2, Check::client_port, "the port is closed");
    EXPECT_THAT(text(), HasSubstr("replica 2: the port is closed"));
}

TEST_F(Claims, NeedEachResultFromOutsideOnceThereIsOne) {
    agent::ClusterStatus merged = agent::merge({.desired = 3}, agents);
    merged.prompt = agent::prompt_of_kubectl("db", "");
    add_claims(merged, {{Check::admission, Truth::holds}});
    EXPECT_EQ(verdict_on(HealthClaim::starts_again, merged)->truth, Truth::unknown);
}

TEST_F(Claims, OfABackupThatHasJustFailedAreUnknown) {
    back_up();
    agents[1].backup.progress.trouble = "Permission denied";
    EXPECT_EQ(truth(HealthClaim::restorable), Truth::unknown);
}

TEST_F(Claims, AreNotProvenByOneAgentForAnother) {
    for (CheckResult one : std::exchange(agents[2].evidence.results, {}))
        agents[0].evidence.results.push_back(one);
    EXPECT_EQ(truth(HealthClaim::starts_again), Truth::unknown);
}

TEST_F(Claims, ThatFailAreProblemsAndFindingsOfCheck) {
    refute(0, Check::own_disk, "its disk is full");
    agents[2].evidence = {};
    EXPECT_EQ(truth(HealthClaim::starts_again), Truth::fails);
    EXPECT_THAT(text(), HasSubstr("replica 0: its disk is full\n"
                                  "  Quorate: cannot promise that it starts again\n"
                                  "  next step: mend it\n"));
    const checkup::Checkup checked = checkup::judge(status());
    EXPECT_EQ(checked.findings.front().check, "starts-again");
    EXPECT_EQ(checked.findings.front().evidence, "quorate-0: its disk is full");
    EXPECT_EQ(std::ranges::count(checked.unchecked, "heals", &checkup::Finding::check), 1);
}

TEST_F(Claims, LetNoneFailWhileTwoFollowersDoNotReachEachOther) {
    refute(2, Check::peer_port);
    EXPECT_THAT(text(), StartsWith("steady: 3 of 3 serve, none may fail"));
}

TEST_F(Claims, NeedNoConnectionToAMemberThatIsDown) {
    agents = test::healthy_agents(5);
    agents.erase(agents.begin());
    for (std::size_t i = 0; i < agents.size(); ++i) {
        agents[i].view.members[0].ready = false;
        refute(i, Check::peer_port);  // the first one is about replica 0
    }
    EXPECT_THAT(text(), StartsWith("degraded: 4 of 5 serve, one may fail"));
}

TEST_F(Claims, OfOneReplicaPromiseNoRepair) {
    agents = test::healthy_agents(1);
    EXPECT_EQ(truth(HealthClaim::heals), Truth::not_made);
    EXPECT_THAT(text(), StartsWith("healthy: 1 of 1 serves, none may fail; no backup"));
}

TEST_F(Claims, GiveTheAgeOfTheBackupAsAnotherReplicaHasReadIt) {
    back_up();
    agents[0].evidence.backup->lag = seconds(40);
    agents[2].evidence.backup->lag = seconds(50);
    EXPECT_THAT(text(), StartsWith("healthy: 3 of 3 serve, one may fail; backed up 40s ago\n"));
}

TEST_F(Claims, FailForAStoreThatOnlyTheWriterSees) {
    back_up();
    agents[0].evidence.backup = agents[2].evidence.backup = agent::BackupEvidence{};
    EXPECT_THAT(text(), HasSubstr("one may fail; the backup cannot be read back\n"));
    EXPECT_THAT(text(), HasSubstr("replicas 0, 2: it finds no backup of this cluster in file:"));
}

TEST_F(Claims, NeedTheStateThatAReadingHasFound) {
    back_up();
    agents[0].evidence.backup.reset();
    EXPECT_EQ(truth(HealthClaim::restorable), Truth::unknown);
}

TEST_F(Claims, GiveAReadingFromBeforeTheSnapshotNoBlame) {
    back_up();
    agents[0].evidence.backup = {{"a", Revision{4}, {}, "a"}, minutes(4)};
    result(0, Check::backup_read).age = minutes(4);
    EXPECT_EQ(truth(HealthClaim::restorable), Truth::holds);
    agents[1].backup.written.stored_for = minutes(10);
    EXPECT_EQ(truth(HealthClaim::restorable), Truth::fails);
}

TEST_F(Claims, OfASecondStoreAreMadeOnlyIfThereIsOne) {
    back_up();
    EXPECT_EQ(truth(HealthClaim::second_store), Truth::not_made);
    EXPECT_THAT(render_status(status(), Colour::none, "", Detail::verbose),
                testing::Not(HasSubstr("second")));
    back_up_twice();
    EXPECT_EQ(truth(HealthClaim::second_store), Truth::holds);
    EXPECT_THAT(text(), HasSubstr("\nsecond backup to s3://second: has every change up to "));
}

TEST_F(Claims, OfASecondStoreNeedItsOwnSnapshot) {
    back_up_twice();
    agents[0].evidence.second_backup = agent::BackupEvidence{};
    EXPECT_EQ(truth(HealthClaim::restorable), Truth::holds);
    EXPECT_EQ(truth(HealthClaim::second_store), Truth::fails);
    EXPECT_THAT(text(), HasSubstr("ago; the second backup has a problem\n"));
    EXPECT_THAT(text(), HasSubstr("replica 0: it finds no backup of this cluster in s3://second"));
}

TEST_F(Claims, OfASecondStoreAreUnknownUnderALeaderOfAnEarlierRelease) {
    back_up_twice();
    agents[1].backup.second.clear();
    EXPECT_EQ(truth(HealthClaim::restorable), Truth::holds);
    EXPECT_EQ(truth(HealthClaim::second_store), Truth::unknown);
}

TEST_F(Claims, NameAQueueThatAFormerLeaderStillHas) {
    back_up();
    agents[2].backup.queues = {{.size = Bytes{2048}}};
    EXPECT_THAT(text(), HasSubstr("\n  replica 2 still has 2.0 KiB of changes to send\n"));
}

TEST_F(Claims, OfOneAgentNeedOnlyItsOwnEvidence) {
    EXPECT_TRUE(all_hold(own_claims(agents[0])));
    refute(0, Check::agent_port);
    EXPECT_EQ(risks_in(own_claims(agents[0])).size(), 1U);
}

struct Losses : Claims {
    void set_aside(const std::string& reason) {
        agents[2].self.agent->set_aside.kept.push_back(
            {"/data/set-aside/20261121T074657Z-" + reason, reason});
    }
    void find_in_backup() {
        back_up();
        for (const std::size_t reader : {0U, 2U}) {
            agents[reader].evidence.backup->state.left_snapshot = "a";
            refute(reader, Check::backup_read);
        }
    }
};

TEST_F(Losses, InTheSecondStoreAreAProblemToo) {
    back_up_twice();
    agents[0].evidence.second_backup->state.left_snapshot = "a";
    refute(0, Check::second_backup_read);
    EXPECT_THAT(text(), HasSubstr("s3://second has acknowledged writes that it lacks"));
}

TEST_F(Losses, InAFolderAreAProblemWithBothStepsAlsoInPods) {
    set_aside("other-history");
    prompt = agent::prompt_of_kubectl("db", " --namespace prod");
    const std::string verb =
        ": kubectl quorate set-aside loss 20261121T074657Z-other-history db --namespace prod";
    EXPECT_FALSE(is_healthy(status()));
    EXPECT_THAT(text(), HasSubstr("accept the loss" + verb + " --accept --replica 2\n"));
    EXPECT_THAT(text(), HasSubstr("take them back" + verb + " --replica 2\n"));
    EXPECT_EQ(checkup::judge(status()).findings.at(0).check, "loss");
}

TEST_F(Losses, ThatAreAcceptedAreNoProblem) {
    set_aside("accepted-loss");
    EXPECT_TRUE(is_healthy(status()));
}

TEST_F(Losses, InTheBackupAreOneProblemForAllReaders) {
    find_in_backup();
    const std::vector<Finding> problems = status().problems;
    ASSERT_EQ(problems.size(), 1U);
    EXPECT_EQ(problems.front().topic, Topic::loss);
    EXPECT_THAT(text(), HasSubstr("quorate set-aside loss a --accept\n"));
}

struct ClaimsInPods : Claims {
    void place(const std::vector<std::string>& nodes) {
        prompt = agent::prompt_of_kubectl("db", " --namespace prod");
        agents = test::healthy_agents(static_cast<std::uint32_t>(nodes.size()));
        for (std::size_t i = 0; i < nodes.size(); ++i)
            agents[i].evidence.node = nodes[i];
    }
    std::string summary_on(const std::vector<std::string>& nodes) {
        place(nodes);
        return text().substr(0, text().find(';'));
    }
};

TEST_F(ClaimsInPods, CountWhatMayFailInNodes) {
    EXPECT_EQ(summary_on({"a", "b", "c"}), "healthy: 3 of 3 serve, one may fail");
    EXPECT_EQ(summary_on({"a", "b", "a"}), "steady: 3 of 3 serve, none may fail");
    EXPECT_EQ(summary_on({"a", "b", ""}), "steady: 3 of 3 serve, unknown whether one may fail");
    EXPECT_EQ(summary_on({"a", "a", "b", "b", "c"}), "healthy: 5 of 5 serve, one may fail");
    EXPECT_EQ(summary_on({"a", "a", "a", "b", "c"}), "steady: 5 of 5 serve, none may fail");
}

TEST_F(ClaimsInPods, HaveAFollowerLeaveTheNodeWithTheQuorum) {
    place({"b", "a", "a"});
    EXPECT_THAT(text(), HasSubstr("run on the node a, so the quorum fails with that node"));
    EXPECT_THAT(text(), testing::EndsWith(": kubectl delete pod db-2 --namespace prod\n"));
}

TEST_F(ClaimsInPods, EndOnlyOneOfThePodsWhoseVolumesGo) {
    place({"a", "a", "c"});
    for (std::size_t i = 0; i < agents.size(); ++i)
        refute(i, Check::volume_claim);
    const auto has_command = [](const Finding& one) { return one.next_step.action.has_value(); };
    EXPECT_EQ(status().problems.size(), 3U);
    EXPECT_EQ(std::ranges::count_if(status().problems, has_command), 1);
}

TEST_F(ClaimsInPods, EndNoPodWithItsVolumeWhileNoMemberCouldBeAdded) {
    place({"a", "b", "c"});
    refute(0, Check::volume_claim);
    refute(1, Check::record);
    for (const Finding& problem : status().problems)
        EXPECT_FALSE(problem.next_step.action) << problem.what;
    EXPECT_THAT(text(), HasSubstr("restart the kubelet"));
}

TEST_F(ClaimsInPods, RestartOnePodForATokenOnlyIfNoAgentCanRepairThePodThatIsNotReady) {
    place({"a", "b", "c"});
    agents[2].self.ready = false;
    refute(0, Check::record);
    EXPECT_THAT(text(), testing::Not(HasSubstr("kubectl delete pod")));
    refute(1, Check::record);
    EXPECT_THAT(text(), HasSubstr("which stops writes until it is back: kubectl delete pod db-"));
}

TEST_F(ClaimsInPods, DoNotEndTheOnlyPodWithItsVolume) {
    place({"a"});
    refute(0, Check::volume_claim);
    ASSERT_EQ(status().problems.size(), 1U);
    EXPECT_FALSE(status().problems.front().next_step.action);
}

// A member that had revision 10 in the first minute, 11 in the second, and so on.
RevisionHistory history_of_minutes(std::int64_t count) {
    RevisionHistory history;
    for (std::int64_t second = 0; second < count * 60; ++second)
        note_revision(history, Revision{10 + second / 60}, Instant{} + seconds(second));
    return history;
}

TEST(ReadBack, IsBehindOnceItLacksARevisionOfFiveMinutesAgo) {
    const auto judged = [](std::int64_t revision) {
        return judge_read_back({{"a", Revision{revision}}, Instant{} + minutes(10), Instant{}},
                               history_of_minutes(10));
    };
    EXPECT_EQ(judged(13), ReadBack::behind);
    EXPECT_EQ(judged(14), ReadBack::current);
}

TEST(ReadBack, OfAnEmptyStoreWaitsForTheFirstSnapshot) {
    EXPECT_EQ(judge_read_back({{}, Instant{} + minutes(1), Instant{}}, {}), ReadBack::not_yet);
    EXPECT_EQ(judge_read_back({{}, Instant{} + minutes(6), Instant{}}, {}), ReadBack::absent);
}

TEST(ReadBack, WasCompleteUntilTheNextRevisionCame) {
    EXPECT_EQ(was_complete_at(history_of_minutes(3), Revision{11}), Instant{} + seconds(119));
    EXPECT_EQ(was_complete_at(history_of_minutes(3), Revision{9}), std::nullopt);
}

TEST(ReadBack, KeepsABoundedHistory) { EXPECT_LE(history_of_minutes(100).size(), 21U); }

TEST_F(Claims, ItIsUnknownWhetherAClusterHealsWhileADowngradeIsPrepared) {
    agent::ClusterStatus prepared = agent::merge({.desired = 3}, agents);
    for (agent::MemberReport& member : prepared.members) {
        member.etcd_version = "3.6.16";
        member.storage_version = "3.5";
    }
    add_claims(prepared);
    EXPECT_EQ(verdict_on(HealthClaim::heals, prepared)->truth, Truth::unknown);
    prepared.members[2].ready = false;
    prepared.members[2].storage_version.clear();
    EXPECT_THAT(render_status(prepared, Colour::none), HasSubstr("to cancel it"));
}

TEST_F(Claims, TheBackupHasEveryChangeOnlyAsFarAsItWasReadBack) {
    back_up();
    EXPECT_THAT(text(), HasSubstr("has every change up to"));
    for (agent::AgentStatus& one : agents)
        one.evidence.backup->lag = minutes(1);
    EXPECT_THAT(text(), HasSubstr("has not been read back that far"));
}

}  // namespace
}  // namespace quorate::cli
