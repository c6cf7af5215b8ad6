// Each row of the tables for requests, restores, rollouts and planned restarts.
#include <gtest/gtest.h>

#include "core/facts/fold.hpp"
#include "core/lifecycles/request.hpp"
#include "core/lifecycles/restart.hpp"
#include "core/lifecycles/restore.hpp"
#include "core/lifecycles/rollout.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/waking.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::operations {
namespace {

using enum OperationStage;

constexpr OperationId id{0x51};

Operation restore_to(std::uint32_t seed, OperationStage stage = open) {
    return {id, Epoch{2}, stage, "restore", "", Restore{Ordinal{seed}}};
}
Operation rollout(OperationStage stage = open) {
    return {id, Epoch{2}, stage, "upgrade", "", Rollout{}};
}

// The agent of replica `self` has seen this operation in the record for `span`.
State during(const Operation& operation, std::uint32_t self = 0, Span span = {}) {
    State state = test::state(self);
    state.facts.record->operation = operation;
    state.facts.operations.stage_seen_at = now - span;
    return state;
}
ReplicaEntry& entry_of(State& state, std::uint32_t ordinal) {
    return state.facts.record->replicas[Ordinal{ordinal}];
}
template <class Data>
ClusterRecord written(const std::optional<Turn<Data>>& turn) {
    return command_of<WriteRecord>(turn).record;
}

// ---- requests

State asked_for(const Operation& request, RequestPhase phase = RequestPhase::recording) {
    State state = test::state();
    state.facts.operations.request = request;
    state.facts.operations.requested_at = now;
    state.request.phase = phase;
    return state;
}
State asked_to_cancel(const Operation& operation) {
    State state = during(operation);
    state.facts.operations.cancel = id;
    state.facts.operations.cancel_at = now;
    state.request.phase = RequestPhase::cancelling;
    return state;
}
State gathering_for_data() {
    State state = stopped();
    state.replica.phase = ReplicaPhase::gathering;
    state.facts.settings.begins_with = "restore";
    state.facts.settings.policy.peers_wait = {};
    state.facts.peers = {};
    state.facts.record->stage = RecordStage::gathering;
    for (auto& [ordinal, entry] : state.facts.record->replicas)
        entry.claim = VolumeClaim::empty;
    return state;
}

TEST(Request, IsTakenUpAndWrittenToTheRecord) {
    EXPECT_EQ("O01 -> recording", moved(turn_request(asked_for(rollout(), RequestPhase::idle))));
    EXPECT_EQ("O07 WriteRecord -> recording", moved(turn_request(asked_for(rollout()))));
}
TEST(Request, ThatHasEndedIsNotOpenedAgain) {
    State state = asked_for(rollout());
    state.facts.record->operation = rollout(cancelled);
    EXPECT_EQ("O04 -> idle", moved(turn_request(state)));
}
TEST(Request, IsDroppedWhenItCouldNotBeWrittenInTime) {
    State state = asked_for(rollout());
    state.facts.operations.requested_at = now - seconds(30);
    EXPECT_EQ("O05 -> idle", moved(turn_request(state)));
}
TEST(Request, IsRefusedBesideAnotherOperation) {
    State state = asked_for(rollout());
    state.facts.record->operation = restore_to(1);
    state.facts.record->operation->id = OperationId{7};
    EXPECT_EQ("O06 -> idle", moved(turn_request(state)));
    state.facts.record->operation->stage = failed;
    EXPECT_EQ("O07", answer(turn_request(state)));
}
TEST(Request, ForARestoreIsRefusedInAnotherEpoch) {
    State state = asked_for(restore_to(0));
    state.facts.record->epoch = Epoch{3};
    EXPECT_EQ("O06", answer(turn_request(state)));
}
TEST(Request, WaitsWhileTheRecordIsUnknown) {
    State state = asked_for(restore_to(0));
    state.facts.record_known = false;
    EXPECT_EQ("none", answer(turn_request(state)));
}
TEST(Request, IsMadeByReplicaZeroInsteadOfFoundingAnEmptyCluster) {
    EXPECT_EQ("O03 WriteRecord -> idle", moved(turn_request(gathering_for_data())));
    EXPECT_NE("R04", answer(turn_replica(gathering_for_data())));
}
TEST(Request, IsMadeByReplicaZeroOnlyWhenNoReplicaClaimsData) {
    State state = stopped();
    state.replica.phase = ReplicaPhase::awaiting_admission;
    state.facts.settings.begins_with = "restore";
    state.facts.probes = {};
    state.facts.disk = DiskReport{};
    state.facts.disk->shape = DiskShape::empty;
    entry_of(state, 1).claim = VolumeClaim::wants_admission;
    EXPECT_EQ("none", answer(turn_request(state)));
    entry_of(state, 2).claim = VolumeClaim::wants_admission;
    EXPECT_EQ("O03 WriteRecord -> idle", moved(turn_request(state)));
    state.facts.disk->shape = DiskShape::whole;
    EXPECT_EQ("none", answer(turn_request(state)));
}
TEST(Cancellation, IsTakenUp) {
    State state = asked_to_cancel(rollout());
    state.request.phase = RequestPhase::idle;
    EXPECT_EQ("O02 -> cancelling", moved(turn_request(state)));
}
TEST(Cancellation, IsDroppedWhenItCouldNotBeWrittenInTime) {
    State state = asked_to_cancel(rollout());
    state.facts.operations.cancel_at = now - seconds(30);
    EXPECT_EQ("O08 -> idle", moved(turn_request(state)));
}
TEST(Cancellation, LeavesAnEndedOrAnotherOperationAlone) {
    EXPECT_EQ("O09 -> idle", moved(turn_request(asked_to_cancel(rollout(done)))));
    State state = asked_to_cancel(rollout());
    state.facts.operations.cancel = OperationId{7};
    EXPECT_EQ("O09 -> idle", moved(turn_request(state)));
}
TEST(Cancellation, OfACommittedRestoreIsRefusedUntilItIsParked) {
    State state = asked_to_cancel(restore_to(1, committed));
    EXPECT_EQ("O10 -> idle", moved(turn_request(state)));
    state.restore.phase = RestorePhase::parked;
    EXPECT_EQ("O11", answer(turn_request(state)));
}
TEST(Cancellation, RevertsARollout) {
    const auto turn = turn_request(asked_to_cancel(rollout()));
    EXPECT_EQ("O12", answer(turn));
    EXPECT_EQ(reverting, written(turn).operation->stage);
}

// ---- restores

State preparing(Span span = {}) {
    State state = during(restore_to(0), 0, span);
    state.restore.phase = RestorePhase::preparing;
    return state;
}
// No etcd runs, and the first `stops` replicas have recorded that.
State holding(OperationStage stage, std::uint32_t stops, std::uint32_t self = 0, Span span = {}) {
    State state = during(restore_to(0, stage), self, span);
    state.restore.phase = RestorePhase::holding;
    state.facts.etcd_running = false;
    state.facts.operations.prepared = id;
    none_serves(state, span);
    for (std::uint32_t i = 0; i < stops; ++i)
        entry_of(state, i).ready_for = id;
    return state;
}
State installing() {
    State state = holding(committed, 3);
    state.restore.phase = RestorePhase::installing;
    return state;
}

TEST(Restore, IsPreparedByItsSeedWhileEtcdServes) {
    EXPECT_EQ("W02 -> preparing", moved(turn_restore(during(restore_to(0)))));
    EXPECT_EQ("none", moved(turn_restore(during(restore_to(1)))));
    EXPECT_EQ("W10 PrepareData -> preparing", moved(turn_restore(preparing())));
    EXPECT_TRUE(wants_etcd(preparing()));
}
TEST(Restore, FailsWhenItsSeedStaysSilent) {
    State state = during(restore_to(1), 0, minutes(2));
    silent(state, 1, minutes(2));
    EXPECT_EQ("W03 WriteRecord -> idle", moved(turn_restore(state)));
}
TEST(Restore, FailsWhenItsPreparationTakesTooLong) {
    for (auto [rule, state] :
         {std::pair("W04", during(restore_to(1), 0, minutes(6))), {"W08", preparing(minutes(6))}}) {
        state.facts.settings.policy.command_deadline = seconds(1);
        EXPECT_EQ(rule, answer(turn_restore(state)));
    }
}
TEST(Restore, ThatHasEndedOnlyDeletesItsFiles) {
    State state = preparing();
    state.facts.record->operation->stage = cancelled;
    EXPECT_EQ("W06 -> idle", moved(turn_restore(state)));
    EXPECT_EQ("W05 DiscardPreparedData -> idle",
              moved(turn_restore(during(restore_to(0, cancelled)))));
}
TEST(Restore, FailsWhenItsDataCannotBeUsed) {
    for (auto [rule, state] :
         {std::pair("W07", preparing()), {"W16", holding(stopping, 3)}, {"W21", installing()}}) {
        state.facts.operations.impossible = id;
        EXPECT_EQ(rule, answer(turn_restore(state)));
        EXPECT_EQ(failed, written(turn_restore(state)).operation->stage);
    }
}
TEST(Restore, StopsTheMembersOnceItsDataIsPrepared) {
    State state = preparing();
    state.facts.operations.prepared = id;
    EXPECT_EQ("W09", answer(turn_restore(state)));
    EXPECT_EQ("W01 -> holding", moved(turn_restore(during(restore_to(1, stopping)))));
    EXPECT_FALSE(wants_etcd(during(restore_to(1, stopping))));
}
TEST(Restore, CancelsAStartAndTakesThePlaceOfARebuild) {
    State state = holding(stopping, 0);
    state.replica.phase = ReplicaPhase::claiming;
    state.volume = {};
    EXPECT_EQ("J01 -> examining", moved(turn_replica(state)));
    state.replica.phase = ReplicaPhase::rebuilding;
    state.facts.record->rebuild = Rebuild{};
    EXPECT_EQ("J02 -> examining", moved(turn_replica(state)));
}
TEST(Restore, IsNoLossOfQuorum) {
    EXPECT_FALSE(quorum_is_lost(holding(stopping, 3, 0, minutes(5))));
}
TEST(Restore, GetsAStopRecordedOnlyAfterEtcdHasEnded) {
    State state = holding(stopping, 0, 1);
    EXPECT_EQ("W15 WriteRecord -> holding", moved(turn_restore(state)));
    state.facts.etcd_running = true;
    EXPECT_EQ("none", moved(turn_restore(state)));
}
TEST(Restore, ChecksItsDataAgainInANewLife) {
    State state = holding(stopping, 3);
    state.facts.operations.prepared = {};
    EXPECT_EQ("W17 PrepareData -> holding", moved(turn_restore(state)));
}
TEST(Restore, IsCommittedWhenTheSilentMembersAreNoQuorum) {
    EXPECT_EQ("W18", answer(turn_restore(holding(stopping, 3))));
    EXPECT_EQ("none", answer(turn_restore(holding(stopping, 2))));
    EXPECT_EQ("W18", answer(turn_restore(holding(stopping, 2, 0, seconds(10)))));
    EXPECT_EQ("none", answer(turn_restore(holding(stopping, 1, 0, seconds(10)))));
}
TEST(Restore, GoesOnWithoutASilentQuorumOnlyWhenAPersonAgreed) {
    State state = holding(stopping, 1, 0, seconds(10));
    std::get<Restore>(state.facts.record->operation->what).without_quorum = true;
    EXPECT_EQ("W18", answer(turn_restore(state)));
    probe(state, 1, serving_status(1));
    EXPECT_EQ("none", answer(turn_restore(state)));
}
TEST(Restore, DoesNotKeepTheMembersStoppedForLong) {
    EXPECT_EQ("W12", answer(turn_restore(holding(stopping, 3, 1, minutes(1)))));
    EXPECT_EQ("W11 -> idle", moved(turn_restore(holding(failed, 3))));
}
TEST(Restore, ThatIsCommittedParksUntilItsSeedIsBack) {
    EXPECT_EQ("W13 -> parked", moved(turn_restore(holding(committed, 3, 1, minutes(1)))));
    State state = holding(done, 3, 1);
    state.restore.phase = RestorePhase::parked;
    EXPECT_EQ("W23 -> idle", moved(turn_restore(state)));
}
TEST(Restore, MovesItsDataInUntilThatSucceeds) {
    EXPECT_EQ("W14 InstallData -> installing", moved(turn_restore(holding(committed, 3))));
    EXPECT_EQ("W22 InstallData -> installing", moved(turn_restore(installing())));
}
TEST(Restore, OpensAnEpochThatOnlyTheInstalledVolumeContinues) {
    State state = installing();
    const Nonce nonce = command_of<InstallData>(turn_restore(state)).identity.nonce;
    state.facts.operations.installed = id;
    state.facts.disk = disk();
    EXPECT_EQ("W20", answer(turn_restore(state)));
    const ClusterRecord record = written(turn_restore(state));
    EXPECT_EQ(Epoch{3}, record.epoch);
    EXPECT_EQ(nonce, record.replicas.find(Ordinal{0})->nonce);
    EXPECT_EQ(done, record.operation->stage);
}
TEST(Restore, OpensNoEpochBeforeTheInstalledDataWasFoundWhole) {
    State state = installing();
    state.facts.operations.installed = id;
    EXPECT_EQ("none", answer(turn_restore(state)));
    state.facts.disk = disk();
    state.facts.disk->shape = DiskShape::unreadable;
    EXPECT_EQ("W24", answer(turn_restore(state)));
}
State from_a_copy(State state) {
    std::get<Restore>(state.facts.record->operation->what).is_from_copy = true;
    return state;
}
TEST(Restore, FromACopyOfTheRecordIsFailedOnlyByItsSeed) {
    EXPECT_EQ("W25", answer(turn_restore(from_a_copy(holding(committed, 3)))));
    EXPECT_EQ("W13", answer(turn_restore(from_a_copy(holding(stopping, 3, 1, minutes(1))))));
}
TEST(Restore, FromACopyOfTheRecordIsFinishedOnlyIfItsDataIsTheOnlyData) {
    State state = from_a_copy(installing());
    state.facts.operations.installed = id;
    state.facts.disk = disk();
    state.facts.disk->identity->epoch = Epoch{3};
    EXPECT_EQ("W26", answer(turn_restore(state)));
    for (const std::uint32_t other : {1U, 2U})
        entry_of(state, other).claim = VolumeClaim::wants_admission;
    EXPECT_EQ("W20", answer(turn_restore(state)));
}
TEST(Restore, MovesNothingInBeforeALostRecordIsPutBack) {
    State state = holding(committed, 3);
    state.facts.record_there = RecordRevision{};
    EXPECT_EQ("none", answer(turn_restore(state)));
}
TEST(Restore, EndsEveryOtherWaitOfAReplica) {
    State state = holding(stopping, 0);
    state.replica.phase = ReplicaPhase::gathering;
    EXPECT_EQ("J19 -> examining", moved(turn_replica(state)));
    state.replica.phase = ReplicaPhase::awaiting_admission;
    EXPECT_EQ("J20 -> examining", moved(turn_replica(state)));
}
TEST(Restore, EndsAChangeOfTheOldClustersMembers) {
    State state = holding(committed, 3, 1);
    state.change.phase = ChangePhase::catching_up;
    ClusterRecord next = with_restored_epoch(installing().facts);
    ++next.revision.value;
    EXPECT_EQ(ChangePhase::idle, observe(state, RecordSeen{next, {}}).next.change.phase);
}
TEST(Restore, ThatWasCancelledOpensNoEpoch) {
    State state = installing();
    state.facts.operations.installed = id;
    state.facts.record->operation->stage = cancelled;
    EXPECT_EQ("W19 -> idle", moved(turn_restore(state)));
}

// ---- rollouts

// Every replica is healthy and has reported; the last `restarted` of them run the new generation.
State rolling(std::uint32_t self, std::uint32_t restarted = 0, OperationStage stage = open) {
    State state = during(rollout(stage), self);
    state.rollout.phase = RolloutPhase::rolling;
    state.restart.phase = RestartPhase::waiting;
    for (std::uint32_t i = 0; i < 3; ++i) {
        entry_of(state, i).ready_for = id;
        if (i + restarted >= 3) entry_of(state, i).generation = id;
    }
    state.facts.settings.generation = entry_of(state, self).generation;
    return state;
}

TEST(Rollout, IsFollowedFromItsRequestToItsEnd) {
    EXPECT_EQ("T01 -> rolling", moved(turn_rollout(during(rollout()))));
    EXPECT_EQ("T02 -> idle", moved(turn_rollout(rolling(0, 0, cancelled))));
}
TEST(Rollout, IsRevertedByAReplicaWhoseEtcdKeepsExiting) {
    State state = rolling(2, 1);
    state.process.failures = 3;
    EXPECT_EQ("T04", answer(turn_rollout(state)));
    EXPECT_EQ(reverting, written(turn_rollout(state)).operation->stage);
}
TEST(Rollout, IsRevertedByTheOthersWhenARestartedReplicaStaysSilent) {
    State state = rolling(0);
    state.facts.record->turn = Ordinal{2};
    state.facts.operations.turn_seen_at = now - minutes(3);
    EXPECT_EQ("none", answer(turn_rollout(state)));
    silent(state, 2, minutes(3));
    EXPECT_EQ("T05", answer(turn_rollout(state)));
}
TEST(Rollout, IsRevertedByAReplicaThatServesButStaysUnhealthy) {
    State state = rolling(2, 1);
    state.facts.record->turn = Ordinal{2};
    state.facts.health_problem = "etcd refuses writes";
    state.facts.probes[Ordinal{2}].healthy_since = now - seconds(59);
    EXPECT_NE("T04", answer(turn_rollout(state)));
    state.facts.probes[Ordinal{2}].healthy_since = now - seconds(60);
    EXPECT_EQ("T04", answer(turn_rollout(state)));
    EXPECT_EQ("replica 2 did not start: etcd refuses writes",
              written(turn_rollout(state)).operation->failure);
}
TEST(Rollout, CountsAGenerationOnlyOnceItHasPassedTheHealthChecks) {
    State state = rolling(2);
    state.facts.settings.generation = id;
    state.facts.health_problem = "etcd refuses writes";
    EXPECT_EQ(OperationId{}, written(turn_rollout(state)).replicas.find(Ordinal{2})->generation);
    state.facts.health_problem.clear();
    EXPECT_EQ(id, written(turn_rollout(state)).replicas.find(Ordinal{2})->generation);
}
TEST(Rollout, LearnsOfAReplicaThatFailsAHealthCheck) {
    State state = rolling(0);
    state.facts.health_problem = "etcd takes no new connections";
    EXPECT_EQ("T06", answer(turn_rollout(state)));
    EXPECT_EQ(OperationId{}, written(turn_rollout(state)).replicas.find(Ordinal{0})->ready_for);
}
TEST(Rollout, IsCommittedWhenEveryReplicaHasServedWithIt) {
    EXPECT_EQ("none", answer(turn_rollout(rolling(0, 2))));
    EXPECT_EQ("T07", answer(turn_rollout(rolling(0, 3))));
}
TEST(Rollout, ThatIsRevertedEndsWhenNoReplicaRunsIt) {
    EXPECT_EQ("none", answer(turn_rollout(rolling(0, 1, reverting))));
    EXPECT_EQ("T08", answer(turn_rollout(rolling(0, 0, reverting))));
}
TEST(Rollout, ParksWhileAReplicaIsAway) {
    State state = rolling(0);
    state.facts.operations.stage_seen_at = now - minutes(2);
    silent(state, 1, minutes(2));
    EXPECT_EQ("T09 -> parked", moved(turn_rollout(state)));
    state.rollout = turn_rollout(state)->next;
    EXPECT_EQ("none", moved(turn_rollout(state)));
    probe(state, 1, serving_status(1));
    EXPECT_EQ("T13 -> rolling", moved(turn_rollout(state)));
}
TEST(Rollout, FinishesOnlyAfterItsGenerationIsKept) {
    State state = rolling(0, 3, committed);
    EXPECT_EQ("T03 KeepGeneration -> keeping", moved(turn_rollout(state)));
    state.rollout.phase = RolloutPhase::keeping;
    EXPECT_EQ("T12 KeepGeneration -> keeping", moved(turn_rollout(state)));
    state.facts.operations.kept = id;
    EXPECT_EQ("T11 WriteRecord -> keeping", moved(turn_rollout(state)));
    state.facts.record->operation->stage = done;
    EXPECT_EQ("T10 -> idle", moved(turn_rollout(state)));
}
TEST(Rollout, OfALockOutIsFollowedByItsSecondInTheSameWrite) {
    State state = rolling(0, 3, committed);
    state.facts.record->operation->what = Rollout{.next = OperationId{99}};
    state.rollout.phase = RolloutPhase::keeping;
    state.facts.operations.kept = id;
    const auto turn = turn_rollout(state);
    const Operation second = *std::get<WriteRecord>(turn->commands.at(0)).record.operation;
    EXPECT_EQ(second.id, OperationId{99});
    EXPECT_EQ(second.stage, open);
    EXPECT_EQ(std::get<Rollout>(second.what), Rollout{.previous = id});
}
TEST(Generation, OfTheSecondRolloutOfALockOutIsNotTriedWithoutTheTurn) {
    ClusterRecord record = *during(rollout()).facts.record;
    record.operation->what = Rollout{.previous = OperationId{99}};
    EXPECT_EQ(OperationId{}, generation_to_start(record, Ordinal{0}));
    record.turn = Ordinal{0};
    EXPECT_EQ(id, generation_to_start(record, Ordinal{0}));
}
TEST(Generation, OfARolloutIsStartedWithOnlyUntilItIsRevertedOrHasEnded) {
    for (const OperationStage stage : {open, committed, reverting, done, cancelled, failed})
        EXPECT_EQ(stage == open || stage == committed ? id : OperationId{},
                  generation_to_start(*during(rollout(stage)).facts.record, Ordinal{0}));
}
TEST(Generation, IsLeftToTheHolderOfTheTurnUntilOneReplicaHasServedWithIt) {
    ClusterRecord record = *during(rollout()).facts.record;
    record.turn = Ordinal{2};
    EXPECT_EQ(id, generation_to_start(record, Ordinal{2}));
    EXPECT_EQ(OperationId{}, generation_to_start(record, Ordinal{0}));
    record.replicas[Ordinal{1}].generation = id;
    EXPECT_EQ(id, generation_to_start(record, Ordinal{0}));
}

// ---- planned restarts

// The pod of this replica is being replaced.
State terminating(std::uint32_t self, RestartPhase phase = RestartPhase::waiting) {
    State state = test::state(self);
    state.facts.stop_is_deferred = true;
    state.restart = {phase, now, {}, false, {}};
    return state;
}
State with_turn(State state, std::uint32_t holder, Span span = seconds(1)) {
    state.facts.record->turn = Ordinal{holder};
    state.facts.operations.turn_seen_at = now - span;
    return state;
}
State without(State state, std::uint32_t ordinal, Span span = seconds(1)) {
    silent(state, ordinal, span);
    return state;
}

TEST(Restart, IsWantedByAPodsEndOrByARollout) {
    EXPECT_EQ("Y01 -> waiting", moved(turn_restart(terminating(2, RestartPhase::idle))));
    EXPECT_EQ("Y02 -> waiting", moved(turn_restart(during(rollout()))));
    EXPECT_TRUE(wants_etcd(terminating(2)));
}
TEST(Restart, EndsWhenItsRolloutIsCancelled) {
    State state = rolling(2, 0, reverting);
    EXPECT_EQ("Y05 -> idle", moved(turn_restart(state)));
    state.restart.phase = RestartPhase::checking;
    EXPECT_EQ("Y13 -> idle", moved(turn_restart(state)));
}
TEST(Restart, DoesNotWaitInAClusterThatIsPaused) {
    for (const auto& [rule, phase] : {std::pair("Y06 -> ending", RestartPhase::waiting),
                                      {"Y14 -> ending", RestartPhase::checking}}) {
        State state = terminating(2, phase);
        state.facts.desired->replicas = 0;
        EXPECT_EQ(rule, moved(turn_restart(state)));
    }
}
TEST(Restart, TakesItsTurnAlsoInAnAgentThatMakesNoOtherDecisions) {
    State state = terminating(2);
    state.facts.halted_because = "event type 99";
    EXPECT_EQ("Y12 WriteRecord -> checking", moved(turn_restart(state)));
}
TEST(Restart, TakesTheTurnForAnUntriedGenerationThatDoesNotServe) {
    State state = without(rolling(2), 2);
    state.restart.phase = RestartPhase::idle;
    state.facts.settings.generation = id;
    state.facts.started_at = now - seconds(29);
    EXPECT_EQ("none", moved(turn_restart(state)));
    state.facts.started_at = now - seconds(30);
    EXPECT_EQ("Y18 WriteRecord -> idle", moved(turn_restart(state)));
    entry_of(state, 1).generation = id;
    EXPECT_EQ("none", moved(turn_restart(state))) << "it works on another replica";
}
TEST(Restart, BackDoesNotWaitForTheHealthOfAReplicaThatMustGoBackToo) {
    State state = rolling(2, 2, reverting);
    entry_of(state, 1).ready_for = {};
    EXPECT_EQ("Y12", answer(turn_restart(state)));
}
TEST(Restart, BackIsStillWantedWhenAnotherOperationReplacesTheRollout) {
    for (const OperationStage stage : {reverting, failed, done}) {
        State state = rolling(2, 1, stage);
        ClusterRecord record = *state.facts.record;
        ++record.revision.value;
        record.operation = restore_to(0);
        record.operation->id = OperationId{7};
        fold(state, {EventSeq{11}, now, RecordSeen{record, {}}});
        EXPECT_EQ(stage != done, runs_unwanted_generation(state.facts));
    }
}
TEST(Restart, OfAMemberThatStaysDownNeedsNoTurn) {
    EXPECT_EQ("Y07 -> ending", moved(turn_restart(without(rolling(0), 0, seconds(30)))));
}
TEST(Restart, OfAMemberThatIsDownWaitsWhileAnotherTriesTheGeneration) {
    EXPECT_EQ("none", moved(turn_restart(with_turn(without(rolling(0), 0, seconds(30)), 2))));
}
TEST(Restart, GoesBackAlsoWhenQuorumIsLost) {
    State state = without(rolling(0, 0, reverting), 0, seconds(30));
    state.facts.settings.generation = id;
    none_serves(state, seconds(30));
    EXPECT_EQ("Y07 -> ending", moved(turn_restart(state)));
}
TEST(Restart, OfAMemberThatMayOnlyBeSlowWaits) {
    EXPECT_EQ("none", moved(turn_restart(without(rolling(0), 0, seconds(29)))));
}
TEST(Restart, IsNotTakenByEveryMemberWhenQuorumIsLost) {
    State state = without(rolling(0), 0, seconds(5));
    none_serves(state, seconds(5));
    EXPECT_EQ("none", moved(turn_restart(state)));
}
TEST(Restart, OfAPodGoesByProbesWhenTheRecordCannotBeWritten) {
    State state = terminating(0);
    state.facts.record_unwritten = true;
    state.restart.since = now - seconds(10);
    EXPECT_EQ("Y08 -> ending", moved(turn_restart(state)));
    EXPECT_EQ("none", moved(turn_restart(without(state, 1))));
}
TEST(Restart, ThatMayGoByProbesKeepsATimerNearToNoticeASleep) {
    const State state = terminating(0);
    EXPECT_EQ(now + state.facts.settings.policy.probe_period, next_wake(state));
}
TEST(Restart, ThatGoesByProbesWaitsForAReplicaThatHasJustTakenTheTurn) {
    State state = terminating(0);
    state.facts.record_unwritten = true;
    state.restart.since = now - seconds(10);
    state.facts.record->turn = Ordinal{1};
    state.facts.operations.turn_seen_at = now - seconds(1);
    EXPECT_EQ("none", moved(turn_restart(state)));
}
TEST(Restart, WaitsWhileTheQuorumNeedsTheMemberOrAnotherHasTheTurn) {
    EXPECT_EQ("Y12 WriteRecord -> checking", moved(turn_restart(terminating(2))));
    EXPECT_EQ("none", moved(turn_restart(without(terminating(2), 0))));
    EXPECT_EQ("none", moved(turn_restart(with_turn(terminating(2), 1))));
}
TEST(Restart, GoesFromTheHighestFollowerToTheLeader) {
    EXPECT_EQ("Y12", answer(turn_restart(rolling(2))));
    EXPECT_EQ("none", answer(turn_restart(rolling(1))));
    EXPECT_EQ("none", answer(turn_restart(rolling(0, 1))));
    EXPECT_EQ("Y12", answer(turn_restart(rolling(0, 2))));
}
TEST(Restart, ChecksTheQuorumAgainAfterItHasTheTurn) {
    State state = terminating(2, RestartPhase::checking);
    state.restart.since = now;
    EXPECT_EQ("none", moved(turn_restart(with_turn(state, 2)))) << "before the next probes";
    state.restart.since = now - seconds(5);
    EXPECT_EQ("Y15 -> waiting", moved(turn_restart(state)));
    EXPECT_EQ("none", moved(turn_restart(with_turn(state, 2, {}))));
    EXPECT_EQ("Y16 -> waiting", moved(turn_restart(without(with_turn(state, 2), 0))));
    EXPECT_EQ("Y17 -> ending", moved(turn_restart(with_turn(state, 2))));
}
TEST(Restart, OfTheLeaderWaitsUntilTheOthersServeUnderTheNextOne) {
    State state = with_turn(terminating(0, RestartPhase::checking), 0);
    state.restart.since = now - seconds(5);
    const auto turn = turn_restart(state);
    ASSERT_EQ("Y21 HandOver -> checking", moved(turn));
    state.restart = turn->next;
    EXPECT_EQ("none", moved(turn_restart(state))) << "it is not repeated at once";
    State denied = state;
    denied.facts.operations.hand_over_denied_at = now;
    EXPECT_EQ("Y17 -> ending", moved(turn_restart(denied)));
    leads(state, 1);
    state.facts.probes[Ordinal{2}].status.leader = member_id(0);
    EXPECT_EQ("none", moved(turn_restart(state))) << "that answer is from before";
    leads(state, 1);
    EXPECT_EQ("Y17 -> ending", moved(turn_restart(state)));
}
TEST(Restart, HandsLeadershipToTheMemberThatWasRestartedLast) {
    State state = terminating(0, RestartPhase::ending);
    state.facts.stop_requested = true;
    state.facts.probes[Ordinal{1}].healthy_since = now - seconds(5);
    EXPECT_EQ(member_id(2), command_of<StopEtcd>(turn_process(state)).successor);
}
// No member has served since the rollout of a lock-out began, so long ago.
State held_up(State state, Span span) {
    state.facts.record->operation->what = Rollout{.next = OperationId{99}};
    state.facts.operations.stage_seen_at = now - span;
    none_serves(state, span);
    return state;
}
TEST(OverdueLockOut, RestartsAMemberWithoutAQuorum) {
    EXPECT_EQ("none", moved(turn_restart(held_up(rolling(2), seconds(59)))));
    State state = held_up(rolling(2), seconds(61));
    EXPECT_EQ("Y22 WriteRecord -> checking", moved(turn_restart(state)));
    state.restart.phase = RestartPhase::checking;
    EXPECT_EQ("none", moved(turn_restart(with_turn(state, 2, seconds(4)))));
    EXPECT_EQ("Y23 -> ending", moved(turn_restart(with_turn(state, 2, seconds(5)))));
}
TEST(OverdueLockOut, IsNotPutOffByAMemberThatClaimsAHugeDatabase) {
    State state = held_up(rolling(2), minutes(3));
    state.facts.space.largest_file = Bytes{1ULL << 62};
    EXPECT_EQ("Y22", answer(turn_restart(state)));
}
TEST(OverdueLockOut, WaitsForEveryAgent) {
    State unreported = held_up(rolling(2), minutes(5));
    State off = unreported;
    entry_of(unreported, 1).ready_for = {};
    off.facts.probes[Ordinal{1}].status.machine_is_away = true;
    EXPECT_EQ("none", moved(turn_restart(unreported)));
    EXPECT_EQ("none", moved(turn_restart(off)));
}
TEST(OverdueLockOut, CountsARestartWhoseEtcdKeepsExiting) {
    State state = held_up(rolling(2), seconds(61));
    state.facts.settings.generation = id;
    state.process.failures = 3;
    EXPECT_EQ("T06", answer(turn_rollout(state)));
    EXPECT_EQ(id, written(turn_rollout(state)).replicas.find(Ordinal{2})->generation);
}
TEST(Turn, IsUsedOrGivenBackByItsHolder) {
    EXPECT_EQ("Y09 -> checking", moved(turn_restart(with_turn(terminating(2), 2))));
    EXPECT_EQ("Y10 WriteRecord -> waiting",
              moved(turn_restart(without(with_turn(terminating(2), 2), 0))));
    EXPECT_EQ("Y03 WriteRecord -> idle", moved(turn_restart(with_turn(test::state(2), 2))));
}
TEST(Turn, IsFreedWhenItsHolderStaysAway) {
    const auto away = [](State state, Span span) {
        return with_turn(without(std::move(state), 1, span), 1, span);
    };
    EXPECT_EQ("none", answer(turn_restart(away(test::state(), seconds(10)))));
    EXPECT_EQ("Y04", answer(turn_restart(away(test::state(), minutes(3)))));
    EXPECT_EQ("Y11", answer(turn_restart(away(terminating(0), minutes(3)))));
}
TEST(Turn, StaysWithAHolderThatServesUntilItsAgentReports) {
    State state = with_turn(test::state(), 1, minutes(3));
    state.facts.peers[Ordinal{1}].at = state.facts.operations.turn_seen_at + seconds(1);
    EXPECT_EQ("none", answer(turn_restart(state)));
    EXPECT_EQ("none", answer(turn_restart(without(state, 1)))) << "it may be in an election";
    state.facts.peers[Ordinal{1}].at = now;
    EXPECT_EQ("Y04", answer(turn_restart(state)));
}
TEST(Turn, KeepsThePlannerFromCountingOnItsHolder) {
    EXPECT_EQ(MemberHealth::quiet, plan_view(with_turn(test::state(), 1))->members[1].health);
}

}  // namespace
}  // namespace quorate::test::operations
