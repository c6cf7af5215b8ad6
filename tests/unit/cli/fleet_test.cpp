// From the reports of agents, through the conditions of their pods, to one line for their cluster.
#include "tools/quorate/kubernetes/fleet.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/status/claims.hpp"
#include "tests/unit/cli/healthy_agents.hpp"

namespace quorate::cli::kubectl {
namespace {

struct Fleet : testing::Test {
    using Json = nlohmann::json;

    Fleet() {
        for (agent::AgentStatus& one : agents) {
            one.view.home = "ns/db";
            one.self.agent->quota = Bytes{50'000};
        }
    }
    CheckResult& result(std::size_t replica, Check check) {
        return *std::ranges::find(agents.at(replica).evidence.results, check, &CheckResult::check);
    }
    // Replica 1 leads, and writes the backup.
    void back_up() {
        for (agent::AgentStatus& one : agents)
            one.backup.store = "file:///backup";
        agents[1].backup.running = true;
        agents[1].backup.health = BackupHealth::current;
    }
    Condition problem_of(std::size_t replica) const {
        const agent::AgentStatus& own = agents.at(replica);
        std::vector<Finding> findings = own.view.diagnosis.findings;
        for (const Finding& risk : agent::risks_in(own_claims(own)))
            findings.push_back(risk);
        return problem_condition(own, findings, agent::prompt_of("ns/db"));
    }
    static Json written(const std::string& type, const Condition& one) {
        const char* status = one.status == Condition::Status::yes  ? "True"
                             : one.status == Condition::Status::no ? "False"
                                                                   : "Unknown";
        return {{"type", type},
                {"status", status},
                {"reason", one.reason},
                {"message", one.message},
                {"lastProbeTime", written_at}};
    }
    // Its first two conditions are Ready and ContainersReady.
    Json pod_of(std::size_t replica) const {
        const Condition yes{"", Condition::Status::yes, "", ""};
        const auto summary = summary_condition(summary_of(agents.at(replica), "0.1.0 abc"));
        Json pod = {{"spec", {{"nodeName", agents.at(replica).evidence.node}}}};
        pod["status"] = {{"phase", "Running"},
                         {"conditions",
                          {written("Ready", yes), written("ContainersReady", yes),
                           written("quorate/Member", yes), written("quorate/Summary", summary),
                           written("quorate/Problem", problem_of(replica))}}};
        pod["status"]["containerStatuses"][0] =
            Json::parse(R"({"name": "quorate", "state": {"running": {}}})");
        return pod;
    }
    // With `change` made to the pods; a null one does not exist.
    FleetRow row(const std::function<void(std::vector<Json>&)>& change = [](auto&) {}) const {
        std::vector<Json> objects;
        for (std::size_t i = 0; i < agents.size(); ++i)
            objects.push_back(pod_of(i));
        change(objects);
        FleetPods pods;
        for (std::size_t i = 0; i < objects.size(); ++i)
            if (!objects[i].is_null())
                pods[{"ns", "db-" + std::to_string(i)}] = fleet_pod_in(objects[i], now);
        return judge_cluster(set, pods);
    }
    static void expect_unknown(const FleetRow& row, const std::string& cause) {
        EXPECT_EQ(row.state, FleetState::unknown);
        EXPECT_THAT(row.cause, testing::HasSubstr(cause));
    }

    std::vector<agent::AgentStatus> agents = test::healthy_agents(3);
    FleetSet set{"ns", "db", 3};
    static constexpr const char* written_at = "2027-01-01T12:00:00Z";
    Instant now = *parse_rfc3339(written_at);
};

TEST_F(Fleet, AClusterWithAllEvidenceIsHealthy) {
    EXPECT_EQ(problem_of(0).status, Condition::Status::no);
    EXPECT_EQ(render_fleet({row()}, {}),
              "NAMESPACE  NAME  SERVE  ETCD    QUORATE  SPACE  BACKUP  STATE\n"
              "ns         db    3/3    3.6.16  0.1.0    40%    off     healthy\n"
              "1 cluster: 1 healthy\n");
}

TEST_F(Fleet, ReadyPodsOfAReleaseWithoutConditionsAreNotCountedAsDown) {
    const FleetRow older = row([](std::vector<Json>& pods) {
        for (Json& pod : pods) {
            Json& conditions = pod["status"]["conditions"];
            conditions.erase(conditions.begin() + 2, conditions.end());
        }
    });
    EXPECT_THAT(render_fleet({older}, {}), testing::HasSubstr("db    ?/3"));
}

TEST_F(Fleet, EachCheckOfEachAgentIsNeeded) {
    back_up();
    for (agent::AgentStatus& one : agents)
        add_second(one.backup, one.backup);
    ASSERT_EQ(row().state, FleetState::healthy);
    for (agent::AgentStatus& one : agents)
        for (CheckResult& check : one.evidence.results) {
            const CheckResult passed = check;
            check.age = hours(1);
            expect_unknown(row(), "is too old");
            check = passed;
            check.truth = Truth::fails;
            check.next_step = {"mend it"};
            EXPECT_EQ(row().state, FleetState::problem) << row_of(check.check).shows;
            check = passed;
        }
}

TEST_F(Fleet, AnAgentThatSeesNoSteadyClusterDoesNotSayFalse) {
    const std::vector<std::function<void(agent::AgentStatus&)>> changes{
        [](auto& own) { own.view.phase = agent::Phase::growing; },
        [](auto& own) { own.self.ready = false; },
        [](auto& own) { own.self.agent->stop_waits_for = "replica 2 to serve"; },
        [](auto& own) { own.view.desired.reset(); },
        [](auto& own) { own.view.desired = 5; },
        [](auto& own) { own.view.members[2].ready = false; },
        [](auto& own) { own.view.voters = 4; },
        [](auto& own) { own.view.learners = 1; }};
    const agent::AgentStatus steady = agents[0];
    for (const auto& change : changes) {
        change(agents[0] = steady);
        EXPECT_EQ(problem_of(0).reason, "NotSteady");
        EXPECT_EQ(row().state, FleetState::unknown);
    }
}

TEST_F(Fleet, APreparedDowngradeIsNotHealthy) {
    for (agent::MemberReport& member : agents[0].view.members)
        member.storage_version = "3.5";
    expect_unknown(row(), "no replacement can join");
}

TEST_F(Fleet, TheLastReplicaOfAnOlderReleaseIsNotHealthy) {
    for (agent::AgentStatus& one : agents) {
        one.self.etcd_version = one.self.ordinal == Ordinal{0} ? "3.6.16" : "3.7.3";
        for (agent::MemberReport& member : one.view.members)
            member.etcd_version = member.ordinal == Ordinal{0} ? "3.6.16" : "3.7.3";
    }
    expect_unknown(row(), "its replacement might not join");
}

TEST_F(Fleet, TheBackupIsOkOnlyWhileTheLeaderRunsItAndAllReadIt) {
    back_up();
    EXPECT_EQ(row().backup, agent::BackupState::ok);
    agents[1].backup.running = false;
    expect_unknown(row(), "no agent runs the backup");
    EXPECT_EQ(row().backup, agent::BackupState::unknown);
    result(2, Check::backup_read).truth = Truth::fails;
    EXPECT_EQ(row().backup, agent::BackupState::failing);
    EXPECT_NE(row().state, FleetState::healthy);
}

TEST_F(Fleet, TheProblemToTakeFirstIsShownAndItsNextStepOnRequest) {
    agents[0].view.diagnosis.findings = {{Topic::member, Ordinal{2}, {}, "is silent", "waits"}};
    agents[2].view.diagnosis.findings = {
        {Topic::replica, Ordinal{2}, {}, "has no data", "adds it again", {"wait"}},
        {Topic::work, {}, {}, "works", "goes on"}};
    EXPECT_EQ(problem_of(2).reason, "Replica");
    EXPECT_THAT(render_fleet({row()}, {}), testing::HasSubstr("problem: pod db-2: has no data\n"));
    EXPECT_THAT(render_fleet({row()}, {.has_next_steps = true}),
                testing::HasSubstr("has no data; Quorate: adds it again; next step: wait\n"));
}

TEST_F(Fleet, ConditionsOfAnAgentThatDoesNotRunDoNotCount) {
    const auto crashes = [](auto& pods) {
        pods[1]["status"]["containerStatuses"][0]["state"] = {
            {"waiting", {{"reason", "CrashLoopBackOff"}}}};
    };
    expect_unknown(row(crashes), "pod db-1 has no agent that runs (CrashLoopBackOff)");
    EXPECT_EQ(row(crashes).serving, 2U);
    agents[1].view.diagnosis.findings = {{Topic::parked, {}, {}, "of an agent that has ended"}};
    EXPECT_EQ(row(crashes).state, FleetState::unknown);
    agents[0].view.diagnosis.findings = {{Topic::member, Ordinal{1}, {}, "is silent"}};
    EXPECT_THAT(row(crashes).cause, testing::HasSubstr("is silent"));
}

TEST_F(Fleet, ConditionsOnANodeThatDoesNotAnswerDoNotCount) {
    const FleetRow found =
        row([](auto& pods) { pods[2]["status"]["conditions"][0]["status"] = "False"; });
    expect_unknown(found, "pod db-2 is on the node node-2, which does not answer");
    EXPECT_EQ(found.serving, 2U);
}

TEST_F(Fleet, ConditionsThatAreNotRenewedDoNotCount) {
    now = now + minutes(14);
    EXPECT_EQ(row().state, FleetState::healthy);
    now = now + minutes(2);
    expect_unknown(row(), "pod db-0 has an agent that has not written to the API server for 16");
}

// They would look new for as long as that clock is ahead.
TEST_F(Fleet, ConditionsFromTheFutureDoNotCount) {
    now = now + minutes(-6);
    expect_unknown(row(), "pod db-0 has a clock that is ahead");
}

TEST_F(Fleet, NoPodMayBeMissingEndingSurplusUnreadyOrSilent) {
    expect_unknown(row([](auto& pods) { pods[0] = nullptr; }), "pod db-0 does not exist");
    expect_unknown(row([](auto& pods) { pods[0]["metadata"]["deletionTimestamp"] = "now"; }),
                   "pod db-0 is to end");
    expect_unknown(row([](auto& pods) { pods.push_back(Json(pods[0])); }), "pod db-3 is to end");
    expect_unknown(row([](auto& pods) { pods[0]["status"]["phase"] = "Failed"; }), "no agent");
    expect_unknown(row([](auto& pods) { pods[1]["status"]["conditions"].erase(4); }),
                   "pod db-1 has no condition");
    expect_unknown(row([](auto& pods) {
                       pods[1]["status"]["conditions"][0]["status"] = "False";
                       pods[1]["status"]["conditions"][1]["status"] = "False";
                   }),
                   "pod db-1 is not ready");
    set.is_changing = true;
    expect_unknown(row(), "pods to replace");
}

TEST_F(Fleet, ANodeThatHoldsTheQuorumIsAProblem) {
    agents[2].evidence.node = "node-0";
    EXPECT_EQ(row().state, FleetState::problem);
    EXPECT_THAT(row().cause, testing::HasSubstr("node-0"));
}

TEST_F(Fleet, AClusterIsPausedOnceItsPodsAreGone) {
    set.replicas = 0;
    EXPECT_EQ(row().state, FleetState::unknown);
    const FleetRow paused = row([](auto& pods) { pods.clear(); });
    EXPECT_EQ(render_fleet({paused}, {.only_problems = true}), "1 cluster: 0 healthy, 1 paused\n");
    EXPECT_EQ(fleet_json({paused}, {})["clusters"][0]["state"], "paused");
}

TEST_F(Fleet, TheAgentMayBeASidecar) {
    const auto as_sidecar = [](auto& pods) {
        for (Json& pod : pods) {
            pod["status"]["initContainerStatuses"] = pod["status"]["containerStatuses"];
            pod["status"]["containerStatuses"][0]["name"] = "syncer";
        }
    };
    EXPECT_EQ(row(as_sidecar).state, FleetState::healthy);
    EXPECT_TRUE(fleet_set_in(
        Json::parse(R"({"spec":{"template":{"spec":{"initContainers":[{"name":"quorate"}]}}}})")));
    EXPECT_FALSE(fleet_set_in(
        Json::parse(R"({"spec":{"template":{"spec":{"containers":[{"name":"etcd"}]}}}})")));
}

TEST_F(Fleet, AVirtualClusterWhoseValuesHaveDroppedTheAgentIsAProblem) {
    const auto found = fleet_set_in(Json::parse(R"({"metadata": {"namespace": "ns", "name": "db"},
        "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "vcluster"}}}})"));
    ASSERT_TRUE(found);
    set = *found;
    EXPECT_EQ(row().state, FleetState::problem);
}

TEST_F(Fleet, PodsThatKeepTheLabelsOfAFormerChartAreSelected) {
    const auto labelled = [](const char* label) { return FleetSet{"", "", 1, false, label}; };
    EXPECT_EQ(pod_selector_for({labelled("quorate"), labelled("etcd"), labelled("quorate")}),
              "app.kubernetes.io/name in (etcd,quorate)");
    EXPECT_EQ(pod_selector_for({labelled("quorate"), labelled("")}), "");
}

TEST_F(Fleet, ObjectsOfAnyShapeGiveOneShortLineThatIsNotHealthy) {
    for (const char* text :
         {"7", "[]", R"({"status": {"conditions": 7, "containerStatuses": "x"}})",
          R"({"spec": {"readinessGates": 1}, "status": {"conditions": [1]}})"}) {
        EXPECT_FALSE(fleet_set_in(Json::parse(text)));
        EXPECT_EQ(row([&](auto& pods) { pods[0] = Json::parse(text); }).state, FleetState::unknown);
    }
    const FleetRow found = row([](auto& pods) {
        pods[0]["status"]["conditions"][3]["message"] = "etcd=" + std::string(9'999, 'x');
        pods[0]["status"]["conditions"][4].update(
            {{"status", "True"}, {"reason", "Newer"}, {"message", std::string(99'999, '\n')}});
    });
    const std::string text = render_fleet({found}, {});
    EXPECT_EQ(std::ranges::count(text, '\n'), 3);
    EXPECT_LT(text.size(), 3'000U);
    EXPECT_EQ(found.state, FleetState::problem);
}

TEST_F(Fleet, TheConditionsOfAnIdleClusterDoNotChange) {
    back_up();
    const Json before = pod_of(1);
    agents[1].self.revision.value += 1'000;
    agents[1].self.db_size.value += 4'096;
    agents[1].backup.age = seconds(9);
    for (CheckResult& check : agents[1].evidence.results)
        check.age = minutes(2);
    EXPECT_EQ(pod_of(1), before);
}

TEST_F(Fleet, TheMessageOfALastingProblemChangesOnceAMinute) {
    const auto problem = [](const char* reason, const char* message) {
        return Condition{"Problem", Condition::Status::yes, reason, message};
    };
    agent::SlowMessage slow;
    EXPECT_EQ(slow.condition().status, Condition::Status::unknown);
    slow.update(problem("Risk", "9 bytes"), Instant{});
    slow.update(problem("Risk", "8 bytes"), Instant{} + seconds(59));
    EXPECT_EQ(slow.condition().message, "9 bytes");
    slow.update(problem("Risk", "7 bytes"), Instant{} + seconds(60));
    EXPECT_EQ(slow.condition().message, "7 bytes");
    slow.update(problem("Parked", "full"), Instant{} + seconds(61));
    EXPECT_EQ(slow.condition().message, "full");
}

}  // namespace
}  // namespace quorate::cli::kubectl
