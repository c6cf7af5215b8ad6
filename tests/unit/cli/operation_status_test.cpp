// What people see of an operation, from the record to the text, and which requests an agent takes.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "adapters/status/conditions_of.hpp"
#include "adapters/status/status.hpp"
#include "adapters/status/status_json.hpp"
#include "tests/support/parked_cases.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

using agent::Phase;
using testing::HasSubstr;
using testing::Not;

constexpr OperationId shown_id{0xfeed'0000'0000'0001};

struct OperationStatus : testing::Test {
    std::vector<State> agents{test::state(0), test::state(1), test::state(2)};

    void in_record(const std::function<void(ClusterRecord&)>& change) {
        for (State& state : agents)
            change(*state.facts.record);
    }
    void runs(decltype(Operation::what) what, OperationStage stage, std::string failure = "") {
        in_record([&](ClusterRecord& record) {
            record.operation = {shown_id, record.epoch, stage, "the title", failure, what};
        });
    }
    void no_etcd_runs() {
        for (State& state : agents) {
            test::none_serves(state, minutes(1));
            state.facts.etcd_running = false;
            state.cluster.phase = ClusterPhase::quorum_lost;
        }
    }
    agent::ClusterStatus merged() const {
        std::vector<agent::AgentStatus> reported;
        for (const State& state : agents)
            reported.push_back(*agent::status_in(status_text(agent::status_of(state, {}))));
        agent::ClusterStatus status = merge({}, reported);
        status.prompt = agent::prompt_on_machine("D");
        return status;
    }
    std::string printed() const { return render_status(merged(), Colour::none); }
};

TEST_F(OperationStatus, ARolloutShowsItsProgressAndTheWayToCancel) {
    runs(Rollout{}, OperationStage::open);
    in_record([](ClusterRecord& record) {
        record.replicas[Ordinal{2}].generation = shown_id;
        record.turn = Ordinal{1};
    });
    EXPECT_EQ(render_operation(merged()),
              "operation: the title\n"
              "  restarts replica 1 (1 of 3 done); waits for replica 1 to finish its restart\n"
              "  to cancel: quorate abort --dir D\n");
    for (State& state : agents)
        state.facts.probes[Ordinal{1}].status = {};
    EXPECT_THAT(printed(), HasSubstr("waits for replica 1 to serve again\n"));
}

TEST_F(OperationStatus, AClusterIsNotSteadyWhileAnOperationRuns) {
    runs(Rollout{}, OperationStage::open);
    EXPECT_EQ(merged().phase, Phase::restarting);
    EXPECT_FALSE(has_come({"steady", {}}, merged()));
    runs(Rollout{}, OperationStage::done);
    EXPECT_TRUE(has_come({"steady", {}}, merged()));
    EXPECT_EQ(render_operation(merged()), "");
}

TEST_F(OperationStatus, ARestoreThatHoldsEtcdIsNoLossOfQuorum) {
    runs(Restore{}, OperationStage::stopping);
    in_record([](ClusterRecord& record) { record.replicas[Ordinal{0}].ready_for = shown_id; });
    no_etcd_runs();
    EXPECT_EQ(merged().phase, Phase::restoring);
    EXPECT_FALSE(merged().quorum_lost);
    EXPECT_TRUE(merged().problems.empty()) << printed();
    EXPECT_THAT(printed(), HasSubstr("step 2 of 3: stops etcd on every replica; waits for "
                                     "replicas 1, 2 to stop etcd\n"));
}

TEST_F(OperationStatus, ARestoreIsShownWhileNoAgentAnswers) {
    runs(Restore{}, OperationStage::committed);
    ++agents[0].facts.record->revision.value;
    const auto status = agent::merge({.desired = 3, .record = agents[0].facts.record}, {});
    EXPECT_EQ(status.phase, Phase::restoring);
    EXPECT_THAT(render_operation(status), Not(HasSubstr("to cancel")));
}

TEST_F(OperationStatus, AfterARestoreTheOtherReplicasAreJoining) {
    runs(Restore{}, OperationStage::done);
    agents.resize(1);
    EXPECT_EQ(merged().phase, Phase::joining);
    agents[0].facts.record->stage = RecordStage::forming;
    EXPECT_EQ(merged().phase, Phase::joining);
    EXPECT_NE(agent::status_of(agents[0], {.size_reached = 3})->view.phase, Phase::joining);
}

TEST_F(OperationStatus, TheNewestRecordCounts) {
    runs(Rollout{}, OperationStage::open);
    agents[2].facts.record->operation->stage = OperationStage::done;
    ++agents[2].facts.record->revision.value;
    EXPECT_EQ(running_operation(merged()), nullptr);
}

TEST_F(OperationStatus, TheLastOperationIsShownIfItFailed) {
    runs(Restore{}, OperationStage::failed, "the snapshot is damaged");
    EXPECT_EQ(merged().phase, Phase::steady);
    EXPECT_THAT(printed(),
                HasSubstr("last operation: the title: failed: the snapshot is damaged\n"));
}

TEST_F(OperationStatus, WaitingIsNotAdvisedAfterTheFirstRestoreHasFailed) {
    runs(Restore{}, OperationStage::failed, "is encrypted");
    in_record([](ClusterRecord& record) { record.stage = RecordStage::gathering; });
    no_etcd_runs();
    for (State& state : agents) {
        state.cluster.phase = ClusterPhase::following;
        state.replica.phase = ReplicaPhase::gathering;
    }
    EXPECT_THAT(printed(), HasSubstr("next step: remove the cause"));
    EXPECT_THAT(printed(), Not(HasSubstr("next step: wait")));
}

TEST_F(OperationStatus, JsonHasTheCommandThatCancels) {
    runs(Rollout{}, OperationStage::open);
    const nlohmann::json operation = json_of(merged())["operation"];
    EXPECT_EQ(operation["id"], "feed000000000001");
    EXPECT_EQ(operation["cancel"], "quorate abort --dir D");
}

TEST_F(OperationStatus, ADeferredStopNamesTheReplicaThatItWaitsFor) {
    agents[0].facts.stop_is_deferred = true;
    agents[0].facts.probes[Ordinal{2}].status = {};
    EXPECT_THAT(printed(), HasSubstr("keeps etcd serving; it waits for replica 2 to serve\n"));
}

TEST_F(OperationStatus, APodHasAConditionForTheOperation) {
    runs(Restore{}, OperationStage::open);
    EXPECT_EQ(agent::conditions_of(agents[0], {}).back(),
              (Condition{"Operation", Condition::Status::yes, "Restoring",
                         "the title: step 1 of 3: replica 0 prepares the data"}));
}

struct WatchedOperation : OperationStatus {
    // What a command that watches prints to stdout and stderr when it looks after this pause.
    std::string after(Span pause) {
        now = now + pause;
        const agent::ClusterStatus status = merged();
        testing::internal::CaptureStderr();
        progress.show_step(*status.operation);
        progress.show_problems(status);
        return std::exchange(steps, {}).str() + testing::internal::GetCapturedStderr();
    }

    Instant now;
    std::ostringstream steps;
    Progress progress{steps, [this] { return now; }};
};

TEST_F(WatchedOperation, HasOneLineForEachRestart) {
    runs(Rollout{}, OperationStage::open);
    for (Ordinal replica{0}; replica.value < 3; ++replica.value) {
        EXPECT_EQ(after(seconds(1)), "");
        in_record([&](ClusterRecord& record) { record.turn = replica; });
        const std::string number = std::to_string(replica.value);
        EXPECT_EQ(after(seconds(1)),
                  "the title: restarts replica " + number + " (" + number + " of 3 done)\n");
        EXPECT_EQ(after(seconds(10)), "");
        in_record([&](ClusterRecord& record) { record.replicas[replica].generation = shown_id; });
    }
    EXPECT_EQ(after(seconds(1)), "");
    EXPECT_THAT(printed(), HasSubstr("  finishes (3 of 3 done)\n"));
}

TEST_F(WatchedOperation, DoesNotCountAServerThatWasReplaced) {
    runs(Rollout{}, OperationStage::open);
    for (State& state : agents)
        state.facts.desired = Desired{.replicas = 4, .vacant = 1 << 1};
    EXPECT_THAT(printed(), HasSubstr("(0 of 3 done)"));
}

TEST_F(WatchedOperation, SaysOnceWhatAStuckStepWaitsFor) {
    runs(Rollout{}, OperationStage::open);
    for (State& state : agents)
        state.facts.probes[Ordinal{2}].status = {};
    EXPECT_EQ(after(seconds(1)), "");
    EXPECT_THAT(after(seconds(20)), HasSubstr("one by one (0 of 3 done); waits for replica"));
    EXPECT_EQ(after(seconds(20)), "");
}

TEST_F(WatchedOperation, NamesTheTroublesOfARestoreOnlyWhenNoMemberJoinsAnyMore) {
    runs(Restore{}, OperationStage::done);
    agents[1].replica.phase = agents[2].replica.phase = ReplicaPhase::awaiting_admission;
    agents[1].facts.probes[Ordinal{1}].status = agents[2].facts.probes[Ordinal{2}].status = {};
    EXPECT_EQ(after(seconds(1)), "the title: done\n");
    EXPECT_EQ(after(seconds(10)), "");
    agents[1] = test::state(1);
    runs(Restore{}, OperationStage::done);
    EXPECT_EQ(after(seconds(10)), "");
    EXPECT_THAT(after(seconds(20)), HasSubstr("the replica has no data"));
}

Operation restore_request() {
    return {shown_id, Epoch{2}, OperationStage::open, "restore", "", Restore{Ordinal{1}, true}};
}
bool is_taken(const std::function<void(nlohmann::json&)>& change) {
    auto json = nlohmann::json::parse(agent::request_text(restore_request()));
    change(json);
    return agent::request_in(json.dump()).has_value();
}

TEST(OperationRequest, ArrivesAsItWasSent) {
    EXPECT_EQ(agent::request_in(agent::request_text(restore_request())).value(), restore_request());
}

TEST(OperationRequest, ALongTitleOfSeveralLinesIsCut) {
    Operation request = restore_request();
    request.title = "a\nb" + std::string(5000, '"');
    EXPECT_THAT(agent::request_in(agent::request_text(request)).value().title,
                testing::StartsWith("a b"));
}

TEST(OperationRequest, AnythingElseIsRefused) {
    using nlohmann::json;
    EXPECT_TRUE(is_taken([](json&) {}));
    EXPECT_FALSE(is_taken([](json& it) { it = 7; }));
    EXPECT_FALSE(is_taken([](json& it) { it["id"] = ""; }));
    EXPECT_FALSE(is_taken([](json& it) { it["stage"] = "committed"; }));
    EXPECT_FALSE(is_taken([](json& it) { it["title"] = "\x1b[2J"; }));
    EXPECT_FALSE(is_taken([](json& it) { it["title"] = std::string(100'000, 'a'); }));
    EXPECT_FALSE(is_taken([](json& it) { it["more"] = true; }));
    EXPECT_FALSE(is_taken([](json& it) { it["what"]["restore"]["seed"] = "1"; }));
    EXPECT_FALSE(is_taken([](json& it) { it["what"]["restore"]["seed"] = 9; }));
}

}  // namespace
}  // namespace quorate::cli
