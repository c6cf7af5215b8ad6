// When a replica counts as ready (S14, S15), and when it only waits for replicas with higher
// ordinals.
#include "core/rules/readiness.hpp"

#include <gtest/gtest.h>

#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

bool ready(const State& state) {
    return is_ready(state, test::serving_status(state.facts.settings.self.value));
}
bool waits(const State& state) { return awaits_peers(state, MemberStatus{}); }

TEST(Readiness, IsALinearizableReadThroughAnEtcdThatRuns) {
    State state = test::state();
    EXPECT_TRUE(ready(state));
    EXPECT_FALSE(is_ready(state, test::learner_status(0)));
    EXPECT_FALSE(is_ready(state, MemberStatus{}));
    state.facts.etcd_running = false;
    EXPECT_FALSE(ready(state)) << "what was answered before it ended";
}

TEST(Readiness, EndsWhereTheOwnContentIsSuspect) {
    State state = test::state();
    state.facts.diverged[test::member_id(0)] = "";
    EXPECT_FALSE(ready(state)) << "a majority holds other content";
    state = test::state();
    state.facts.judged.verdict = HashVerdict::undecided;
    EXPECT_FALSE(ready(state)) << "no majority shows which member is right";
    state = test::state();
    state.facts.probes[Ordinal{2}].status.accused = {test::member_id(0)};
    EXPECT_FALSE(ready(state)) << "etcd accuses it";
}

TEST(Readiness, SuffersNotFromAnothersContent) {
    State state = test::state();
    state.facts.judged.verdict = HashVerdict::minority;
    state.facts.diverged[test::member_id(1)] = "";
    state.facts.probes[Ordinal{2}].status.accused = {test::member_id(1), MemberId{}};
    EXPECT_TRUE(ready(state));
}

TEST(Unread, IsAVolumeWhoseExaminationFailedUntilOneEnds) {
    State state = test::state();
    state.replica.phase = ReplicaPhase::examining;
    state.facts.disk.reset();
    EXPECT_FALSE(is_unread(state)) << "none was made yet";
    state.facts.disk_unread = {"no such device", 1};
    EXPECT_TRUE(is_unread(state));
    EXPECT_EQ("the volume cannot be examined: no such device", why_unread(state));
    state.facts.disk = test::disk();
    EXPECT_FALSE(is_unread(state));
    state.facts.disk.reset();
    state.replica.phase = ReplicaPhase::serving;
    EXPECT_FALSE(is_unread(state)) << "a look beside a running etcd was missed, and costs nothing";
}

TEST(AwaitsPeers, AReadyReplicaDoesNot) {
    const State state = test::state();
    EXPECT_FALSE(awaits_peers(state, test::serving_status(0)));
}

TEST(AwaitsPeers, UntilThoseUpToItAreAQuorum) {
    State state = test::state(0);
    EXPECT_FALSE(waits(state)) << "others serve: every replica below them was made";
    state.facts.probes.clear();
    EXPECT_TRUE(waits(state));
    state.facts.etcd_running = false;
    EXPECT_FALSE(waits(state)) << "it has not done its part";
    state = test::state(1);
    state.facts.probes.clear();
    EXPECT_FALSE(waits(state));
}

// Its record is from before other replicas were admitted, and only its own pod exists so far.
TEST(AwaitsPeers, AFounderThatRunsAndCannotServe) {
    State state = test::state(0);
    state.facts.record->stage = RecordStage::forming;
    state.facts.record->founders = {Ordinal{0}};
    state.facts.none_serves_since = state.now;
    EXPECT_FALSE(waits(state)) << "it has just begun";
    state.facts.none_serves_since = state.now - state.facts.settings.policy.quorum_lost_after;
    EXPECT_TRUE(waits(state));
    state.facts.etcd_running = false;
    EXPECT_FALSE(waits(state)) << "it has not done its part";
    state.replica.phase = ReplicaPhase::parked;
    EXPECT_TRUE(waits(state)) << "its volume is damaged, and the others have the data";
}

TEST(AwaitsPeers, WhileTheQuorumIsLostOrTheClusterParked) {
    State state = test::state(1);
    for (const ClusterPhase phase : {ClusterPhase::quorum_lost, ClusterPhase::parked}) {
        state.cluster.phase = phase;
        EXPECT_TRUE(waits(state));
    }
    state.facts.record->stage = RecordStage::forming;
    state.facts.record->founders = {Ordinal{0}};
    EXPECT_TRUE(waits(state))
        << "founders may have lost their volumes before they formed a cluster";
}

TEST(AwaitsPeers, AsOneThatAsksWhileNoMemberServes) {
    State state = test::state(1);
    state.replica.phase = ReplicaPhase::awaiting_admission;
    EXPECT_FALSE(waits(state));
    state.facts.probes.clear();
    EXPECT_TRUE(waits(state));
}

// Members differ without a majority, and the replica that decides is created after this one (swarm
// 28000016449).
TEST(AwaitsPeers, AsOneThatAsksWhileTheContentOfMembersIsInDoubt) {
    State state = test::state(1);
    state.replica.phase = ReplicaPhase::awaiting_admission;
    PeerFact& peer = state.facts.peers[Ordinal{0}];
    peer.report.lineage = state.facts.record->lineage;
    peer.report.content = ContentFound{state.facts.record->epoch, state.now, {}, {}, {}};
    peer.content_at = peer.content_compared_at = state.now;
    EXPECT_FALSE(waits(state));
    peer.report.content->doubted = {test::member_id(0), test::member_id(2)};
    EXPECT_TRUE(waits(state));
}

// Only an agent whose volume holds data may put the record back.
TEST(AwaitsPeers, WhenTheRecordWentBackAndItsVolumeIsEmpty) {
    State state = test::stopped(0);
    state.facts.record_before = std::exchange(state.facts.record, std::nullopt);
    state.facts.record_there = RecordRevision{12};
    EXPECT_FALSE(waits(state)) << "others serve, so they exist";
    state.facts.probes.clear();
    EXPECT_TRUE(waits(state));
}

TEST(AwaitsPeers, ForTheSurvivorOfARebuildThatComesLater) {
    State state = test::state(1);
    state.facts.record->rebuild = Rebuild{Ordinal{2}, {}, {}, "token"};
    EXPECT_TRUE(waits(state));
    state.facts.record->rebuild->survivor = Ordinal{0};
    EXPECT_FALSE(waits(state));
}

TEST(AwaitsPeers, ForTheSeedOfARestoreThatComesLater) {
    for (const std::uint32_t seed : {0U, 2U}) {
        State state = test::state(1);
        Operation& restore = state.facts.record->operation.emplace();
        restore.epoch = state.facts.record->epoch;
        restore.stage = OperationStage::committed;
        restore.what = Restore{Ordinal{seed}};
        EXPECT_EQ(seed == 2, waits(state));
    }
}

TEST(AwaitsPeers, ForFoundersThatComeLater) {
    State state = test::state(0);
    state.facts.record->stage = RecordStage::forming;
    state.facts.record->founders = {Ordinal{0}};
    EXPECT_FALSE(waits(state)) << "it founds itself";
    state.facts.record->founders = {Ordinal{0}, Ordinal{1}};
    EXPECT_TRUE(waits(state)) << "named while replicas were made all at once";
    state.facts.record->founders = {Ordinal{1}, Ordinal{2}};
    EXPECT_TRUE(waits(state));
    state.facts.record->stage = RecordStage::gathering;
    EXPECT_FALSE(waits(state));
}

// A missing replica may hold the copy that decides which content is right.
TEST(AwaitsPeers, AMemberWithUndecidedContentWaitsForAnother) {
    State state = test::state(1);
    state.facts.judged.verdict = HashVerdict::undecided;
    EXPECT_TRUE(awaits_peers(state, test::serving_status(1)));
}

}  // namespace
}  // namespace quorate
