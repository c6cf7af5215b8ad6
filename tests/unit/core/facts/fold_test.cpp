// Folding: which facts an event adds, and which it makes stale.
#include <gtest/gtest.h>

#include "core/base/limits.hpp"
#include "core/facts/evidence.hpp"
#include "tests/unit/core/folding.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

using test::after;
using test::pending;

TEST(Fold, StampsSequenceAndTime) {
    const State state = after(test::state(), TimerFired{});
    EXPECT_EQ(EventSeq{11}, state.seq);
    EXPECT_EQ(test::now + seconds(1), state.now);
}

TEST(Fold, AfterASleepWhatWasKnownIsNoEvidenceUntilAllWereAskedAgain) {
    State state = test::state();
    const Span late = state.facts.settings.policy.probe_period;
    state.wake_at = state.now + seconds(1) - late;
    EXPECT_TRUE(list_is_evidence(after(state, TimerFired{}))) << "a busy machine is a bit late";
    state.wake_at = *state.wake_at + microseconds(-1);
    State slept = after(state, TimerFired{});
    EXPECT_FALSE(list_is_evidence(slept));
    slept.facts.list_current = true;  // read again at once
    EXPECT_FALSE(list_is_evidence(slept)) << "which members are alive is not known yet";
    slept.now = slept.now + late * 2;
    EXPECT_TRUE(list_is_evidence(slept));
}

// The agent was stopped right after it had started etcd.
TEST(Fold, AfterASleepTheAnswersToWhatWasAskedBeforeStillCount) {
    State state = test::state();
    state.facts.etcd_running = false;
    state.in_flight[CommandId{21}] = {CommandId{21}, state.now, StartEtcd{}};
    state.wake_at = state.now + milliseconds(1);
    const Step woken = test::observe(state, TimerFired{}, minutes(1));
    const CommandEnded started{CommandId{21}, Done{}, EtcdSpawned{4711}};
    EXPECT_TRUE(test::observe(woken.next, started).next.facts.etcd_running);
}

TEST(FoldExit, ForgetsTheDiskAndWhatItsEtcdServedButNotTheMembers) {
    State state = test::state();
    state.facts.disk = test::disk();
    state.facts.own_list = test::list_of(3);
    const State ended = after(state, EtcdExited{{ExitClass::killed, 0, 9, ""}});
    EXPECT_FALSE(ended.facts.etcd_running);
    EXPECT_EQ(std::nullopt, ended.facts.disk);
    EXPECT_EQ(test::list_of(3), ended.facts.own_list) << "it is posted again only when it changes";
    EXPECT_FALSE(ended.facts.list_current);
    EXPECT_EQ(1U, ended.facts.exits);
    EXPECT_FALSE(serves(ended.facts, Ordinal{0}));
    EXPECT_EQ(ended.now, ended.facts.probes.find(Ordinal{0})->quiet_since);
    EXPECT_TRUE(serves(ended.facts, Ordinal{1}));
}

TEST(FoldProbe, RemembersSinceWhenItIsQuietOrHealthy) {
    State state = after(test::state(), ReplicaProbed{Ordinal{1}, {}});
    const Instant fell = state.now;
    state = after(state, ReplicaProbed{Ordinal{1}, {}});
    EXPECT_EQ(fell, state.facts.probes.find(Ordinal{1})->quiet_since) << "not since the last probe";
    state = after(state, ReplicaProbed{Ordinal{1}, test::serving_status(1)});
    const Instant rose = state.now;
    state = after(state, ReplicaProbed{Ordinal{1}, test::serving_status(1)});
    EXPECT_EQ(rose, state.facts.probes.find(Ordinal{1})->healthy_since);
}

TEST(FoldProbe, CountsSilenceFromWhenItCouldBeAskedAgain) {
    MemberStatus unresolved;
    unresolved.unresolved = true;
    State state = after(test::state(), ReplicaProbed{Ordinal{1}, unresolved});
    state = after(state, ReplicaProbed{Ordinal{1}, {}});
    const Instant asked = state.now;
    state = after(state, ReplicaProbed{Ordinal{1}, {}});
    EXPECT_EQ(asked, state.facts.probes.find(Ordinal{1})->quiet_since);
}

PeerReported remembering_replica_1(std::uint64_t index, std::uint64_t sequence) {
    PeerReported reported{Ordinal{2}, {Lineage{"0c6e"}, 52, sequence, {}, {}, {}}};
    reported.report.others[Ordinal{1}] = {
        Epoch{2}, test::member_id(1), Nonce{71}, {Term{3}, LogIndex{index}}};
    return reported;
}

TEST(FoldProbe, AMemberThatAnotherAgentSeesMoveOnIsNotQuiet) {
    const auto quiet_since = [](const State& state) {
        return state.facts.probes.find(Ordinal{1})->quiet_since;
    };
    State state = after(test::state(), ReplicaProbed{Ordinal{1}, {}});
    const Instant fell = state.now;
    state = after(state, remembering_replica_1(900, 1));
    EXPECT_EQ(fell, quiet_since(state)) << "the growth may be from before it fell silent";
    state = after(state, remembering_replica_1(950, 2));
    EXPECT_EQ(state.now, quiet_since(state));
    const Instant seen = state.now;
    state = after(state, remembering_replica_1(950, 3));
    EXPECT_EQ(seen, quiet_since(state)) << "it did not move on";
}

TEST(FoldProbe, RemembersTheHighestCommitOfTheEpoch) {
    MemberStatus status = test::serving_status(1);
    status.index = LogIndex{9'000};
    State state = after(test::state(), ReplicaProbed{Ordinal{1}, status});
    state = after(state, ReplicaProbed{Ordinal{1}, MemberStatus{}});
    const CommitSeen seen{test::record().epoch, LogIndex{9'000}};
    EXPECT_EQ(seen, state.facts.commit_seen);
    status.cluster_id = ClusterId{10};
    status.index = LogIndex{9'999};
    EXPECT_EQ(seen, after(state, ReplicaProbed{Ordinal{1}, status}).facts.commit_seen)
        << "another cluster counts other revisions";
    ++state.facts.record->epoch.value;
    const State next = after(state, ReplicaProbed{Ordinal{1}, test::serving_status(1)});
    EXPECT_EQ(LogIndex{500}, next.facts.commit_seen.index);
}

TEST(FoldProbe, KnowsSinceWhenNoMemberServes) {
    State state = test::state(0, 2);
    state = after(state, ReplicaProbed{Ordinal{0}, {}});
    EXPECT_EQ(std::nullopt, state.facts.none_serves_since);
    state = after(state, ReplicaProbed{Ordinal{1}, {}});
    const Instant lost = state.now;
    state = after(state, ReplicaProbed{Ordinal{0}, {}});
    EXPECT_EQ(lost, state.facts.none_serves_since);
    state = after(state, ReplicaProbed{Ordinal{0}, test::serving_status(0)});
    EXPECT_EQ(std::nullopt, state.facts.none_serves_since);
}

TEST(FoldList, AChangeOfMembershipMakesTheListStaleWhateverItsOutcome) {
    for (const bool done : {true, false}) {
        State state = test::state();
        const CommandId id = pending(state, RemoveMember{Ordinal{0}, test::member_id(2), Fence{6}});
        const CommandEnded ended =
            done ? CommandEnded{id, Done{}, {}} : CommandEnded{id, Refused{}, {}};
        EXPECT_FALSE(list_is_evidence(after(state, ended)));
    }
}

TEST(FoldList, WhatEtcdItselfAnnouncesMakesTheListStale) {
    EXPECT_FALSE(list_is_evidence(after(test::state(), MembersSeen{test::list_of(3)})));
}

TEST(FoldList, ALocalListIsNoEvidence) {
    State state = test::state();
    const CommandId id = pending(state, ListMembers{Ordinal{0}});
    MemberList list = test::list_of(3);
    EXPECT_TRUE(list_is_evidence(after(state, CommandEnded{id, Done{}, list})));
    list.freshness = Freshness::local;
    EXPECT_FALSE(list_is_evidence(after(state, CommandEnded{id, Done{}, list})));
}

TEST(FoldList, AListOfAnotherClusterIsNoEvidence) {
    State state = test::state();
    state.facts.list->cluster_id = ClusterId{8};
    EXPECT_FALSE(list_is_evidence(state));
}

TEST(FoldList, NoListIsEvidenceUntilTheRecordNamesItsCluster) {
    State state = test::state();
    state.facts.record->cluster_id = ClusterId{};
    EXPECT_FALSE(list_is_evidence(state));
}

// A rebuild keeps the cluster id.
TEST(FoldList, ANewEpochMakesTheListStale) {
    const State state = test::state();
    ClusterRecord record = *state.facts.record;
    ++record.revision.value;
    EXPECT_TRUE(list_is_evidence(after(state, RecordSeen{record, {}})));
    ++record.epoch.value;
    EXPECT_FALSE(list_is_evidence(after(state, RecordSeen{record, {}})));
}

TEST(FoldList, AnAddedLearnerBringsTheListItWasAddedTo) {
    State state = test::state();
    const CommandId id = pending(state, AddLearner{Ordinal{0}, Ordinal{3}, "", Fence{6}});
    MemberList list = test::list_of(3);
    list.members.push_back(test::listed(3, true));
    const LearnerAdded added{test::member_id(3), list};
    EXPECT_EQ(list, after(state, CommandEnded{id, Done{}, added}).facts.list);
    EXPECT_FALSE(list_is_evidence(after(state, CommandEnded{id, Refused{}, added})));
}

TEST(FoldOutcome, OfAnEarlierLifeChangesNothing) {
    State state = test::state();
    State expected = after(state, TimerFired{});
    const State other = after(state, CommandEnded{CommandId{3}, Done{}, test::disk()});
    expected.wake_at = other.wake_at;
    EXPECT_TRUE(expected == other);
}

TEST(FoldOutcome, IsGivenUpSomeGraceAfterTheDeadline) {
    State state = test::state();
    pending(state, ListMembers{Ordinal{0}});
    const auto at = [&](Span later) {
        State copy = state;
        fold(copy, Event{EventSeq{11}, state.now + later, TimerFired{}});
        return copy.in_flight.size();
    };
    EXPECT_EQ(1U, at(seconds(10) + limits::outcome_grace + microseconds(-1)));
    EXPECT_EQ(0U, at(seconds(10) + limits::outcome_grace));
}

TEST(FoldOutcome, AReportOfARunningDiskCountsOnlyWhenItSaysSo) {
    State state = test::state();
    for (const std::uint32_t one : {0U, 1U, 2U})
        test::probe(state, one, {});
    const CommandId id = pending(state, ExamineDisk{});
    DiskReport report = test::disk();
    EXPECT_EQ(std::nullopt, after(state, CommandEnded{id, Done{}, report}).facts.disk)
        << "read before etcd was started";
    report.in_use = true;
    EXPECT_EQ(report, after(state, CommandEnded{id, Done{}, report}).facts.disk);
}

TEST(FoldOutcome, AReportOfARunningDiskIsTooLateOnceAMemberServes) {
    State state = test::state();
    for (const std::uint32_t one : {0U, 1U, 2U})
        test::probe(state, one, {});
    test::probe(state, 1, test::serving_status(1));
    const CommandId id = pending(state, ExamineDisk{});
    DiskReport report = test::disk();
    report.in_use = true;
    EXPECT_EQ(std::nullopt, after(state, CommandEnded{id, Done{}, report}).facts.disk)
        << "what was acknowledged since would be hidden at the next loss of quorum (S7)";
}

// Its answer would say that the volume is in use by the etcd that has ended, and park the replica.
TEST(FoldOutcome, AnExaminationBegunBesideAnEtcdThatEndedIsNotWaitedFor) {
    State state = test::state();
    state.facts.disk_unread = {"no such device", 7};
    const CommandId id = pending(state, ExamineDisk{});
    state = after(state, EtcdExited{});
    EXPECT_TRUE(state.in_flight.empty());
    EXPECT_EQ(DiskUnread{}, state.facts.disk_unread) << "of another life";
    DiskReport report = test::disk();
    report.in_use = true;
    EXPECT_EQ(std::nullopt, after(state, CommandEnded{id, Done{}, report}).facts.disk);
}

TEST(FoldOutcome, AnExaminationThatFailsIsCountedUntilOneEnds) {
    State state = test::state();
    for (std::uint32_t times = 1; times <= 2; ++times) {
        const CommandId id = pending(state, ExamineDisk{});
        state = after(state, CommandEnded{id, Refused{Refusal::disk, "no such device"}, {}});
        EXPECT_EQ((DiskUnread{"no such device", times}), state.facts.disk_unread);
    }
    const CommandId id = pending(state, ExamineDisk{});
    state = after(state, CommandEnded{id, Done{}, test::disk()});
    EXPECT_EQ(DiskUnread{}, state.facts.disk_unread);
}

TEST(FoldOutcome, DataThatCannotBeSetAsideIsCountedUntilItIs) {
    State state = test::state();
    for (std::uint32_t times = 1; times <= 2; ++times) {
        const CommandId id = pending(state, SetAsideData{"test"});
        state = after(state, CommandEnded{id, Refused{Refusal::disk, "resource busy"}, {}});
        EXPECT_EQ((NotSetAside{"resource busy", times}), state.facts.not_set_aside);
    }
    EXPECT_EQ(NotSetAside{}, after(state, EtcdExited{}).facts.not_set_aside) << "other data";
    const CommandId id = pending(state, SetAsideData{"test"});
    EXPECT_EQ(NotSetAside{}, after(state, CommandEnded{id, Done{}, {}}).facts.not_set_aside);
}

TEST(FoldLife, ANewOneKeepsOnlyItsPlaceInTheJournal) {
    State state = test::state();
    pending(state, ListMembers{Ordinal{0}});
    const State fresh = after(state, AgentStarted{test::settings(1), 5, Lineage{"x"}});
    EXPECT_EQ(0U, fresh.in_flight.size());
    EXPECT_EQ(CommandId{21}, fresh.last_command) << "ids are never used twice";
    EXPECT_EQ(EventSeq{11}, fresh.seq);
    EXPECT_EQ(Ordinal{1}, fresh.facts.settings.self);
    EXPECT_EQ(std::nullopt, fresh.facts.record);
    EXPECT_EQ(LeasePhase::without, fresh.lease.phase);
    EXPECT_EQ(fresh.now, fresh.facts.none_serves_since) << "no quorum is called lost at once";
}

TEST(FoldAuthority, LosingAnOlderFenceIsOldNews) {
    const State state = test::state();
    EXPECT_EQ(Fence{6}, after(state, LeaseLost{Fence{5}, ""}).lease.fence);
    EXPECT_EQ(Fence{}, after(state, LeaseLost{Fence{6}, ""}).lease.fence);
}

TEST(FoldDesired, MoreThanThereAreAddressesIsAsManyAsThereAre) {
    EXPECT_EQ(5U, after(test::state(), DesiredSeen{{9}}).facts.desired->replicas);
}

TEST(FoldDisk, WhatWasFoundOnAVolumeHoldsUntilEtcdMayHaveWrittenToIt) {
    State state = test::stopped();
    VolumeIdentity identity;
    identity.nonce = Nonce{99};
    const CommandId stamp = pending(state, StampVolume{identity});
    const State stamped = after(state, CommandEnded{stamp, Done{}, {}});
    ASSERT_TRUE(stamped.facts.disk);
    EXPECT_EQ(test::disk().last, stamped.facts.disk->last);
    EXPECT_EQ(identity, stamped.facts.disk->identity);
    EXPECT_EQ(state.facts.disk, after(state, CommandEnded{stamp, Unknown{"slow"}, {}}).facts.disk);
    const CommandId start = pending(state, StartEtcd{});
    EXPECT_FALSE(after(state, CommandEnded{start, Unknown{"slow"}, {}}).facts.disk);
}

TEST(FoldProbe, HowFarARunningLogReachedHoldsOnlyUntilAMemberServes) {
    State state = test::state();
    state.facts.disk = test::disk();
    state.facts.disk->in_use = true;
    for (const std::uint32_t one : {0U, 1U, 2U})
        test::probe(state, one, {});
    EXPECT_TRUE(after(state, ReplicaProbed{Ordinal{1}, {}}).facts.disk);
    EXPECT_FALSE(after(state, ReplicaProbed{Ordinal{1}, test::serving_status(1)}).facts.disk)
        << "what is acknowledged from here on is not in it (S7)";
}

TEST(Probes, AFounderThatIsScaledAwayAndHasNoIdInTheRecordIsOfInterest) {
    State state = test::state(2);
    state.facts.desired->replicas = 1;
    state.facts.list.reset();
    state.facts.record->replicas[Ordinal{1}] = ReplicaEntry{};
    state.facts.record->replicas[Ordinal{2}].member_id = MemberId{};
    EXPECT_EQ((std::vector<Ordinal>{Ordinal{0}, Ordinal{2}}), ordinals_of_interest(state.facts));
}

TEST(Probes, MembersThatAnEarlierLifeKnewAreOfInterestWhileTheStoreHasNoRecord) {
    State state = test::state();
    state.facts.desired->replicas = 1;
    state.facts.list.reset();
    std::swap(state.facts.record_before, state.facts.record);
    EXPECT_EQ((std::vector<Ordinal>{Ordinal{0}, Ordinal{1}, Ordinal{2}}),
              ordinals_of_interest(state.facts));
    state.facts.record_before.reset();
    EXPECT_EQ(std::vector<Ordinal>{Ordinal{0}}, ordinals_of_interest(state.facts));
}

TEST(Probes, OfAReplicaThatIsNoLongerProbedAreForgotten) {
    State state;
    state.now = Instant{5};
    state.facts.probes[Ordinal{0}].status.answers = true;
    state.facts.probes[Ordinal{4}].status.serves = true;
    state.probed = {Ordinal{0}};
    forget_unprobed(state);
    EXPECT_FALSE(state.facts.probes.contains(Ordinal{4}));
    EXPECT_EQ(state.facts.none_serves_since, Instant{5}) << "no member serves any more";
}

}  // namespace
}  // namespace quorate
