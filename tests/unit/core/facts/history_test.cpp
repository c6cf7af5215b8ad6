// A member whose committed entries contradict those of the others, by term and index.
#include "core/facts/history.hpp"

#include <gtest/gtest.h>

#include "core/facts/memory.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/record_edits.hpp"
#include "tests/unit/core/folding.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::history {

ReplicaProbed leader_at(std::uint64_t term, std::uint64_t index) {
    MemberStatus status = serving_status(1, 1);
    status.term = Term{term};
    status.index = status.applied = LogIndex{index};
    return {Ordinal{1}, status};
}
PeerReported first_served_at(std::uint64_t term, std::uint64_t index) {
    PeerReport report;
    report.lineage = record().lineage;
    report.sequence = 1;
    report.self = {record().epoch, member_id(1), {}, {}};
    report.first_served = {Term{term}, LogIndex{index}};
    return {Ordinal{1}, report};
}
// Its log ends at term 3 index 600, and is committed up to 550.
State examined() {
    State state = stopped();
    probe(state, 0, {});
    probe(state, 2, serving_status(2, 1));
    DiskReport report = disk();
    report.commit = LogIndex{550};
    const CommandId id = pending(state, ExamineDisk{});
    return after(state, CommandEnded{id, Done{}, report});
}

TEST(History, ALaterTermBelowTheOwnCommitSetsTheDataAside) {
    EXPECT_EQ("X44 SetAsideData", decided(turn_replica(after(examined(), leader_at(4, 549)))));
}

TEST(History, EntriesThatWereNeverCommittedAreNoOtherHistory) {
    EXPECT_EQ("X28", answer(turn_replica(after(examined(), leader_at(4, 551)))));
    EXPECT_EQ("X28", answer(turn_replica(after(examined(), leader_at(3, 500)))));
}

TEST(History, AReportShowsItAfterTheOtherLogHasGrown) {
    const State state = after(examined(), leader_at(4, 900));
    EXPECT_EQ("X44", answer(turn_replica(after(state, first_served_at(4, 510)))));
    EXPECT_EQ("X28", answer(turn_replica(after(state, first_served_at(4, 551)))));
}

TEST(History, AServingMemberStopsForAProbeButNotForAReport) {
    const State serving = after(test::state(), ReplicaProbed{Ordinal{0}, serving_status(0, 1)});
    EXPECT_FALSE(wants_etcd(after(serving, leader_at(4, 400))));
    EXPECT_TRUE(wants_etcd(after(after(serving, leader_at(4, 900)), first_served_at(4, 400))));
}

TEST(History, AMemberThatLeadsOnlyItselfStopsNoOther) {
    const State serving = after(test::state(), ReplicaProbed{Ordinal{0}, serving_status(0)});
    EXPECT_TRUE(wants_etcd(after(serving, leader_at(4, 400))));
}

TEST(History, WithoutAQuorumTheDataStaysAndThePlanSaysThatWritesMayBeLost) {
    State state = after(examined(), leader_at(4, 549));
    none_serves(state, minutes(1));
    EXPECT_EQ("X18", answer(turn_replica(state)));
    for (auto& [ordinal, entry] : state.facts.record->replicas)
        entry.surviving = LogPosition{Term{4}, LogIndex{900}};
    EXPECT_TRUE(plan_recovery(with_survivor(state.facts))->may_lose);
}

std::string folder_for(const State& state) {
    const auto turn = turn_replica(state);
    return turn ? answer(turn) + " " + command_of<SetAsideData>(turn).reason : "none";
}
State removed_meanwhile() {
    State state = examined();
    own(state) = ReplicaEntry{};
    own(state).claim = VolumeClaim::expelled;
    return state;
}

TEST(History, LostWritesNameTheFolderWhateverRuleSetsThemAside) {
    EXPECT_EQ("X17 other-history", folder_for(after(removed_meanwhile(), leader_at(4, 549))));
    State state = after(examined(), leader_at(4, 549));
    state.facts.disk->identity->nonce.value += 1;
    EXPECT_EQ("X25 other-history", folder_for(state));
}

TEST(History, TheUncommittedTailOfARemovedMemberIsNoLoss) {
    const State state = after(removed_meanwhile(), leader_at(4, 551));
    EXPECT_EQ("X17 not-a-member", folder_for(after(state, first_served_at(4, 551))));
}

TEST(History, DataStaysUntilTheAgentOfALaterTermHasReportedOrHadTimeTo) {
    State state = after(removed_meanwhile(), leader_at(4, 900));
    state.facts.peers = {};
    state.facts.settings.policy.peers_wait = seconds(3);
    state.facts.started_at = state.now;
    EXPECT_EQ("none", folder_for(state));
    EXPECT_EQ("X17 other-history", folder_for(after(state, first_served_at(4, 510))));
    state.facts.started_at = state.facts.started_at - seconds(3);
    EXPECT_EQ("X17 not-a-member", folder_for(state));
}

TEST(History, WhatARestoreOrARebuildLeftBehindIsAcceptedAlready) {
    State state = after(examined(), leader_at(4, 549));
    ++state.facts.record->epoch.value;
    EXPECT_FALSE(has_lost_writes(state.facts));
}

TEST(History, AnEpochThatTheRecordHasLostIsALossUnlessItNeverBegan) {
    State state = examined();
    VolumeIdentity& identity = *state.facts.disk->identity;
    identity.record = state.facts.record;
    ++identity.epoch.value;
    EXPECT_FALSE(has_lost_writes(state.facts));
    identity.record->epoch = identity.epoch;
    EXPECT_TRUE(has_lost_writes(state.facts));
}

// Replica 1 has served at term 3 index 540, and now serves from `index` on after a restart.
State after_restart_at(State state, std::uint64_t index, Span away = minutes(1)) {
    PeerReported before = first_served_at(3, 400);
    before.report.self = {record().epoch, member_id(1), Nonce{71}, {Term{3}, LogIndex{540}}};
    state.facts.peers = {};
    state.facts.settings.policy.peers_wait = seconds(3);
    state = after(state, before);
    state.now = state.now + away;
    PeerReported since = first_served_at(3, index);
    since.report.boot = 2;
    since.report.self = {record().epoch, member_id(1), Nonce{81}, {Term{3}, LogIndex{900}}};
    return after(state, since);
}

TEST(History, AMemberThatServesAgainAtAPositionThatItHadPassedShowsItInTheSameTerm) {
    EXPECT_TRUE(has_lost_writes(after_restart_at(examined(), 510).facts));
    EXPECT_FALSE(has_lost_writes(after_restart_at(examined(), 540).facts));
}

TEST(History, SuchAReportStopsAMemberThatHasJustComeBackButNoneThatHasKeptServing) {
    MemberStatus own = serving_status(0, 1);
    own.index = own.applied = LogIndex{550};
    State state = after(test::state(), ReplicaProbed{Ordinal{0}, own});
    EXPECT_TRUE(wants_etcd(after_restart_at(state, 510)));
    state.facts.probes[Ordinal{0}].healthy_since = state.now + minutes(1);
    EXPECT_FALSE(wants_etcd(after_restart_at(state, 510)));
}

TEST(History, AReportThatAnotherHasJustOvertakenShowsNothing) {
    EXPECT_FALSE(has_lost_writes(after_restart_at(examined(), 510, Span{}).facts));
}

TEST(History, ALateReportOfAnEarlierStartDoesNotMakeTheNextReportARollback) {
    PeerReported present = first_served_at(3, 510);
    present.report.boot = 2;
    present.report.self = {record().epoch, member_id(1), Nonce{81}, {Term{3}, LogIndex{540}}};
    PeerReported late = first_served_at(3, 400);
    late.report.self = {record().epoch, member_id(1), Nonce{71}, {Term{3}, LogIndex{500}}};
    State state = examined();
    state.facts.peers = {};
    state.facts.settings.policy.peers_wait = seconds(3);
    state = after(after(state, present), late);
    state.now = state.now + minutes(1);
    EXPECT_FALSE(has_lost_writes(after(state, present).facts));
}

TEST(History, AVolumeThatIsReadLaterCountsOnlyIfItHoldsMore) {
    State state = stopped();
    probe(state, 0, {});
    state = after_restart_at(state, 510);
    const auto is_loss_with = [&](std::uint64_t commit) {
        DiskReport report = disk();
        report.commit = LogIndex{commit};
        OwnHistory history = state.facts.history;
        note_own_history(history, report);
        return history.conflict.has_value();
    };
    EXPECT_TRUE(is_loss_with(511));
    EXPECT_FALSE(is_loss_with(510));
}

// What replica 1 is taken to remember of replica 0, after a false report and the next probe.
LogIndex remembered_after_a_probe(State state) {
    PeerReported lie = first_served_at(3, 1);
    lie.report.others[Ordinal{0}] = {record().epoch, member_id(0), {}, {Term{3}, LogIndex{9000}}};
    state = after(after(state, lie), ReplicaProbed{Ordinal{0}, serving_status(0)});
    return remembered_of_self(state.facts)->what.position.index;
}

TEST(History, AMemoryOfMoreIsCorrectedOnlyWhileBothServeUnderOneLeader) {
    EXPECT_EQ(LogIndex{500}, remembered_after_a_probe(test::state()));
    State away = test::state();
    silent(away, 1, seconds(5));
    EXPECT_EQ(LogIndex{9000}, remembered_after_a_probe(away));
    EXPECT_EQ(LogIndex{9000}, remembered_after_a_probe(after(test::state(), leader_at(4, 9000))));
}

// The volumes were copied one after the other, and all copies were put back.
TEST(History, NoPlanPromisesAllWritesOnceAVolumeIsKnownToHaveGoneBack) {
    State state = examined();
    none_serves(state, minutes(1));
    for (auto& [ordinal, entry] : state.facts.record->replicas)
        entry.surviving = LogPosition{Term{3}, LogIndex{900}};
    ASSERT_FALSE(plan_recovery(with_survivor(state.facts))->may_lose);
    PeerReported later = first_served_at(3, 1);
    later.report.others[Ordinal{0}] = {record().epoch, member_id(0), {}, {Term{3}, LogIndex{700}}};
    EXPECT_TRUE(plan_recovery(with_survivor(after(state, later).facts))->may_lose);
}

}  // namespace quorate::test::history
