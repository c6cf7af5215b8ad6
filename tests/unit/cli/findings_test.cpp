// From the states of agents to the text that a person reads.
#include "adapters/status/findings.hpp"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <set>

#include "adapters/status/merge.hpp"
#include "adapters/status/status.hpp"
#include "adapters/status/status_json.hpp"
#include "core/rules/readiness.hpp"
#include "tests/support/parked_cases.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

struct Problems : testing::Test {
    std::vector<State> agents{test::state(0), test::state(1), test::state(2)};
    std::vector<Finding> causes;  // that agent 0 knows from outside its core

    agent::Known known;
    agent::BackupReport backup;
    std::set<std::uint32_t> stalled;  // the replicas whose disks do not respond

    // As the cluster lifecycle leaves an agent that has reached no serving member for long.
    static void without_quorum(State& state, const std::vector<std::uint32_t>& survivors) {
        test::none_serves(state, minutes(1));
        state.cluster = {ClusterPhase::parked,
                         test::now,
                         "quorum is lost",
                         {"run", StepAction{ActionKind::plan_recovery}},
                         {}};
        for (const std::uint32_t i : survivors)
            state.facts.record->replicas[Ordinal{i}].surviving = LogPosition{Term{3}, LogIndex{90}};
    }

    agent::ClusterStatus merged() const {
        std::vector<agent::AgentStatus> reported;
        for (const State& state : agents) {
            agent::StatusExtras extras{.backup = backup};
            for (const auto& [ordinal, probe] : state.facts.probes)
                extras.latest[ordinal.value] = probe.status;
            extras.disk_stalls = stalled.contains(state.facts.settings.self.value);
            if (extras.disk_stalls)
                extras.problems = {{.topic = Topic::replica,
                                    .replica = state.facts.settings.self,
                                    .what = "no disk",
                                    .next_step = {"mend it"},
                                    .unready = "DiskHangs"}};
            if (reported.empty() && !causes.empty()) extras.problems = causes;
            reported.push_back(*agent::status_in(status_text(status_of(state, extras))));
        }
        return merge(known, reported);
    }

    std::string printed() const {
        agent::ClusterStatus all = merged();
        all.prompt = agent::prompt_on_machine("D");
        return render_status(all, Colour::none);
    }
};

TEST_F(Problems, IncludeTheAlarmCorruptOnceAlsoBeforeAnyAgentActs) {
    ASSERT_THAT(merged().problems, testing::IsEmpty());
    for (State& state : agents)
        for (auto& [replica, probe] : state.facts.probes)
            probe.status.alarm_corrupt = true;
    const std::vector<Finding> problems = merged().problems;
    ASSERT_EQ(problems.size(), 1U);
    EXPECT_THAT(problems.front().what, HasSubstr("CORRUPT, and refuses writes"));
}

struct EarlyLoss : Problems {
    EarlyLoss() {
        for (State& state : agents)
            test::none_serves(state, seconds(2));
    }
    void empty_volume_of(std::uint32_t replica) {
        known.record->replicas[Ordinal{replica}].claim = VolumeClaim::wants_admission;
    }
    void SetUp() override { known.record = agents[0].facts.record; }
};

TEST_F(EarlyLoss, OfAMajorityOfVolumesIsNamedBeforeTheAgentsJudge) {
    empty_volume_of(1);
    EXPECT_THAT(printed(), Not(HasSubstr("recover")));
    empty_volume_of(2);
    EXPECT_THAT(printed(), HasSubstr("a majority is lost; no usable data on replicas 1, 2\n"));
    EXPECT_THAT(printed(), EndsWith("quorate recover plan --dir D\n"));
}

TEST_F(EarlyLoss, OfServersThatWereGivenUpLeadsToThePlan) {
    agents.resize(1);
    known.acceptors = {Ordinal{0}, Ordinal{1}, Ordinal{2}};
    EXPECT_THAT(printed(), Not(HasSubstr("recover")));
    known.acceptors.resize(1);
    EXPECT_THAT(printed(), HasSubstr("given up: replicas 1, 2\n"));
    EXPECT_THAT(printed(), EndsWith("quorate recover plan --dir D\n"));
}

TEST_F(EarlyLoss, IsNoRepair) {
    agents[0].cluster.phase = ClusterPhase::repairing;
    EXPECT_EQ(merged().phase, agent::Phase::degraded);
}

TEST_F(Problems, ASteadyClusterHasNone) {
    EXPECT_EQ(merged().phase, agent::Phase::steady);
    EXPECT_TRUE(merged().problems.empty()) << printed();
}

TEST_F(Problems, ALostQuorumNamesTheRecoveryBeforeTheClusterParks) {
    for (State& state : agents) {
        test::none_serves(state, minutes(1));
        state.cluster.phase = ClusterPhase::quorum_lost;
    }
    EXPECT_THAT(printed(), HasSubstr("quorate recover plan"));
}

TEST_F(Problems, TheDataOfALearnerIsNoPartOfAQuorumThoughNoMemberListsItAsOne) {
    for (State& state : agents) {
        Facts& facts = state.facts;
        facts.disk.emplace().cluster_id = facts.record->cluster_id;
        facts.disk->shape = DiskShape::whole;
        facts.disk->members = {test::listed(0), test::listed(1), test::listed(2)};
        facts.disk->members.at(2).learner = true;
        without_quorum(state, {0, 2});
        facts.record->replicas[Ordinal{1}].claim = VolumeClaim::wants_admission;
        facts.list = facts.own_list = std::nullopt;
    }
    EXPECT_THAT(printed(), Not(HasSubstr("enough data for a quorum")));
    EXPECT_THAT(printed(), HasSubstr("quorate recover plan"));
}

TEST_F(Problems, MembersThatServeOverruleAnAgentThatReachesNone) {
    without_quorum(agents[2], {2});
    agents[2].facts.probes[Ordinal{2}].status.answers = true;
    EXPECT_EQ(merged().phase, agent::Phase::degraded);
    EXPECT_FALSE(merged().parked);
    EXPECT_THAT(printed(), Not(HasSubstr("quorum")));
    EXPECT_THAT(printed(),
                HasSubstr("replica 2, since 1970-01-01T00:15:40Z: the replica is cut off"));
}

TEST_F(Problems, AnAgentThatHasOnlyJustMissedAllMembersIsNotCalledCutOff) {
    test::none_serves(agents[2], seconds(1));
    agents[2].facts.probes[Ordinal{2}].status.answers = true;
    EXPECT_THAT(printed(), HasSubstr("its agent has not reached one yet"));
    EXPECT_THAT(printed(), Not(HasSubstr("cut off")));
}

TEST_F(Problems, OneParkedReplicaOfThreeDegradesTheCluster) {
    test::park(agents[1].replica);
    agents[1].facts.etcd_running = false;
    EXPECT_EQ(merged().phase, agent::Phase::degraded);
    EXPECT_TRUE(has_come({"parked", {}}, merged()));
    EXPECT_THAT(
        printed(),
        EndsWith("\nreplica 1: why\n  Quorate: waits for a person\n  next step: what to do\n"));
}

TEST_F(Problems, ADiskThatCannotTakeADefragmentationIsNamedAfterAnAlarm) {
    MemberStatus& own = agents[1].facts.probes[Ordinal{1}].status;
    own.alarm_nospace = true;
    own.db_size_in_use = Bytes{100 << 20};
    own.storage.emplace().disk_free = Bytes{40 << 20};
    EXPECT_THAT(printed(), HasSubstr("free 101 MiB on its disk"));
}

// Replica 1 has just taken the turn of a rollout, and its etcd does not answer yet.
struct ProblemsInARollout : Problems {
    ProblemsInARollout() {
        for (State& state : agents) {
            ClusterRecord& record = *state.facts.record;
            record.operation = Operation{OperationId{7}, record.epoch, OperationStage::open,
                                         "a rollout",    "",           Rollout{}};
            record.turn = Ordinal{1};
            state.facts.operations.turn_seen_at = state.now;
            state.facts.probes[Ordinal{1}].status = {};
            for (auto& [id, member] : state.members)
                if (member.ordinal == Ordinal{1}) member.phase = MemberPhase::suspect;
        }
    }
};

TEST_F(ProblemsInARollout, TheSilenceOfTheRestartingReplicaIsWork) {
    for (const State& state : agents) {
        const std::vector<Finding> findings = diagnose(state).findings;
        ASSERT_EQ(findings.size(), 1U);
        EXPECT_EQ(findings[0].topic, Topic::work) << findings[0].what;
    }
}

TEST_F(ProblemsInARollout, ARestartThatTakesTooLongIsAProblem) {
    for (State& state : agents)
        state.now = state.now + minutes(1);
    EXPECT_THAT(printed(), HasSubstr("etcd is running but does not answer"));
}

TEST_F(Problems, APlannedDefragmentationIsWorkWhileItsReplicaHasTheTurn) {
    Facts& facts = agents[1].facts;
    facts.space.own_etcd_defragments = true;
    facts.probes[Ordinal{1}].status = {};
    EXPECT_THAT(printed(), HasSubstr("etcd is running but does not answer"));
    facts.record->turn = Ordinal{1};
    EXPECT_THAT(printed(), HasSubstr("etcd defragments its database as planned"));
}

TEST_F(Problems, ASilentMemberOfAFullDatabaseMayBeDefragmenting) {
    Facts& facts = agents[1].facts;
    facts.probes[Ordinal{1}].status = {};
    facts.probes[Ordinal{0}].status.alarm_nospace = true;
    EXPECT_THAT(printed(), HasSubstr("so it may be defragmenting"));
}

TEST_F(Problems, EveryCauseToParkIsPrinted) {
    for (const test::ParkedCase& one : test::parked_cases) {
        agents = {one.state()};
        test::none_serves(agents[0], minutes(1));
        EXPECT_THAT(printed(), EndsWith(parked(agents[0])->next_step.advice + "\n"));
    }
}

TEST_F(Problems, AnAlarmThatNoMemberCanReportDoesNotHideTheLossOfTheQuorum) {
    test::park(agents[0].alarm);
    without_quorum(agents[0], {0});
    EXPECT_EQ(ParkedBy::quorum, parked(agents[0])->by);
}

TEST_F(Problems, NoRebuildIsOfferedWhileTheVolumesOfAQuorumAreThere) {
    for (State& state : agents)
        without_quorum(state, {0, 1, 2});
    causes.push_back({Topic::replica, Ordinal{0}, {}, "out of memory", "", {"raise the limit"}});
    EXPECT_THAT(json_of(merged()).dump(), Not(HasSubstr("recover")));
    EXPECT_THAT(printed(), Not(HasSubstr("quorum is lost")));
    EXPECT_THAT(printed(), EndsWith("replica 0: out of memory\n  next step: raise the limit\n"));
}

TEST_F(Problems, VolumesThatTheirOwnAgentsRefuseDoNotCount) {
    for (State& state : agents)
        without_quorum(state, {0, 1, 2});
    for (const std::size_t i : {0U, 2U}) {
        EXPECT_THAT(printed(), Not(HasSubstr("recover")));
        test::park(agents[i].replica);
        agents[i].replica.next_step = {quorum_is_needed_step};
    }
    EXPECT_THAT(printed(), HasSubstr("quorum is lost; no usable data on replicas 0, 2"));
    EXPECT_THAT(printed(), EndsWith("run: quorate recover plan --dir D\n"));
}

// As the lifecycles leave agents whose volumes are all damaged.
struct ProblemsWithoutSurvivor : Problems {
    ProblemsWithoutSurvivor() {
        for (State& state : agents) {
            without_quorum(state, {});
            state.cluster.next_step = {"bring it back, or",
                                       StepAction{ActionKind::replace_lost_data}};
            test::park(state.replica);
            state.replica.next_step = {quorum_is_needed_step};
            state.facts.disk.emplace().shape = DiskShape::unreadable;
        }
    }
};

TEST_F(ProblemsWithoutSurvivor, LeadToThePlanAlsoWhenOneVolumeIsEmpty) {
    agents[0].facts.disk->shape = DiskShape::empty;
    EXPECT_THAT(printed(), EndsWith("can be salvaged; run: quorate recover plan --dir D\n"));
    EXPECT_TRUE(merged().parked->next_step.is(ActionKind::plan_salvage));
}

TEST_F(ProblemsWithoutSurvivor, BeginWithTheStepThatLosesNothing) {
    agents[1].facts.disk->shape = DiskShape::whole;
    EXPECT_THAT(printed(), HasSubstr("next step: first put the file named identity back beside "
                                     "etcd's directory (replica 1); otherwise bring it back"));
}

TEST_F(ProblemsWithoutSurvivor, SayWhoseEachSwappedVolumeIs) {
    for (const std::uint32_t replica : {0U, 1U}) {
        Facts& facts = agents[replica].facts;
        facts.disk->shape = DiskShape::whole;
        facts.disk->identity.emplace().ordinal = Ordinal{1 - replica};
        facts.disk->identity->lineage = facts.record->lineage;
    }
    EXPECT_THAT(printed(), HasSubstr("the data of replica 1 is mounted here (replica 0); "));
    EXPECT_THAT(printed(), HasSubstr("the data of replica 0 is mounted here (replica 1); "));
}

TEST_F(ProblemsWithoutSurvivor, LeadToARestoreWhenAllVolumesAreEmpty) {
    for (State& state : agents)
        state.facts.disk->shape = DiskShape::empty;
    EXPECT_THAT(printed(), EndsWith("or restore a snapshot: quorate restore plan STORE --dir D\n"));
    backup = {.known = true, .store = "file:///my backup", .encrypted = true};
    EXPECT_THAT(printed(),
                EndsWith("plan 'file:///my backup' --identity PRIVATE-KEY-FILE --dir D\n"));
}

TEST_F(Problems, VotersThatAreAwayAreToBeBroughtBack) {
    agents.resize(1);
    without_quorum(agents[0], {0});
    EXPECT_THAT(
        printed(),
        HasSubstr("start or reconnect replicas 1, 2; only if the volumes are permanently lost, "
                  "run: quorate recover plan --dir D\n"));
    agents[0].facts.desired->replicas = 1;
    EXPECT_THAT(printed(), EndsWith(": quorate scale 3 --dir D\n"));
}

TEST_F(Problems, LongWorkSaysHowFarItIs) {
    agents[0].space.phase = SpacePhase::defragmenting;
    agents[0].space.defragmented[Ordinal{1}] = test::now;
    agents[1].space.phase = SpacePhase::wanting;
    EXPECT_THAT(
        printed(),
        HasSubstr(
            "etcd refuses writes\n  Quorate: frees space: defragments the members (2 of 3)\n"));
    MemberStatus learner = test::learner_status(2);
    learner.applied = LogIndex{7};
    learner.index = LogIndex{9000};
    test::probe(agents[2], 2, learner);
    EXPECT_THAT(printed(), HasSubstr("applied index 7 of 9000"));
}

TEST_F(Problems, WritesAreBlockedOnceTooFewDisksRespond) {
    stalled = {2};
    EXPECT_THAT(printed(), Not(HasSubstr("writes")));
    stalled = {0, 2};
    EXPECT_THAT(printed(), HasSubstr("cluster: writes cannot complete: 1 of 3 voters can write to "
                                     "disk, and a quorum needs 2\n"));
    EXPECT_THAT(printed(), EndsWith("\nreplicas 0, 2: no disk\n  next step: mend it\n"));
}

TEST_F(Problems, AVoterThatIsDownCannotWriteEither) {
    stalled = {0};
    agents.pop_back();
    EXPECT_THAT(printed(), Not(HasSubstr("writes"))) << "only its agent is away";
    for (State& state : agents)
        state.facts.probes[Ordinal{2}].status = {};
    EXPECT_THAT(printed(), HasSubstr("writes cannot complete: 1 of 3"));
}

TEST_F(Problems, AClusterIsNotPausedWhileASilentAgentRuns) {
    EXPECT_TRUE(has_come({"paused", 0}, agent::merge({.desired = 0}, {})));
    EXPECT_FALSE(has_come({"paused", 0}, agent::merge({.desired = 0, .agents = {Ordinal{1}}}, {})));
}

TEST_F(Problems, ASharedCauseIsPrintedOnceWithEachStepThatDiffers) {
    std::vector<Finding> problems;
    const auto add = [&](std::uint32_t replica, Span since, const char* what, const char* step) {
        problems.push_back(
            {Topic::replica, Ordinal{replica}, Instant{} + since, what, "waits", {step}});
    };
    add(0, seconds(9), "shared", "restart 0");
    add(1, Span{}, "alone", "look");
    add(1, Span{}, "shared", "restart 1");
    add(2, seconds(7), "shared", "restart 2");
    EXPECT_EQ(render_problems(problems, {}, Colour::none),
              "\nreplica 1: alone\n  Quorate: waits\n  next step: look\n"
              "\nreplicas 0, 1, 2, since 1970-01-01T00:00:07Z: shared\n  Quorate: waits\n"
              "  next step for replica 0: restart 0\n"
              "  next step for replica 1: restart 1\n"
              "  next step for replica 2: restart 2\n");
}

struct Spelling {
    StepAction action;
    const char* on_machine;
    const char* with_kubectl;
};

TEST(Prompt, SpellsEachActionForItsPlace) {
    using enum ActionKind;
    const Spelling spellings[] = {
        {scale_to(3), "quorate scale 3 --dir D",
         "kubectl scale statefulset db --namespace prod --replicas 3"},
        {{show_log, Ordinal{1}},
         "quorate log --replica 1 --dir D",
         "kubectl quorate log db --namespace prod --replica 1"},
        {{abort_operation}, "quorate abort --dir D", "kubectl quorate abort db --namespace prod"},
        {{plan_restore},
         "quorate restore plan STORE --dir D",
         "kubectl quorate restore plan STORE db --namespace prod"},
        {{begin_from_snapshot},
         "quorate down --dir D && quorate up --detach --dir D --from STORE",
         "kubectl quorate restore plan STORE db --namespace prod"},
        {{.kind = set_quota, .quota = Bytes{4ULL << 30}},
         "quorate set quota=4096MiB --dir D",
         "kubectl quorate resize db --namespace prod --storage 10Gi"},
        {{disarm_alarm},
         ". D/client.env && etcdctl alarm disarm",
         "kubectl exec statefulset/db --namespace prod --container quorate -- etcdctl alarm "
         "disarm"},
        {agent::verb_action({"certificates", "rotate", "--finish"}),
         "quorate certificates rotate --finish --dir D",
         "kubectl quorate certificates rotate db --namespace prod --finish"},
        {agent::program_action({"df"}), "df", "df"}};
    for (const auto& [action, on_machine, with_kubectl] : spellings) {
        EXPECT_EQ(command_line(agent::prompt_of("", "D"), action), on_machine);
        EXPECT_EQ(command_line(agent::prompt_of("prod/db"), action), with_kubectl);
    }
}

TEST_F(Problems, OneThatLastsIsAnnouncedOnce) {
    const Finding one{Topic::replica, Ordinal{1}, {},
                      "what",         "doing",    {"step", StepAction{ActionKind::show_log}}};
    agent::Announcer announcer;
    Instant at = test::now;
    const auto later = [&](const std::vector<Finding>& findings) {
        at = at + agent::Announcer::patience;
        return announcer.news(findings, {}, at);
    };
    for (int time = 0; time < 2; ++time) {
        EXPECT_TRUE(later({one}).empty());
        EXPECT_EQ(later({one}).at(0).text,
                  "replica 1: what; Quorate: doing; next step: step: quorate log");
        EXPECT_TRUE(later({one}).empty());
        EXPECT_TRUE(later({}).empty());
    }
}

}  // namespace
}  // namespace quorate::cli
