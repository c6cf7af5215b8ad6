// The status of one agent, made from the core's state.
#include "adapters/status/status.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "adapters/status/status_json.hpp"
#include "tools/quorate/print/status_text.hpp"

namespace quorate::agent {
namespace {

using Json = nlohmann::json;

// Replica 0 of a formed cluster of three. Nothing is known of the etcds of the others.
State state_of_three() {
    State state;
    Facts& facts = state.facts;
    for (const char* name : {"quorate-0", "quorate-1", "quorate-2"})
        facts.settings.addresses.push_back(
            {name, std::string("https://peer/") + name, std::string("https://client/") + name});
    facts.desired = Desired{3, PodManagement::ordered};
    facts.record = ClusterRecord{};
    facts.record->lineage = Lineage{"L"};
    facts.record->epoch = Epoch{1};
    facts.record->stage = RecordStage::formed;
    facts.own_list = MemberList{};
    for (std::uint32_t i = 0; i < 3; ++i) {
        const MemberId id{0xa0 + i};
        facts.record->replicas[Ordinal{i}].member_id = id;
        facts.own_list->members.push_back(
            {id, facts.settings.addresses[i].name, {facts.settings.addresses[i].peer_url}, i == 2});
    }
    facts.etcd_running = true;
    state.replica.phase = ReplicaPhase::serving;
    return state;
}

MemberStatus serving(std::uint32_t ordinal) {
    MemberStatus status;
    status.answers = true;
    status.serves = true;
    status.member_id = MemberId{0xa0 + ordinal};
    status.leader = MemberId{0xa1};
    status.term = Term{3};
    status.index = LogIndex{70};
    status.revision = Revision{7};
    status.version = Version{3, 5, 30};
    return status;
}

Json status_from(const State& state, const StatusExtras& extras) {
    return Json::parse(status_text(status_of(state, extras)));
}

TEST(Status, BeforeTheFirstEventThereIsNothingToSay) { EXPECT_FALSE(status_of({}, {})); }

TEST(Status, OwnPartIsFirstHand) {
    const Json json = status_from(state_of_three(), {.etcd_pid = 77, .latest = {{0, serving(0)}}});
    const Json& self = json["self"];
    EXPECT_EQ(self["agent_pid"], ::getpid());
    EXPECT_EQ(self["etcd_pid"], 77);
    EXPECT_EQ(self["phase"], "serving");
    EXPECT_EQ(self["ready"], true);
    EXPECT_EQ(self["member_id"], "a0");
    EXPECT_EQ(self["role"], "voter");
    EXPECT_EQ(self["revision"], 7);
    EXPECT_EQ(self["etcd_version"], "3.5.30");
    EXPECT_EQ(self["client_url"], "https://client/quorate-0");
}

TEST(Status, AMemberThatAnotherProgramAddedIsListedWithItsAddress) {
    State state = state_of_three();
    EXPECT_EQ(status_from(state, {})["view"]["other_members"], Json::array());
    state.facts.own_list->members.push_back({MemberId{0xbeef}, "", {"http://10.0.0.9:2380"}, true});
    const Json others = status_from(state, {})["view"]["other_members"];
    EXPECT_EQ(others, Json::array({{{"member_id", "beef"},
                                    {"name", ""},
                                    {"role", "learner"},
                                    {"peer_urls", {"http://10.0.0.9:2380"}}}}));
    EXPECT_EQ(cli::render_others(status_of(state, {})->view.other_members),
              "member beef belongs to no replica: learner at http://10.0.0.9:2380\n");
}

TEST(Status, AddingAMemberAtAnUnchangedSizeIsARepair) {
    State state = state_of_three();
    state.cluster.phase = ClusterPhase::growing;
    EXPECT_EQ(status_from(state, {})["view"]["cluster_phase"], "growing");
    EXPECT_EQ(status_from(state, {.size_reached = 1})["view"]["cluster_phase"], "growing");
    EXPECT_EQ(status_from(state, {.size_reached = 3})["view"]["cluster_phase"], "repairing");
}

TEST(Status, AStuckReplicaIsNeitherServingNorAVoterAfterItsRemoval) {
    State state = state_of_three();
    EXPECT_EQ(status_from(state, {.is_stuck = true})["self"]["phase"], "stuck");
    state.facts.own_list->members.pop_back();
    MemberStatus removed = serving(2);
    removed.serves = false;
    EXPECT_EQ(status_from(state, {.latest = {{2, removed}}})["view"]["members"][2]["role"], "none");
}

TEST(Status, TheQuotaIsShownForTheFullestMember) {
    MemberReports members;
    for (const std::uint64_t mebibytes : {512, 1536, 1024}) {
        MemberStatus own = serving(0);
        own.db_size = Bytes{mebibytes << 20};
        members.push_back(
            status_of(state_of_three(), {.latest = {{0, own}}, .quota = Bytes{2048UL << 20}})
                ->self);
    }
    EXPECT_EQ(cli::render_quota(members), "the database uses 1.5 GiB of its 2.0 GiB quota (75%)\n");
}

TEST(Status, CertificatesAreReportedByTheOwnAgent) {
    const Json quiet = status_from(state_of_three(), {})["self"];
    EXPECT_TRUE(quiet["certificate"].is_null());
    EXPECT_EQ(quiet["etcd_trusts"], Json::array());
    const Json self =
        status_from(state_of_three(), {.etcd_trusts = {"0123456789abcdef"},
                                       .certificate = {"certificate ca.crt expires soon"}})["self"];
    EXPECT_EQ(self["certificate"]["step"], "certificate ca.crt expires soon");
    EXPECT_EQ(self["etcd_trusts"], Json({"0123456789abcdef"}));
}

TEST(Status, AControlPlaneIsReportedByTheOwnAgentWhereOneIsWanted) {
    EXPECT_TRUE(status_from(state_of_three(), {})["self"]["control_plane"].is_null());
    StatusExtras extras;
    extras.control_plane = ControlPlaneReport{true, 88, 2, "exited unexpectedly, signal 9"};
    Json json = status_from(state_of_three(), extras);
    EXPECT_EQ(json["self"]["control_plane"],
              (Json{{"running", true},
                    {"pid", 88},
                    {"exits", 2},
                    {"last_exit", "exited unexpectedly, signal 9"}}));
    extras.control_plane = ControlPlaneReport{};
    json = status_from(state_of_three(), extras);
    EXPECT_EQ(json["self"]["control_plane"]["running"], false);
    EXPECT_TRUE(json["self"]["control_plane"]["pid"].is_null());
}

TEST(Status, AnEtcdThatDoesNotStayUpSaysHowItEnded) {
    State state = state_of_three();
    EXPECT_TRUE(status_from(state, {})["self"]["etcd_exit"].is_null());
    state.facts.etcd_running = false;
    state.facts.last_exit = ChildExit{ExitClass::unknown, 1, 0, "discovery failed"};
    EXPECT_TRUE(status_from(state, {})["self"]["etcd_exit"].is_null()) << "it was asked to stop";
    state.process.failures = 1;
    EXPECT_EQ(status_from(state, {})["self"]["etcd_exit"],
              "etcd exited with status 1: discovery failed");
}

TEST(Status, FormerDataIsNamedAndSoIsWhatWasDeletedOfIt) {
    const Kept kept{.path = "/d/replica-0/set-aside/20261121T074657Z-wal-damaged",
                    .reason = "wal-damaged",
                    .at = {},
                    .bytes = Bytes{3 << 20},
                    .epoch = Epoch{2}};
    StatusExtras extras;
    extras.former_data.kept = {kept, kept};
    extras.former_data.deleted = {{kept, "the volume was full"}};
    const Json self = status_from(state_of_three(), extras)["self"];
    EXPECT_EQ(self["set_aside"]["kept"][0]["epoch"], 2);
    EXPECT_EQ(cli::render_set_aside({status_of(state_of_three(), extras)->self}),
              "quorate-0: old data is kept in " + kept.path.string() +
                  " and 1 more, 6.0 MiB\nquorate-0: deleted the "
                  "old data " +
                  kept.path.string() + ": the volume was full\n");
    EXPECT_EQ(cli::render_set_aside({status_of(state_of_three(), {})->self}), "");
}

TEST(Status, OthersAreTheListAndTheNewestAnswers) {
    const Json json = status_from(
        state_of_three(), {.latest = {{0, serving(0)}, {1, serving(1)}}, .authority = Ordinal{1}});
    const Json& view = json["view"];
    EXPECT_EQ(view["voters"], 2);
    EXPECT_EQ(view["learners"], 1);
    EXPECT_EQ(view["authority"], 1);
    ASSERT_EQ(view["members"].size(), 3U);
    EXPECT_EQ(view["members"][1]["leader"], true);
    EXPECT_EQ(view["members"][0]["leader"], false);
    EXPECT_EQ(view["members"][2]["role"], "learner");
    EXPECT_EQ(view["members"][2]["ready"], false);
}

TEST(Status, ASilentMemberOutsideOfAllListsIsNamedByTheRecord) {
    State state = state_of_three();
    state.facts.own_list.reset();
    const Json members = status_from(state, {.latest = {{0, serving(0)}}})["view"]["members"];
    EXPECT_EQ(members[1]["member_id"], "a1");
    EXPECT_EQ(members[1]["ready"], false);
}

TEST(Status, WithoutQuorumAndDnsTheNextStepIsToMendDns) {
    State state = state_of_three();
    state.cluster.phase = ClusterPhase::parked;
    state.cluster.next_step = {"run", StepAction{ActionKind::plan_recovery}};
    EXPECT_EQ(status_from(state, {})["view"]["parked"]["action"]["kind"], "plan-recovery");
    StatusExtras extras;
    extras.latest[1].unresolved = extras.latest[2].unresolved = true;
    const Json view = status_from(state, extras)["view"];
    EXPECT_EQ(view["parked"]["step"],
              "fix DNS first: replica 0 cannot resolve quorate-1, quorate-2");
    EXPECT_EQ(view["members"][0]["resolves"], true);
    EXPECT_EQ(view["members"][1]["resolves"], false);
}

TEST(Status, AReplicaWhoseEtcdEndedIsNotReadyWhateverWasAnsweredLast) {
    State state = state_of_three();
    state.facts.etcd_running = false;
    EXPECT_EQ(status_from(state, {.latest = {{0, serving(0)}}})["self"]["ready"], false);
}

// Otherwise OrderedReady would wait for ever, because one of three can never serve.
TEST(Status, OneOfThreeWaitsForItsPeersAndTwoOfThreeDoNot) {
    State state = state_of_three();
    EXPECT_EQ(status_from(state, {})["self"]["awaits_peers"], true);
    EXPECT_EQ(status_from(state, {.latest = {{0, serving(0)}}})["self"]["awaits_peers"], false);
    state.facts.settings.self = Ordinal{1};
    EXPECT_EQ(status_from(state, {})["self"]["awaits_peers"], false);
    state.facts.settings.self = Ordinal{0};
    state.facts.etcd_running = false;
    EXPECT_EQ(status_from(state, {})["self"]["awaits_peers"], false);
}

TEST(Status, PhasesAreTheWordsOfTheDocument) {
    State state = state_of_three();
    EXPECT_EQ(status_from(state, {})["view"]["cluster_phase"], "following");
    state.facts.record->stage = RecordStage::forming;
    EXPECT_EQ(status_from(state, {})["view"]["cluster_phase"], "forming");
    state.facts.desired->replicas = 0;
    EXPECT_EQ(status_from(state, {})["view"]["cluster_phase"], "paused");
    state.cluster.phase = ClusterPhase::parked;
    state.cluster.reason = "a majority is gone";
    const Json parked = status_from(state, {})["view"];
    EXPECT_EQ(parked["cluster_phase"], "parked");
    EXPECT_EQ(parked["quorum_lost"], true);
    EXPECT_EQ(parked["parked"]["reason"], "a majority is gone");
    EXPECT_EQ(parked["parked"]["replica"], nullptr);
}

TEST(Status, WhatOnlyAPersonCanMendIsParkedAlsoWhileMembersServe) {
    State unreadable = state_of_three();
    unreadable.facts.record_unreadable = "bad bytes";
    State failing = state_of_three();
    failing.replica.phase = ReplicaPhase::rebuilding;
    EXPECT_TRUE(status_from(failing, {})["view"]["parked"].is_null()) << "it has only just begun";
    failing.replica.reason = "the rebuild failed: no bad bytes";
    State full = state_of_three();
    full.space.phase = SpacePhase::parked;
    full.space.reason = "bad bytes fill the database";
    for (const State& state : {unreadable, failing, full}) {
        const Json view = status_from(state, {.etcd_pid = 77, .latest = {{0, serving(0)}}})["view"];
        EXPECT_EQ(view["cluster_phase"], "parked");
        const std::string reason = view["parked"]["reason"];
        EXPECT_NE(reason.find("bad bytes"), std::string::npos) << view;
    }
}

TEST(Status, ArrivesAsItWasSent) {
    State state = state_of_three();
    state.cluster.phase = ClusterPhase::parked;
    StatusExtras extras{
        .etcd_pid = 77, .latest = {{0, serving(0)}}, .problems = {{.what = "what"}}};
    extras.backup = {.known = true, .store = "file:///b", .running = true, .age = seconds(3)};
    extras.backup.health = BackupHealth::drill_failed;
    extras.backup.problem.emplace().what = "the drill failed";
    const std::string sent = status_text(status_of(state, extras));
    EXPECT_EQ(status_text(status_in(sent)), sent);
}

TEST(Status, FieldsOfOtherTypesAreSkipped) {
    Json json = status_from(state_of_three(), {});
    json["view"]["members"] = {1, "a", {{"ordinal", -1}, {"ready", "yes"}}};
    json["self"]["problems"] = "none";
    EXPECT_FALSE(status_in(json.dump()).value().view.members.at(2).ready);
}

TEST(Status, BytesThatAreNoTextDoNotHurt) {
    State state = state_of_three();
    state.replica.phase = ReplicaPhase::parked;
    state.replica.reason = "a file said \xff\xfe";
    EXPECT_EQ(status_from(state, {})["view"]["parked"]["replica"], 0);
}

}  // namespace
}  // namespace quorate::agent
