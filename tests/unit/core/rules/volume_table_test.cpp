// What a replica does with its volume while no etcd runs on it. Data that may be the last copy is
// not moved.
#include "core/rules/volume_table.hpp"
#include "core/rules/readiness.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "core/facts/memory.hpp"
#include "core/lifecycles/replica.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/looking.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::examination {

void roll_back(State& state) { state.facts.disk->identity->nonce = Nonce{69}; }
void empty_the_volume(State& state) { state.facts.disk = DiskReport{}; }

TEST(VolumeTable, AVolumeThatContinuesItsMemberIsClaimed) {
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(stopped())));
}

// --- The agent itself ----------------------------------------------------------------------------

TEST(VolumeTable, AnEventOfANewerReleaseParksTheReplica) {
    State state = stopped();
    state.facts.halted_because = "event type 99";
    EXPECT_EQ("X01 -> parked", moved(turn_replica(state)));
    EXPECT_EQ(
        "this agent stopped making decisions after an unknown event or an internal error: event "
        "type 99",
        turn_replica(state)->next.reason);
    EXPECT_EQ(unknown_event_step, turn_replica(state)->next.next_step.advice);
}

TEST(VolumeTable, ARecordThatCannotBeReadParksTheReplica) {
    State state = stopped();
    state.facts.record_unreadable = "it ends too early";
    EXPECT_EQ("X02 -> parked", moved(turn_replica(state)));
    EXPECT_EQ("the cluster record cannot be read: it ends too early",
              turn_replica(state)->next.reason);
}

TEST(VolumeTable, NothingIsDoneWithAVolumeThatIsInUse) {
    State running = stopped();
    running.facts.etcd_running = true;
    EXPECT_EQ("none", moved(turn_replica(running)));
    State draining = stopped();
    draining.process.phase = ProcessPhase::draining;
    EXPECT_EQ("none", moved(turn_replica(draining)));
    for (const CommandBody& command : {CommandBody(ExamineDisk{}), CommandBody(StartEtcd{})}) {
        State busy = stopped();
        awaited(busy, command);
        EXPECT_EQ("none", moved(turn_replica(busy))) << name_of(command);
    }
}

TEST(VolumeTable, AVolumeIsExaminedBeforeAnythingRunsOnIt) {
    State state = stopped();
    state.facts.disk.reset();
    EXPECT_EQ("X03 ExamineDisk -> examining", moved(turn_replica(state)));
    state.replica.retry_at = state.now + milliseconds(1);
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(VolumeTable, AVolumeThatCannotBeReadIsReadAgainEverMoreSeldom) {
    State state = stopped();
    state.facts.disk.reset();
    Span waited;
    for (std::uint32_t times = 1; times < 12; ++times) {
        state.facts.disk_unread = {"no such device", times};
        state.facts.examined_at = state.now;  // the examination has just failed
        EXPECT_EQ("none", moved(turn_replica(state))) << "not before its time";
        const Instant next = may_examine_at(state);
        EXPECT_GE(next - state.now, waited);
        EXPECT_LE(wakes_at(state), next);
        waited = next - state.now;
        state.now = next;
        EXPECT_EQ("X03 ExamineDisk -> examining", moved(turn_replica(state)));
    }
    EXPECT_EQ(state.facts.settings.policy.restart_backoff_max, waited);
}

TEST(VolumeTable, TheCauseWhyAVolumeCannotBeReadIsReported) {
    State state = stopped();
    state.facts.disk.reset();
    state.facts.disk_unread.why = "no such device";
    EXPECT_EQ("no such device", turn_replica(state)->detail);
}

// --- The store shows an older record than this agent knows ---------------------------------------

void take_store_back(State& state, Span ago = minutes(1)) {
    state.facts.record_there = RecordRevision{12};
    state.facts.record_behind_at = state.now - ago;
}

TEST(VolumeTable, TheNewerRecordIsPutBackBeforeAnythingIsDecidedByTheOlder) {
    State state = stopped();
    take_store_back(state);
    EXPECT_EQ("X04 WriteRecord -> examining", moved(turn_replica(state)));
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_replica(state))) << "it is being written";
}

TEST(VolumeTable, TheFirstOlderNewsOfTheRecordMayBeLate) {
    State state = stopped();
    take_store_back(state, Span{});
    EXPECT_EQ("none", moved(turn_replica(state)));
}

// The record went back, and this life of the agent has not seen a newer one.
State begun_after_the_loss(RecordRevision there) {
    State state = stopped();
    take_store_back(state);
    state.facts.record_there = there;
    state.facts.record_before = state.facts.record;
    state.facts.record.reset();
    return state;
}

TEST(VolumeTable, ARecordThatWentBackDecidesNothing) {
    State state = begun_after_the_loss(RecordRevision{12});
    empty_the_volume(state);
    EXPECT_EQ("X07 -> parked", moved(turn_replica(state)));
    EXPECT_EQ(
        "the cluster record was rolled back, and this agent cannot restore the newer version: it "
        "went "
        "from revision 40 to 12",
        turn_replica(state)->next.reason);
}

TEST(VolumeTable, AJournalAloneProvesNoCluster) {
    State state = begun_after_the_loss(RecordRevision{});
    EXPECT_EQ("X23 -> parked", moved(turn_replica(state))) << "data, and no record";
    empty_the_volume(state);
    EXPECT_EQ("X22 WriteRecord -> gathering", moved(turn_replica(state)))
        << "a journal that was left over";
}

// --- The agent stops -----------------------------------------------------------------------------

TEST(VolumeTable, AnAgentThatStopsFirstWritesHowFarItsVolumeReaches) {
    State state = stopped();
    state.facts.stop_requested = true;
    const auto turn = turn_replica(state);
    EXPECT_EQ("X06 WriteRecord -> examining", moved(turn));
    const ReplicaEntry entry = *command_of<WriteRecord>(turn).record.replicas.find(Ordinal{0});
    EXPECT_EQ(state.facts.disk->last, entry.high_water);
    EXPECT_TRUE(entry.high_water_final);
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_replica(state))) << "it is being written";
}

TEST(VolumeTable, AnAgentExitsOnceItsFinalMarkIsWritten) {
    State state = stopped();
    state.facts.stop_requested = true;
    own(state).high_water = state.facts.disk->last;
    own(state).high_water_final = true;
    EXPECT_EQ("X05 ExitAgent -> leaving", moved(turn_replica(state)));
}

TEST(VolumeTable, AVoterThatIsToBeRemovedRunsUntilItIs) {
    State state = stopped(2);
    state.facts.stop_requested = true;
    EXPECT_EQ("X06 WriteRecord -> examining", moved(turn_replica(state))) << "only a restart";
    state.facts.desired->replicas = 2;
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
    own(state).claim = VolumeClaim::expelled;
    EXPECT_EQ("X05 ExitAgent -> leaving", moved(turn_replica(state)));
}

// --- What only a person can decide ---------------------------------------------------------------

TEST(VolumeTable, NothingIsDecidedBeforeTheDesiredReplicasAndTheRecordAreKnown) {
    State undesired = stopped();
    undesired.facts.desired.reset();
    EXPECT_EQ("none", moved(turn_replica(undesired)));
    State unrecorded = stopped();
    unrecorded.facts.record_known = false;
    EXPECT_EQ("none", moved(turn_replica(unrecorded)));
}

TEST(VolumeTable, AVolumeThatAnotherProcessUsesIsLeftAlone) {
    State state = stopped();
    state.facts.disk->in_use = true;
    EXPECT_EQ("X08 -> parked", moved(turn_replica(state)));
}

// A record of a cluster that was founded later is no reason to move this data (S6).
TEST(VolumeTable, DataOfAnotherClusterIsLeftToAPerson) {
    State state = stopped();
    state.facts.disk->identity->lineage = Lineage{"older"};
    EXPECT_EQ("X09 -> parked", moved(turn_replica(state)));
    EXPECT_EQ(
        "this volume holds data from another cluster: older; the record belongs to cluster 0c6e",
        turn_replica(state)->next.reason);
    state.facts.record->replicas.erase(Ordinal{0});
    EXPECT_EQ("X09 -> parked", moved(turn_replica(state)))
        << "it is not what a removed member left either";
    state.facts.disk->shape = DiskShape::empty;
    EXPECT_EQ("X27 WriteRecord -> awaiting_admission", moved(turn_replica(state)))
        << "there is nothing to lose";
}

// The peer URLs and member ids are those of the original, so the two clusters would join.
TEST(VolumeTable, InACopyOfAClusterNothingStarts) {
    State state = stopped();
    state.facts.settings.home = "copy/db";
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state))) << "a record of an older release";
    state.facts.record->home = "db/db";
    EXPECT_EQ("X32 -> parked", moved(turn_replica(state)));
    EXPECT_NE(turn_replica(state)->next.reason.find("created for db/db, but this is copy/db"),
              std::string::npos);
    state.facts.disk = DiskReport{};
    EXPECT_EQ("X32 -> parked", moved(turn_replica(state)))
        << "an empty volume joins nothing either";
    state.facts.settings.home = "db/db";
    state.facts.disk = disk();
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
}

TEST(VolumeTable, DataWithoutARecordIsLeftToAPerson) {
    State state = stopped();
    state.facts.record.reset();
    EXPECT_EQ("X23 -> parked", moved(turn_replica(state)));
}

// Some row above fits every examination, so this one must not act.
TEST(VolumeTable, WhatNoOtherRowFitsIsLeftToAPerson) {
    const auto rows = volume_table();
    const auto last = std::find_if(rows.begin(), rows.end(),
                                   [](const auto& row) { return row.when == "nothing_else_fits"; });
    EXPECT_EQ(RuleId::X30, last->rule);
    EXPECT_EQ(VolumeVerdict::park, last->verdict);
}

// --- Data is moved aside only while a quorum serves without it -----------------------------------

TEST(VolumeTable, DataThatCannotBeContinuedIsKeptUntilAQuorumServesWithoutIt) {
    State state = stopped();
    roll_back(state);
    EXPECT_EQ("X25 SetAsideData -> setting_aside", moved(turn_replica(state)));
    none_serves(state, seconds(1));
    EXPECT_EQ("none", moved(turn_replica(state))) << "the others may be starting too";
    none_serves(state, state.facts.settings.policy.quorum_lost_after);
    EXPECT_EQ("X18 -> parked", moved(turn_replica(state)));
    EXPECT_EQ(
        "this volume cannot be used, and no other member is serving; the data was left in place: "
        "rolled-back, log ends at term 3 index 600",
        turn_replica(state)->next.reason);
}

TEST(VolumeTable, DataThatCannotBeSetAsideParksTheReplicaBetweenTries) {
    State state = stopped();
    roll_back(state);
    state.facts.not_set_aside = {"Device or resource busy", 1};
    EXPECT_EQ("X25 SetAsideData -> setting_aside", moved(turn_replica(state))) << "once more";
    Span waited;
    for (std::uint32_t times = 2; times < 12; ++times) {
        state.facts.not_set_aside.times = times;
        state.facts.examined_at = state.now;
        const auto turn = turn_replica(state);
        EXPECT_EQ("X33 -> parked", moved(turn));
        EXPECT_EQ("this volume's data cannot be set aside: Device or resource busy",
                  turn->next.reason);
        State parked = state;
        parked.replica = turn->next;
        EXPECT_EQ("none", moved(turn_replica(parked)));
        const Instant next = may_set_aside_at(state);
        EXPECT_GE(next - state.now, waited);
        EXPECT_LE(wakes_at(parked), next);
        waited = next - state.now;
        parked.now = state.now = next;
        EXPECT_EQ("R26 -> examining", moved(turn_replica(parked)));
        EXPECT_EQ("X25 SetAsideData -> setting_aside", moved(turn_replica(state)));
    }
    EXPECT_EQ(state.facts.settings.policy.restart_backoff_max, waited);
}

TEST(VolumeTable, ItsOwnEtcdIsNoQuorumWithoutIt) {
    State state = stopped();
    roll_back(state);
    none_serves(state, hours(1));
    probe(state, 0, serving_status(0));
    EXPECT_EQ("X18 -> parked", moved(turn_replica(state)));
}

TEST(VolumeTable, AVolumeThatWasMountedTooLateIsUsedAgain) {
    State state = stopped();
    own(state).claim = VolumeClaim::wants_admission;
    const auto turn = turn_replica(state);
    EXPECT_EQ("X31 WriteRecord -> examining", moved(turn));
    EXPECT_EQ(VolumeClaim::holding,
              command_of<WriteRecord>(turn).record.replicas.find(Ordinal{0})->claim);
    own(state).member_id = MemberId{};
    EXPECT_EQ("X31 WriteRecord -> examining", moved(turn_replica(state)))
        << "a founder that never served (swarm 37000013829)";
    own(state) = ReplicaEntry{};
    own(state).claim = VolumeClaim::wants_admission;
    EXPECT_EQ("X17 SetAsideData -> setting_aside", moved(turn_replica(state)))
        << "its member was removed meanwhile";
    // Founders have no member ids in the record before the cluster has formed. A store that went
    // back may have such a record again.
    state.facts.record->stage = RecordStage::forming;
    state.facts.record->founders = {Ordinal{0}, Ordinal{1}};
    EXPECT_EQ("X31 WriteRecord -> examining", moved(turn_replica(state)));
}

// --- A rebuild is ordered, and this replica is the survivor --------------------------------------

State survivor() {
    State state = stopped();
    state.facts.record->rebuild = Rebuild{Ordinal{0}, state.facts.disk->last, {}, "token"};
    none_serves(state, Span{});
    return state;
}

TEST(VolumeTable, ARebuildBeginsOnTheVolumeThatWasApproved) {
    const auto turn = turn_replica(survivor());
    EXPECT_EQ("X10 RebuildEtcd -> rebuilding", moved(turn));
    EXPECT_EQ(Epoch{3}, command_of<RebuildEtcd>(turn).epoch);
}

TEST(VolumeTable, AnOrderFromACopyOfTheRecordIsOnlyFinished) {
    State state = survivor();
    state.facts.record->rebuild->is_from_copy = true;
    EXPECT_EQ("X41 WriteRecord -> examining", moved(turn_replica(state)));
    EXPECT_FALSE(command_of<WriteRecord>(turn_replica(state)).record.rebuild);
    state.facts.disk->identity->epoch = Epoch{3};
    EXPECT_EQ("X10 RebuildEtcd -> rebuilding", moved(turn_replica(state)));
}

TEST(VolumeTable, ARebuildBeginsOnNoOtherVolume) {
    State rolled_back = survivor();
    roll_back(rolled_back);
    EXPECT_EQ("X12 WriteRecord -> examining", moved(turn_replica(rolled_back)));
    EXPECT_FALSE(command_of<WriteRecord>(turn_replica(rolled_back)).record.rebuild);
    State shorter = survivor();
    shorter.facts.disk->last.index = LogIndex{599};
    EXPECT_EQ("X12 WriteRecord -> examining", moved(turn_replica(shorter)));
    State emptied = survivor();
    empty_the_volume(emptied);
    EXPECT_EQ("X13 WriteRecord -> awaiting_admission", moved(turn_replica(emptied)));
}

TEST(VolumeTable, TheOnlyMembersVolumeIsNotMovedForARebuild) {
    State state = survivor();
    state.facts.record->replicas = record(1).replicas;
    state.facts.record->founders = {Ordinal{0}};
    roll_back(state);
    EXPECT_EQ("X11 -> parked", moved(turn_replica(state)));
}

TEST(VolumeTable, ARebuildWaitsUntilTheOldEpochIsSilent) {
    State state = survivor();
    MemberStatus status;
    status.answers = true;
    probe(state, 1, status);
    EXPECT_EQ("none", moved(turn_replica(state)));
}

// The other members may form a quorum and take the order back.
TEST(VolumeTable, ARebuildGivesTheOtherMembersTime) {
    State state = survivor();
    state.facts.rebuild_seen_at = state.now;
    EXPECT_EQ("none", moved(turn_replica(state)));
    state.now = state.now + state.facts.settings.policy.survivors_wait;
    EXPECT_EQ("X10 RebuildEtcd -> rebuilding", moved(turn_replica(state)));
    state.facts.slept_at = state.now;
    EXPECT_EQ("none", moved(turn_replica(state))) << "an agent that slept has not waited";
}

TEST(VolumeTable, ARebuildWaitsForNoMemberThatIsLostOrWasStopped) {
    State state = survivor();
    state.facts.rebuild_seen_at = state.now;
    auto& replicas = state.facts.record->replicas;
    replicas[Ordinal{1}].claim = VolumeClaim::wants_admission;
    EXPECT_EQ("none", moved(turn_replica(state)));
    replicas[Ordinal{2}].high_water_final = true;
    EXPECT_EQ("X10 RebuildEtcd -> rebuilding", moved(turn_replica(state)));
    replicas[Ordinal{2}].surviving = LogPosition{Term{1}, LogIndex{1}};
    EXPECT_EQ("none", moved(turn_replica(state))) << "it runs again";
}

TEST(VolumeTable, ARebuildThatWasCompleteBeforeACrashGoesOn) {
    State state = survivor();
    state.facts.disk->identity->epoch = Epoch{3};
    state.facts.disk->member_id = MemberId{900};
    state.facts.disk->last = {Term{1}, LogIndex{590}};
    EXPECT_EQ("X10 RebuildEtcd -> rebuilding", moved(turn_replica(state)));
    roll_back(state);
    EXPECT_EQ("X12 WriteRecord -> examining", moved(turn_replica(state))) << "of an earlier start";
}

// Volumes 0 and 1 were swapped after the rebuild and before the record had the new epoch. Without
// the order nothing would use the rebuilt volume again.
TEST(VolumeTable, AnOrderToRebuildWaitsForAVolumeThatIsMountedElsewhere) {
    State state = survivor();
    state.facts.disk->identity->ordinal = Ordinal{1};
    const auto turn = turn_replica(state);
    EXPECT_EQ("X37 -> parked", moved(turn));
    EXPECT_EQ(
        "another replica's volume is mounted here, but the pending rebuild needs this replica's "
        "own volume: the mounted volume belongs to replica 1",
        turn->next.reason);
    state.facts.disk->identity->lineage = Lineage{"another"};
    EXPECT_EQ("X09 -> parked", moved(turn_replica(state)));
}

// --- A rebuild is ordered, and another replica is the survivor -----------------------------------

State beside_a_rebuild(LogPosition approved) {
    State state = stopped();
    state.facts.record->rebuild = Rebuild{Ordinal{1}, approved, {}, "token"};
    return state;
}

TEST(VolumeTable, AnOrderToRebuildFromLessThanThisVolumeHoldsIsTakenBack) {
    State state = beside_a_rebuild({Term{3}, LogIndex{599}});
    const auto turn = turn_replica(state);
    EXPECT_EQ("X14 WriteRecord -> examining", moved(turn));
    EXPECT_FALSE(command_of<WriteRecord>(turn).record.rebuild);
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_replica(state))) << "it is being written";
}

TEST(VolumeTable, NothingRunsWhileTheClusterIsRebuiltFromAnotherReplica) {
    EXPECT_EQ("X15 -> idle", moved(turn_replica(beside_a_rebuild({Term{3}, LogIndex{600}}))));
}

TEST(VolumeTable, AVolumeThatWasRolledBackStopsNoRebuild) {
    State state = beside_a_rebuild({});
    roll_back(state);
    EXPECT_EQ("X15 -> idle", moved(turn_replica(state)));
}

// --- Etcd refused the data, or its member was removed --------------------------------------------

State refused_by_etcd() {
    State state = stopped();
    state.replica.condemned = true;
    state.replica.reason = "log-lost";
    return state;
}

TEST(VolumeTable, DataThatEtcdRefusesIsSetAside) {
    const auto turn = turn_replica(refused_by_etcd());
    EXPECT_EQ("X19 SetAsideData -> setting_aside", moved(turn));
    EXPECT_EQ("log-lost", command_of<SetAsideData>(turn).reason);
}

TEST(VolumeTable, DataThatEtcdRefusedHasANameAfterAParkToo) {
    State state = refused_by_etcd();
    state.replica.reason.clear();
    EXPECT_EQ("refused-by-etcd", command_of<SetAsideData>(turn_replica(state)).reason);
}

TEST(VolumeTable, TheOnlyMembersDataStaysAlsoWhenEtcdRefusesIt) {
    State state = refused_by_etcd();
    state.facts.record = record(1);
    EXPECT_EQ("X16 -> parked", moved(turn_replica(state)));
}

TEST(VolumeTable, AReplicaWhoseRefusedDataIsSetAsideAsksForAnAdmission) {
    State state = refused_by_etcd();
    empty_the_volume(state);
    EXPECT_EQ("X20 WriteRecord -> awaiting_admission", moved(turn_replica(state)));
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(VolumeTable, AnAdmissionFromBeforeTheRefusalStartsNothing) {
    State state = refused_by_etcd();
    empty_the_volume(state);
    state.facts.record = record(1);
    own(state) = ReplicaEntry{};
    own(state).member_id = MemberId{900};
    own(state).claim = VolumeClaim::holding;
    own(state).initial_cluster = "quorate-0=" + peer_url(0);
    EXPECT_EQ("X38 WriteRecord -> awaiting_admission", moved(turn_replica(state)));
}

// That reports its member as lost, so that it can be removed.
TEST(VolumeTable, AReplicaThatIsNotDesiredAsksForAnAdmissionOnce) {
    State state = refused_by_etcd();
    state.facts.settings.self = Ordinal{2};
    state.facts.desired->replicas = 2;
    empty_the_volume(state);
    EXPECT_EQ("X20 WriteRecord -> awaiting_admission", moved(turn_replica(state)));
    own(state).claim = VolumeClaim::wants_admission;
    EXPECT_EQ("X29 -> idle", moved(turn_replica(state)));
}

State removed_by_the_record() {
    State state = stopped();
    own(state) = ReplicaEntry{};
    own(state).claim = VolumeClaim::expelled;
    return state;
}
State removed_by_the_word_of_etcd() {
    State state = refused_by_etcd();
    state.facts.last_exit = ChildExit{ExitClass::removed, 0, 0, ""};
    return state;
}

TEST(VolumeTable, WhatARemovedMemberLeftIsSetAsideWhileOthersServe) {
    EXPECT_EQ("X17 SetAsideData -> setting_aside", moved(turn_replica(removed_by_the_record())));
    EXPECT_EQ("not-a-member", turn_replica(removed_by_the_record())->next.reason);
    EXPECT_EQ("X17 SetAsideData -> setting_aside",
              moved(turn_replica(removed_by_the_word_of_etcd())));
    EXPECT_EQ("removed-from-cluster", turn_replica(removed_by_the_word_of_etcd())->next.reason);
}

// It may be the last copy of the data (S6).
TEST(VolumeTable, WhatARemovedMemberLeftStaysWhileNoMemberServes) {
    for (State state : {removed_by_the_record(), removed_by_the_word_of_etcd()}) {
        none_serves(state, state.facts.settings.policy.quorum_lost_after);
        EXPECT_EQ("X18 -> parked", moved(turn_replica(state)));
        EXPECT_NE(turn_replica(state)->next.reason.find("log ends at term 3 index 600"),
                  std::string::npos);
    }
}

TEST(VolumeTable, WhatARemovedMemberLeftWaitsForMembersThatMayServeAgain) {
    State state = removed_by_the_record();
    none_serves(state, Span{});
    EXPECT_EQ("none", moved(turn_replica(state)));
    EXPECT_EQ(state.now + state.facts.settings.policy.probe_period, wakes_at(state));
}

TEST(VolumeTable, AnAgentThatHasJustWokenDoesNotKnowThatOthersServe) {
    State state = removed_by_the_record();
    state.facts.slept_at = state.now;
    EXPECT_EQ("none", moved(turn_replica(state)));
}

// --- What the recovery table decides for what is left --------------------------------------------

State without_a_cluster() {
    State state = stopped();
    state.facts.record.reset();
    empty_the_volume(state);
    return state;
}

TEST(VolumeTable, AnEmptyVolumeIsReportedInTheRecordWhereThereIsNoCluster) {
    State state = without_a_cluster();
    const auto turn = turn_replica(state);
    EXPECT_EQ("X22 WriteRecord -> gathering", moved(turn));
    const ClusterRecord record = command_of<WriteRecord>(turn).record;
    EXPECT_EQ(VolumeClaim::empty, record.replicas.find(Ordinal{0})->claim);
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(VolumeTable, NothingIsFoundedWhileAnotherAgentKnowsACluster) {
    State state = without_a_cluster();
    state.facts.peers[Ordinal{2}].report.founded = Lineage{"0c6e"};
    EXPECT_EQ("X21 -> parked", moved(turn_replica(state)));
    EXPECT_NE(turn_replica(state)->next.reason.find("replica 2 knows of cluster 0c6e"),
              std::string::npos);
}

TEST(VolumeTable, AVolumeThatDoesNotContinueItsMemberIsSetAsideUnderItsCause) {
    State state = stopped();
    roll_back(state);
    const auto turn = turn_replica(state);
    EXPECT_EQ("X25 SetAsideData -> setting_aside", moved(turn));
    EXPECT_EQ("rolled-back", command_of<SetAsideData>(turn).reason);
}

// What the other member answered while this replica's etcd still ran may be the answer of a quorum
// with it.
TEST(VolumeTable, DataIsKeptUntilTheOthersAreKnownToServeWithoutIt) {
    State state = stopped();
    roll_back(state);
    state.facts.exited_at = state.now;
    EXPECT_EQ("none", moved(turn_replica(state)));
    state.now = state.now + state.facts.settings.policy.probe_period * 2;
    EXPECT_EQ("X25 SetAsideData -> setting_aside", moved(turn_replica(state)));
}

TEST(VolumeTable, ARecordFromBeforeTheRebuildOfTheOnlyMemberGetsTheNewEpoch) {
    State state = stopped();
    const auto rebuild = [](State& one) {
        one.facts.disk->identity->epoch.value = one.facts.record->epoch.value + 1;
        one.facts.disk->identity->high_water = {};
    };
    rebuild(state);
    EXPECT_EQ("X25 SetAsideData -> setting_aside", moved(turn_replica(state)))
        << "the others serve in the record's epoch";
    state.facts.record = record(1);
    rebuild(state);
    const auto turn = turn_replica(state);
    EXPECT_EQ("X34 WriteRecord -> examining", moved(turn));
    EXPECT_EQ(state.facts.disk->identity->epoch, command_of<WriteRecord>(turn).record.epoch);
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(VolumeTable, ARecordFromBeforeTheRebuildGetsTheNewEpochWhileTheOthersOnlyAskToJoin) {
    State state = stopped();
    state.facts.disk->identity->epoch.value = state.facts.record->epoch.value + 1;
    state.facts.disk->identity->high_water = {};
    auto& replicas = state.facts.record->replicas;
    replicas[Ordinal{1}].claim = VolumeClaim::wants_admission;
    EXPECT_EQ("X25 SetAsideData -> setting_aside", moved(turn_replica(state)));
    replicas[Ordinal{2}].claim = VolumeClaim::wants_admission;
    EXPECT_EQ("X34 WriteRecord -> examining", moved(turn_replica(state)));
}

TEST(VolumeTable, TheOnlyMembersVolumeIsNeverMoved) {
    State state = stopped();
    state.facts.record = record(1);
    roll_back(state);
    EXPECT_EQ("X24 -> parked", moved(turn_replica(state)));
    EXPECT_EQ("the only member's volume cannot be used; the data was left in place: rolled-back",
              turn_replica(state)->next.reason);
}

TEST(VolumeTable, TheOnlyMemberIsNotReplacedByAnEmptyVolume) {
    State state = stopped();
    state.facts.record = record(1);
    empty_the_volume(state);
    EXPECT_EQ("X26 -> parked", moved(turn_replica(state)));
}

TEST(VolumeTable, AReplicaWhoseVolumeIsLostAsksForAnAdmission) {
    State state = stopped();
    empty_the_volume(state);
    const auto turn = turn_replica(state);
    EXPECT_EQ("X27 WriteRecord -> awaiting_admission", moved(turn));
    const ClusterRecord record = command_of<WriteRecord>(turn).record;
    EXPECT_EQ("empty-volume", record.replicas.find(Ordinal{0})->reason);
}

// A store that is out of reach refuses within milliseconds (S21).
TEST(VolumeTable, AnAdmissionIsAskedForAtTheAgentsPace) {
    State state = stopped();
    empty_the_volume(state);
    state.replica.retry_at = state.now + milliseconds(1);
    EXPECT_EQ("none", moved(turn_replica(state)));
}

// The record is lost, and this replica's data was set aside before (swarm 29000028588).
TEST(VolumeTable, AVolumeThatHeldAClusterFoundsNoOther) {
    State state = stopped();
    state.facts.record.reset();
    const VolumeIdentity identity = *state.facts.disk->identity;
    empty_the_volume(state);
    state.facts.disk->identity = identity;
    state.facts.disk->identity->record.reset();
    state.facts.disk->identity->data_seen = true;
    EXPECT_EQ("X36 -> parked", moved(turn_replica(state)));
    state.facts.disk->identity->data_seen = false;
    EXPECT_EQ("X22 WriteRecord -> gathering", moved(turn_replica(state))) << "it never ran";
    // It was about to join others (swarm 36000004429).
    state.facts.disk->identity->record = record(3);
    EXPECT_EQ("X36 -> parked", moved(turn_replica(state)));
}

TEST(VolumeTable, NothingRunsWhileTheClusterIsPaused) {
    State state = stopped();
    state.facts.desired->replicas = 0;
    EXPECT_EQ("X29 -> idle", moved(turn_replica(state)));
}

TEST(VolumeTable, AServerThatWasGivenUpStopsEtcdAndKeepsItsData) {
    State state = test::state();
    state.facts.settings.given_up_by = Ordinal{2};
    EXPECT_EQ("P07 StopEtcd -> draining", moved(turn_process(state)));
    state = stopped();
    state.facts.settings.given_up_by = Ordinal{2};
    EXPECT_EQ("X42 -> parked", moved(turn_replica(state)));
    state.facts.disk->identity->nonce = Nonce{1};
    EXPECT_EQ("X42 -> parked", moved(turn_replica(state))) << "it is not set aside either";
}

Reach ends_at(std::uint64_t term, std::uint64_t index) {
    return {Epoch{2}, {Term{term}, LogIndex{index}}, LogIndex{index}};
}
// Replicas 0 and 2 hold less than replica 1 shows that a quorum once had.
State with_less_than_replica_1() {
    State state = stopped();
    state.facts.probes.clear();
    state.facts.reach = ends_at(3, 600);
    state.facts.peers[Ordinal{1}].report.reach = ends_at(3, 700);
    state.facts.peers[Ordinal{2}].report.reach = ends_at(3, 610);
    return state;
}

TEST(VolumeTable, AMajorityThatWasRolledBackTogetherWaitsForAPerson) {
    State state = with_less_than_replica_1();
    EXPECT_EQ("X35 -> parked", moved(turn_replica(state)));
    state.facts.peers[Ordinal{2}].report.reach = ends_at(3, 700);
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state))) << "two of three have it";
}

// Replica 0 was stopped before the others wrote on, and then replica 2 lost the end of its log.
TEST(VolumeTable, AVolumeThatACleanStopClosedDidNotGoBack) {
    State state = with_less_than_replica_1();
    ASSERT_EQ("X35 -> parked", moved(turn_replica(state)));
    const auto close = [&](std::uint32_t replica, std::uint64_t index) {
        ReplicaEntry& entry = state.facts.record->replicas[Ordinal{replica}];
        entry.high_water = {Term{3}, LogIndex{index}};
        entry.high_water_final = true;
    };
    close(0, 600);
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
    close(2, 610);
    EXPECT_EQ("X35 -> parked", moved(turn_replica(state))) << "together they are a quorum";
    state.facts.peers[Ordinal{1}].report.reach = ends_at(2, 700);
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)))
        << "a later leader went on without those entries";
}

// The volumes of running members were read before they wrote on.
TEST(VolumeTable, AMemberThatHasWrittenOnSinceHoldsTheEntriesToo) {
    State state = with_less_than_replica_1();
    MemberStatus written = serving_status(2);
    written.serves = false;
    written.index = LogIndex{699};
    probe(state, 2, written);
    EXPECT_EQ("X35 -> parked", moved(turn_replica(state)));
    written.index = LogIndex{700};
    probe(state, 2, written);
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
}

// --- The backup is a witness ---------------------------------------------------------------------

// No member serves, and all three volumes end at revision 590.
State with_a_backup() {
    State state = stopped();
    state.facts.settings.backs_up = true;
    state.facts.probes.clear();
    state.facts.reach = ends_at(3, 600);
    state.facts.reach->revision = Revision{590};
    for (const std::uint32_t peer : {1U, 2U})
        state.facts.peers[Ordinal{peer}].report.reach = state.facts.reach;
    return state;
}
State after_asking(State state, std::optional<BackupRead> read) {
    state.facts.backup = {*question_for_backup(state.facts), state.now, read};
    return state;
}
bool asks_the_backup(const State& state) {
    return std::ranges::count(wanted_looks(state), RuleId::E06, &Look::rule) > 0;
}

TEST(VolumeTable, TheBackupIsAskedBeforeAStartWhileNoMemberServes) {
    State state = with_a_backup();
    EXPECT_EQ("none", moved(turn_replica(state)));
    EXPECT_TRUE(asks_the_backup(state));
    probe(state, 1, serving_status(1));
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
    EXPECT_FALSE(asks_the_backup(state));
}

TEST(VolumeTable, AStoreThatDoesNotAnswerKeepsNoEtcdFromStarting) {
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(after_asking(with_a_backup(), {}))));
}

TEST(VolumeTable, AQuorumThatIsBehindTheBackupDoesNotStart) {
    const auto up_to = [](std::int64_t revision) {
        return after_asking(with_a_backup(), BackupRead{.newest = Revision{revision}});
    };
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(up_to(590))));
    State state = up_to(591);
    EXPECT_EQ("X43 -> parked", moved(turn_replica(state)));
    EXPECT_TRUE(turn_replica(state)->next.next_step.is(ActionKind::plan_restore));
    state.facts.peers[Ordinal{1}].report.reach->revision = {};
    EXPECT_EQ("X43 -> parked", moved(turn_replica(state)));
    state.facts.peers[Ordinal{2}].report.reach->revision = {};
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state))) << "one member may be behind";
}

TEST(VolumeTable, AVolumeThatIsBehindTheBackupWaitsForAMemberThatIsNot) {
    State state = after_asking(with_a_backup(), BackupRead{.newest = Revision{591}});
    PeerFact ahead = state.facts.peers[Ordinal{1}];
    ahead.report.reach->revision = Revision{591};
    state.facts.peers = {};
    state.facts.peers_asked_at = state.now - minutes(1);
    state.facts.none_serves_since = state.now;
    EXPECT_EQ("none", moved(turn_replica(state)));
    EXPECT_TRUE(awaits_peers(state, MemberStatus{})) << "so that the next pod is created";
    state.facts.none_serves_since = state.now - minutes(1);
    EXPECT_EQ("X46 -> parked", moved(turn_replica(state)));
    state.facts.peers[Ordinal{1}] = ahead;
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
}

// Replica 0 was stopped last, and is the only one that is desired again.
TEST(VolumeTable, NoRebuildIsAutomaticUnlessTheBackupAgrees) {
    State state = with_a_backup();
    state.facts.desired->replicas = 1;
    state.facts.peers = {};
    state.facts.none_serves_since = state.cluster.since = state.now - minutes(1);
    state.cluster.phase = ClusterPhase::quorum_lost;
    for (auto& [ordinal, entry] : state.facts.record->replicas)
        entry.high_water_final = true;
    own(state).surviving = state.facts.disk->last;
    const auto with = [&](std::optional<BackupRead> read) {
        return answer(turn_cluster(after_asking(state, read)));
    };
    EXPECT_EQ("C21", with(BackupRead{.is_off = true}));
    EXPECT_EQ("C21", with(BackupRead{.newest = Revision{590}}));
    EXPECT_EQ("C19", with(BackupRead{.newest = Revision{591}}));
    EXPECT_EQ("C19", with(std::nullopt));

    const Revision far{1'000'000'000'000};
    const State behind = after_asking(state, BackupRead{.newest = far});
    EXPECT_GT(590 + recovery_plan(behind)->bump.value, static_cast<std::uint64_t>(far.value));
}

// --- A learner starts once every member knows it -------------------------------------------------

State admitted() {
    State state = stopped();
    empty_the_volume(state);
    own(state) = ReplicaEntry{};
    own(state).member_id = MemberId{900};
    own(state).claim = VolumeClaim::holding;
    own(state).initial_cluster =
        "quorate-0=" + peer_url(0) + ",quorate-1=" + peer_url(1) + ",quorate-2=" + peer_url(2);
    state.replica.written_at = state.now - seconds(2);
    state.lease = LeaseState{};
    return state;
}

TEST(VolumeTable, ALearnerStartsWhereAllMembersServe) {
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(admitted())));
}

TEST(VolumeTable, ALearnerWaitsForAMemberThatMayNotHaveAppliedItsAdmission) {
    State state = admitted();
    MemberStatus behind = serving_status(2);
    behind.serves = false;
    probe(state, 2, behind);
    EXPECT_EQ("none", moved(turn_replica(state))) << "it may still name the removed member";
    probe(state, 2, {});
    EXPECT_EQ("none", moved(turn_replica(state))) << "it may answer before it has caught up";
}

TEST(VolumeTable, ALearnerWaitsForProbesThatAreNewerThanItsAdmission) {
    State state = admitted();
    state.replica.written_at = state.now;
    EXPECT_EQ("none", moved(turn_replica(state)));
    EXPECT_EQ(state.now + state.facts.settings.policy.probe_period * 2, wakes_at(state));
    state.now = state.now + microseconds(1);
    probe(state, 1, serving_status(1));
    EXPECT_EQ("none", moved(turn_replica(state))) << "replica 2 may still be behind";
    probe(state, 2, serving_status(2));
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
}

void another_member_restarts(State& state) {
    state.facts.record->replicas[Ordinal{1}].changed_in = state.facts.record->revision;
}
void another_member_is_unadopted(State& state) {
    state.facts.record->replicas[Ordinal{1}].claim = VolumeClaim::foreign;
}
void a_start_was_announced(State& state) { own(state).nonce_next = Nonce{5}; }
void learner_is_listed(State& state) { state.facts.list->members[0].id = own(state).member_id; }

TEST(VolumeTable, ALearnerWaitsToBeListedWhenMembersMayHaveRestarted) {
    for (const auto since_admission :
         {another_member_restarts, another_member_is_unadopted, a_start_was_announced}) {
        State state = admitted();
        since_admission(state);
        EXPECT_EQ("none", moved(turn_replica(state))) << "etcd lists the former member";
        learner_is_listed(state);
        EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
    }
}

TEST(VolumeTable, ALearnerDoesNotGoByAListFromBeforeAMemberCameBack) {
    State state = admitted();
    another_member_restarts(state);
    learner_is_listed(state);
    state.now = state.now + seconds(1);
    probe(state, 1, serving_status(1));
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(VolumeTable, ALearnerIsJudgedAgainWhenANewerRecordShowsARestart) {
    State state = admitted();
    state.replica.phase = ReplicaPhase::claiming;
    state.volume.phase = VolumePhase::announcing;
    state.volume.nonce = Nonce{5};
    EXPECT_EQ("none", moved(turn_replica(state)));
    another_member_restarts(state);
    EXPECT_EQ("J05 -> examining", moved(turn_replica(state)));
}

TEST(VolumeTable, ALearnerThatHasDataWaitsForNoMember) {
    State state = admitted();
    own(state).nonce = Nonce{70};
    own(state).member_id = member_id(0);
    state.facts.disk = disk();
    probe(state, 2, {});
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
}

}  // namespace quorate::test::examination
