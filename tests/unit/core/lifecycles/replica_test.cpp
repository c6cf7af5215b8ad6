// When a replica runs, waits, or examines its volume again. volume_table_test.cpp tests what
// it then does with the volume.
#include "core/lifecycles/replica.hpp"

#include <gtest/gtest.h>

#include <string>

#include "core/rules/intent.hpp"
#include "core/rules/record_edits.hpp"
#include "core/step.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::replica {

State in(ReplicaPhase phase) {
    State state = stopped();
    state.replica.phase = phase;
    return state;
}

// --- States in which a replica waits -------------------------------------------------------------

// Its own volume is empty, as its claim says. The other replicas have not written anything yet.
State gathering(std::uint32_t self = 0) {
    State state = stopped(self);
    state.replica.phase = ReplicaPhase::gathering;
    state.facts.record->stage = RecordStage::gathering;
    for (auto& [ordinal, entry] : state.facts.record->replicas)
        entry = ReplicaEntry{};
    own(state).claim = VolumeClaim::empty;
    own(state).nonce_next = next_nonce(state);
    return state;
}
State claiming() {
    State state = in(ReplicaPhase::claiming);
    state.volume.phase = VolumePhase::announcing;
    return state;
}
State awaiting_admission() {
    State state = in(ReplicaPhase::awaiting_admission);
    state.facts.disk = DiskReport{};
    own(state).claim = VolumeClaim::wants_admission;
    return state;
}
void volume_is_mounted(State& state) { state.facts.disk = disk(); }
State idle() {
    State state = in(ReplicaPhase::idle);
    state.facts.desired->replicas = 0;
    return state;
}
State rebuilding() {
    State state = in(ReplicaPhase::rebuilding);
    state.facts.record->rebuild = Rebuild{Ordinal{0}, {}, {}, "token"};
    state.replica.retry_at = state.now + milliseconds(1);
    return state;
}
State parked() {
    State state = in(ReplicaPhase::examining);
    state.facts.disk->in_use = true;
    state.replica = turn_replica(state)->next;
    return state;
}

// --- What ends the wait --------------------------------------------------------------------------

void agent_is_to_stop(State& state) { state.facts.stop_requested = true; }
void store_goes_back(State& state) {
    state.facts.record_there = RecordRevision{12};
    state.facts.record_behind_at = state.now - minutes(1);
}
void record_is_deleted(State& state) { state.facts.record.reset(); }
void founders_are_named(State& state) { state.facts.record->stage = RecordStage::forming; }
void another_agent_reports_a_cluster(State& state) {
    state.facts.peers[Ordinal{1}].report.founded = Lineage{"another"};
}
void rebuild_from_it_is_ordered(State& state) {
    state.facts.record->rebuild = Rebuild{Ordinal{0}, {}, {}, "token"};
}
void rebuild_from_another_is_ordered(State& state) {
    state.facts.record->rebuild = Rebuild{Ordinal{1}, {}, {}, "token"};
}
void another_agent_remembers_more(State& state) {
    PeerReport& report = state.facts.peers[Ordinal{2}].report;
    report.lineage = state.facts.record->lineage;
    LogPosition more = state.facts.disk->last;
    ++more.index.value;
    report.others[Ordinal{0}] = {state.facts.record->epoch, member_id(0), own(state).nonce, more};
}
void record_shows_a_longer_log(State& state) {
    state.volume.nonce = next_nonce(state);
    own(state).high_water = state.facts.disk->last;
    ++own(state).high_water.index.value;
}
void order_is_taken_back(State& state) { state.facts.record->rebuild.reset(); }
void its_member_is_removed(State& state) { own(state).claim = VolumeClaim::expelled; }
void it_is_admitted(State& state) {
    own(state).claim = VolumeClaim::holding;
    own(state).initial_cluster = "quorate-0=" + peer_url(0);
    own(state).nonce = Nonce{};
}
void cluster_is_paused(State& state) { state.facts.desired->replicas = 0; }
void cluster_goes_on(State& state) { state.facts.desired->replicas = 3; }
void volume_changes(State& state) { state.facts.disk.reset(); }
void other_process_ends(State& state) { state.facts.disk->in_use = false; }

// Otherwise it asks a store that cannot be reached hundreds of times a minute.
TEST(Replica, RepeatsARequestThatTheStoreRefusedOnlyAfterAPause) {
    State state = awaiting_admission();
    own(state).claim = VolumeClaim::holding;
    cluster_is_paused(state);
    state.replica.retry_at = state.now + seconds(5);
    EXPECT_EQ("none", moved(turn_replica(state)));
    state.replica.retry_at = state.now;
    EXPECT_EQ("R41 -> examining", moved(turn_replica(state)));
}

TEST(Replica, ExaminesItsVolumeAgainWhenWhatItWaitsForChanges) {
    const struct {
        const char* rule;
        State waits;
        void (*until)(State&);
    } cases[] = {
        {"R30", gathering(), agent_is_to_stop},
        {"R31", gathering(), store_goes_back},
        {"R05", gathering(), founders_are_named},
        {"R32", gathering(), another_agent_reports_a_cluster},
        {"R33", claiming(), record_is_deleted},
        {"R34", claiming(), rebuild_from_another_is_ordered},
        {"R35", claiming(), store_goes_back},
        {"R08", claiming(), its_member_is_removed},
        {"R36", claiming(), agent_is_to_stop},
        {"R50", claiming(), another_agent_remembers_more},
        {"J05", claiming(), record_shows_a_longer_log},
        {"R37", awaiting_admission(), agent_is_to_stop},
        {"R38", awaiting_admission(), record_is_deleted},
        {"R39", awaiting_admission(), store_goes_back},
        {"R40", awaiting_admission(), rebuild_from_another_is_ordered},
        {"R16", awaiting_admission(), it_is_admitted},
        {"R41", awaiting_admission(), cluster_is_paused},
        {"R49", awaiting_admission(), volume_is_mounted},
        {"R42", idle(), agent_is_to_stop},
        {"R43", idle(), volume_changes},
        {"R44", idle(), store_goes_back},
        {"R45", idle(), rebuild_from_it_is_ordered},
        {"R18", idle(), cluster_goes_on},
        {"R22", rebuilding(), order_is_taken_back},
        {"R46", rebuilding(), store_goes_back},
        {"R47", parked(), agent_is_to_stop},
        {"R26", parked(), other_process_ends},
    };
    for (const auto& [rule, waits, until] : cases) {
        EXPECT_EQ("none", moved(turn_replica(waits))) << rule;
        State state = waits;
        until(state);
        EXPECT_EQ(std::string(rule) + " -> examining", moved(turn_replica(state)));
    }
}

TEST(Replica, ThatIsParkedNamesTheNextCauseOnceTheFirstIsGone) {
    State state = parked();
    other_process_ends(state);
    state.facts.disk->identity->lineage = Lineage{"another"};
    EXPECT_EQ("X09 -> parked", moved(turn_replica(state)));
    state.replica = turn_replica(state)->next;
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(Replica, StaysIdleWhileTheClusterIsRebuiltFromAnother) {
    State state = idle();
    cluster_goes_on(state);
    rebuild_from_another_is_ordered(state);
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(Replica, AParkedReplicaCanStillBeStopped) {
    State state = in(ReplicaPhase::parked);
    state.facts.halted_because = "event type 99";
    const Step next = observe(state, StopRequested{});
    EXPECT_EQ(ReplicaPhase::leaving, next.next.replica.phase);
    EXPECT_TRUE(next.next.exiting);
}

// --- Founding a cluster --------------------------------------------------------------------------

TEST(Replica, WritesAgainThatItsVolumeIsEmptyWhereTheRecordDoesNotSaySo) {
    State state = gathering();
    own(state).claim = VolumeClaim::unknown;
    EXPECT_EQ("R03 WriteRecord -> gathering", moved(turn_replica(state)));
    state.replica.retry_at = state.now + milliseconds(1);
    EXPECT_EQ("none", moved(turn_replica(state)));
}

void all_volumes_are_empty(State& state) {
    for (auto& [ordinal, entry] : state.facts.record->replicas)
        entry.claim = VolumeClaim::empty;
}

TEST(Replica, NamesTheFoundersOnceAllTheirVolumesAreEmpty) {
    State state = gathering();
    EXPECT_EQ("none", moved(turn_replica(state)));
    all_volumes_are_empty(state);
    const auto turn = turn_replica(state);
    EXPECT_EQ("R04 WriteRecord -> gathering", moved(turn));
    EXPECT_EQ(RecordStage::forming, command_of<WriteRecord>(turn).record.stage);
}

TEST(Replica, NamesNoFoundersUnlessItIsReplicaZero) {
    State state = gathering(1);
    all_volumes_are_empty(state);
    EXPECT_EQ("none", moved(turn_replica(state)));
}

// --- Running etcd --------------------------------------------------------------------------------

TEST(Replica, ServesOnceItsVolumeIsClaimed) {
    State state = claiming();
    state.volume.phase = VolumePhase::claimed;
    EXPECT_EQ("R07 -> serving", moved(turn_replica(state)));
}

TEST(Replica, WritesToTheRecordWhatItsEtcdSays) {
    State state = test::state();
    own(state).member_id = MemberId{};
    const auto turn = turn_replica(state);
    EXPECT_EQ("R09 WriteRecord -> serving", moved(turn));
    const ClusterRecord record = command_of<WriteRecord>(turn).record;
    EXPECT_EQ(member_id(0), record.replicas.find(Ordinal{0})->member_id);
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(Replica, AServingReplicaPutsBackARecordThatStaysOlder) {
    State state = test::state();
    state.facts.record_there = RecordRevision{12};
    state.facts.record_behind_at = state.now;
    EXPECT_EQ("none", moved(turn_replica(state))) << "newer news may be on its way";
    const Instant then = state.now + state.facts.settings.policy.retry_period;
    EXPECT_EQ(then, wakes_at(state));
    state.now = then;
    EXPECT_EQ("R27 WriteRecord -> serving", moved(turn_replica(state)));
    awaited(state, WriteRecord{});
    EXPECT_EQ("none", moved(turn_replica(state))) << "it is being written";
}

// Replica 0 served until its etcd exited.
State exited(ExitClass why) {
    State state = test::state();
    state.process.phase = ProcessPhase::backing_off;
    state.facts.etcd_running = false;
    state.facts.exits = 1;
    state.facts.last_exit = ChildExit{why, 2, 0, ""};
    return state;
}

TEST(Replica, ExaminesItsVolumeAfterEachExitOfEtcd) {
    const auto turn = turn_replica(exited(ExitClass::unknown));
    EXPECT_EQ("R10 -> examining", moved(turn));
    EXPECT_FALSE(turn->next.condemned);
}

TEST(Replica, SetsDataAsideThatItsEtcdRefuses) {
    const auto set_aside_as = [](ExitClass why) {
        const auto turn = turn_replica(exited(why));
        EXPECT_EQ("R11 SetAsideData -> setting_aside", moved(turn));
        EXPECT_TRUE(turn->next.condemned);
        return command_of<SetAsideData>(turn).reason;
    };
    EXPECT_EQ("already-bootstrapped", set_aside_as(ExitClass::already_bootstrapped));
    EXPECT_EQ("log-lost", set_aside_as(ExitClass::log_lost));
    EXPECT_EQ("wal-damaged", set_aside_as(ExitClass::wal_damaged));
    EXPECT_EQ("db-damaged", set_aside_as(ExitClass::db_damaged));
    EXPECT_EQ("data-differs-from-peers", set_aside_as(ExitClass::data_inconsistent));
}

TEST(Replica, KeepsRefusedDataUntilTheOthersAreKnownToServeWithoutIt) {
    State state = exited(ExitClass::log_lost);
    state.facts.exited_at = state.now;
    EXPECT_EQ("none", moved(turn_replica(state)));
    state.now = state.now + state.facts.settings.policy.probe_period * 2;
    EXPECT_EQ("R11 SetAsideData -> setting_aside", moved(turn_replica(state)));
}

TEST(Replica, ExaminesTheLastCopyBeforeItBelievesItsEtcd) {
    State state = exited(ExitClass::log_lost);
    state.facts.record = record(1);
    EXPECT_EQ("R10 -> examining", moved(turn_replica(state)));
}

TEST(Replica, RemembersThatItsMemberWasRemoved) {
    const auto turn = turn_replica(exited(ExitClass::removed));
    EXPECT_EQ("R10 -> examining", moved(turn));
    EXPECT_TRUE(turn->next.condemned);
}

TEST(Replica, AReplicaThatIsRemovedBetweenTwoStartsDoesNotWaitForTheNext) {
    State state = test::state();
    state.facts.etcd_running = false;
    state.process.phase = ProcessPhase::backing_off;
    EXPECT_EQ("none", moved(turn_replica(state))) << "the next start is due";
    own(state) = ReplicaEntry{};
    own(state).claim = VolumeClaim::expelled;
    EXPECT_EQ("R48 -> examining", moved(turn_replica(state)));
}

// --- Joining again as a new member ---------------------------------------------------------------

TEST(Replica, AsksForItsAdmissionWithTheReasonWhyItsDataWasSetAside) {
    State state = stopped();
    state.facts.disk->identity->nonce = Nonce{69};
    state.replica = turn_replica(state)->next;
    ASSERT_EQ(ReplicaPhase::setting_aside, state.replica.phase);
    awaited(state, SetAsideData{});
    EXPECT_EQ("none", moved(turn_replica(state)));
    state.in_flight.clear();
    EXPECT_EQ("R13 -> examining", moved(turn_replica(state)));
    state.replica = turn_replica(state)->next;
    state.replica.retry_at = state.now;
    state.facts.disk = DiskReport{};
    const ClusterRecord record = command_of<WriteRecord>(turn_replica(state)).record;
    EXPECT_EQ("rolled-back", record.replicas.find(Ordinal{0})->reason);
}

TEST(Replica, AsksAgainForAnAdmissionThatIsNotInTheRecord) {
    State state = awaiting_admission();
    state.replica.reason = "rolled-back";
    own(state) = ReplicaEntry{};
    const auto turn = turn_replica(state);
    EXPECT_EQ("R15 WriteRecord -> awaiting_admission", moved(turn));
    const ClusterRecord record = command_of<WriteRecord>(turn).record;
    EXPECT_EQ("rolled-back", record.replicas.find(Ordinal{0})->reason);
}

// A store that is out of reach refuses within milliseconds. The admission that the agent still sees
// may be for a start that this volume has used (S21).
TEST(Replica, KeepsItsPaceAfterAnAdmission) {
    State state = awaiting_admission();
    it_is_admitted(state);
    state.replica.retry_at = state.now + milliseconds(1);
    EXPECT_EQ(state.replica.retry_at, turn_replica(state)->next.retry_at);
}

TEST(Replica, ForgetsWithAnAdmissionThatItsDataWasRefused) {
    State state = awaiting_admission();
    state.replica.condemned = true;
    it_is_admitted(state);
    EXPECT_FALSE(turn_replica(state)->next.condemned);
}

// --- Rebuilding ----------------------------------------------------------------------------------

State due(State state) {
    state.replica.retry_at = state.now;
    return state;
}

TEST(Replica, RebuildsAgainAfterAFailure) {
    State state = due(rebuilding());
    EXPECT_EQ("R20 RebuildEtcd -> rebuilding", moved(turn_replica(state)));
    awaited(state, RebuildEtcd{});
    EXPECT_EQ("none", moved(turn_replica(state)));
}

TEST(Replica, OpensTheNewEpochOnceItsVolumeIsRebuilt) {
    State state = due(rebuilding());
    state.facts.rebuilt = Epoch{3};
    const auto turn = turn_replica(state);
    EXPECT_EQ("R21 WriteRecord -> rebuilding", moved(turn));
    EXPECT_EQ(Epoch{3}, command_of<WriteRecord>(turn).record.epoch);
}

}  // namespace quorate::test::replica
