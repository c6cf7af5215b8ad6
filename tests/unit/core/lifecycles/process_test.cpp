// When etcd is started and stopped, with which arguments, and how long the agent waits after a
// failure.
#include <gtest/gtest.h>

#include "core/lifecycles/process.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/record_edits.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::process {

using enum ProcessPhase;

// Replica 0 wants its etcd, and an etcd that was started runs and serves.
State in(ProcessPhase phase) {
    State state = test::state();
    state.process.phase = phase;
    state.facts.etcd_running = phase != stopped && phase != backing_off;
    return state;
}
State no_longer_wanted(State state) {
    state.facts.stop_requested = true;
    return state;
}
State exited(State state, ExitClass why = ExitClass::unknown) {
    state.facts.etcd_running = false;
    ++state.facts.exits;
    state.facts.last_exit = ChildExit{why, 1, 0, "no space left on device"};
    return state;
}

TEST(Process, AnEtcdThatIsWantedIsStarted) {
    EXPECT_EQ("P01 StartEtcd -> starting", moved(turn_process(in(stopped))));
    EXPECT_EQ("none", moved(turn_process(no_longer_wanted(in(stopped)))));
}

TEST(Process, EtcdChecksItsContentAtItsStartUnlessAllPeersAreKnownToBeSilent) {
    State state = in(stopped);
    const Version version = state.facts.settings.etcd_version;
    const auto flags = [&] { return command_of<StartEtcd>(turn_process(state)).flags; };
    probe(state, 1, {});
    EXPECT_EQ(flags_for(version), flags());
    probe(state, 2, {});
    EXPECT_EQ(log_flags_for(version), flags());
    state.facts.probes.erase(Ordinal{2});
    EXPECT_EQ(flags_for(version), flags());
}

TEST(Process, AnEtcdHasStartedOnceItServes) {
    State state = in(starting);
    EXPECT_EQ("P02 -> serving", moved(turn_process(state)));
    probe(state, 0, {});
    EXPECT_EQ("none", moved(turn_process(state)));
}

TEST(Process, ALearnerHasStartedOnceItAnswers) {
    State state = in(starting);
    probe(state, 0, learner_status(0));
    EXPECT_EQ("P02 -> serving", moved(turn_process(state)));
}

State learner_published_after(Span time) {
    State state = in(starting);
    state.facts.history = {};
    probe(state, 0, {});
    state.facts.probes[Ordinal{0}].status.published_after = time;
    return state;
}

TEST(Process, ALearnerThatWaitsForAPublicationInItsSnapshotIsRestarted) {
    EXPECT_EQ("P15 StopEtcd -> draining", moved(turn_process(learner_published_after(seconds(1)))));
}

TEST(Process, SuchALearnerIsLeftAloneIfItsSnapshotHasTakenLong) {
    EXPECT_EQ("none", moved(turn_process(learner_published_after(seconds(4)))));
}

TEST(Process, SuchALearnerIsLeftAloneIfItHasStartedWithData) {
    State state = learner_published_after(seconds(1));
    state.facts.history.member_id = member_id(0);
    EXPECT_EQ("none", moved(turn_process(state)));
}

TEST(Process, AnEtcdThatExitsBeforeItServedIsStartedLater) {
    EXPECT_EQ("P03 -> backing_off", moved(turn_process(exited(in(starting)))));
}

TEST(Process, AnEtcdThatCouldNotBeStartedIsStartedLater) {
    State state = in(starting);
    state.facts.etcd_running = false;
    EXPECT_EQ("P10 -> backing_off", moved(turn_process(state)));
    awaited(state, StartEtcd{});
    EXPECT_EQ("none", moved(turn_process(state))) << "it is still being started";
}

// In `in`, the member of replica 0 leads.
State following(State state) {
    for (auto& [ordinal, probe] : state.facts.probes)
        probe.status.leader = state.facts.probes[Ordinal{1}].status.member_id;
    return state;
}

TEST(Process, AnEtcdThatServedAndExitsIsStartedLater) {
    EXPECT_EQ("P04 -> backing_off", moved(turn_process(exited(following(in(serving))))));
}

TEST(Process, AFollowerTakesOverFromALeaderThatHasCrashed) {
    const State state = exited(in(serving), ExitClass::killed);
    ASSERT_EQ("P13 HandOver -> backing_off", moved(turn_process(state)));
    EXPECT_NE(state.facts.probes.find(Ordinal{0})->status.member_id,
              command_of<HandOver>(turn_process(state)).to);
}

TEST(Process, AFollowerTakesOverFromALeaderThatHadToBeKilled) {
    EXPECT_EQ("P14 HandOver -> stopped",
              moved(turn_process(exited(in(draining), ExitClass::killed))));
}

TEST(Process, NothingIsSentInTheNameOfALeaderThatIsOnlySilent) {
    State state = in(serving);
    state.facts.probes[Ordinal{0}].status = {};
    EXPECT_EQ("none", moved(turn_process(state)));
}

TEST(Process, NothingIsSentInTheNameOfALeaderThatHasStoppedOrWasRemoved) {
    for (const ExitClass why : {ExitClass::stopped, ExitClass::removed})
        EXPECT_EQ("P04 -> backing_off", moved(turn_process(exited(in(serving), why))));
}

TEST(Process, NoFollowerIsAskedToCampaignWithoutAQuorumOfFollowers) {
    State state = exited(in(serving));
    state.facts.probes[Ordinal{2}].status = {};
    EXPECT_EQ("P04 -> backing_off", moved(turn_process(state)));
}

TEST(Process, TheNextStartWaitsForItsTime) {
    State state = in(backing_off);
    state.process.retry_at = state.now + milliseconds(1);
    EXPECT_EQ("none", moved(turn_process(state)));
    state.process.retry_at = state.now;
    EXPECT_EQ("P05 StartEtcd -> starting", moved(turn_process(state)));
    EXPECT_EQ("none", moved(turn_process(no_longer_wanted(state))));
}

TEST(Process, EachExitInARowDoublesTheWait) {
    State state = in(starting);
    state.process.failures = 2;
    const auto turn = turn_process(exited(state));
    EXPECT_EQ(3U, turn->next.failures);
    EXPECT_EQ(state.now + state.facts.settings.policy.restart_backoff_min * 4, turn->next.retry_at);
}

TEST(Process, AnEtcdThatServesEndsTheRowOfFailures) {
    State state = in(starting);
    state.process.failures = 2;
    EXPECT_EQ(0U, turn_process(state)->next.failures);
}

TEST(Process, AnEtcdThatIsNoLongerWantedIsStopped) {
    EXPECT_EQ("P06 StopEtcd -> draining", moved(turn_process(no_longer_wanted(in(starting)))));
    EXPECT_EQ("P07 StopEtcd -> draining", moved(turn_process(no_longer_wanted(in(serving)))));
}

TEST(Process, AnEtcdThatWasStoppedIsNotStartedAgainAtOnce) {
    EXPECT_EQ("P08 -> stopped", moved(turn_process(exited(in(draining), ExitClass::stopped))));
}

TEST(Process, AnEtcdThatOutlivesItsGraceIsStoppedAgain) {
    State state = in(draining);
    state.process.retry_at = state.now + milliseconds(1);
    EXPECT_EQ("none", moved(turn_process(state)));
    state.process.retry_at = state.now;
    EXPECT_EQ("P09 StopEtcd -> draining", moved(turn_process(state)));
    awaited(state, StopEtcd{});
    EXPECT_EQ("none", moved(turn_process(state))) << "it is still being stopped";
}

TEST(Process, TheLastLineOfAnEtcdThatFailedIsReported) {
    EXPECT_EQ("no space left on device", turn_process(exited(in(serving)))->detail);
    EXPECT_EQ("", turn_process(exited(in(serving), ExitClass::stopped))->detail);
}

TEST(Process, AFounderFoundsWithAllFounders) {
    State state = in(stopped);
    own(state).member_id = MemberId{};
    const auto start = command_of<StartEtcd>(turn_process(state));
    EXPECT_TRUE(start.founding);
    EXPECT_EQ("quorate-0", start.name);
    EXPECT_EQ("0c6e-2", start.token);
    EXPECT_EQ(
        "quorate-0=https://quorate-0:2380,quorate-1=https://quorate-1:2380,"
        "quorate-2=https://quorate-2:2380",
        start.initial_cluster);
}

TEST(Process, AFounderThatHasServedFoundsNothing) {
    const State state = in(stopped);
    const auto start = command_of<StartEtcd>(turn_process(state));
    EXPECT_FALSE(start.founding);
    EXPECT_EQ(start.initial_cluster, initial_cluster(state.facts, state.facts.record->founders));
}

TEST(Process, AnAdmittedReplicaJoinsAsItsAdmissionSays) {
    State state = in(stopped);
    own(state).member_id = MemberId{};
    own(state).initial_cluster = "as=admitted";
    const auto start = command_of<StartEtcd>(turn_process(state));
    EXPECT_FALSE(start.founding);
    EXPECT_EQ("as=admitted", start.initial_cluster);
}

}  // namespace quorate::test::process
