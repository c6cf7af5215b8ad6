// The rules of the simulated host: each agent sees an older state through its API server, a claim
// outlives its pods, and a name leads to the old address of a replica until the resolver has the
// new one.
#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include "sim/run/run.hpp"
#include "sim/world/world.hpp"
#include "tests/property/quick_world.hpp"

namespace quorate::sim {
namespace {

std::uint64_t felt(const World& world, Fault fault) {
    return world.faults.counts()[static_cast<std::size_t>(fault)].felt;
}

std::uint32_t desired_by(const World& world, std::uint8_t o) {
    return world.agents[o]->state().facts.desired->replicas;
}

// Connects all agents to API server 0.
World& settled(World& world) {
    world.run_for(seconds(20));
    EXPECT_TRUE(world.steady()) << world.why_not_steady();
    for (std::uint8_t o = 0; o < World::size; ++o)
        world.agents[o]->fail_over(0);
    return world;
}

TEST(Api, AnAgentSeesWhatItsServerShows) {
    World world(quick());
    settled(world);
    world.suffer("stale cache 1 20");
    world.agents[0]->fail_over(1);
    world.scale(4);
    world.run_for(seconds(2));
    EXPECT_EQ(3U, desired_by(world, 0));
    EXPECT_EQ(4U, desired_by(world, 1));
    EXPECT_FALSE(world.api.shows_now(0));
    world.run_for(seconds(20));
    EXPECT_EQ(4U, desired_by(world, 0));
}

TEST(Api, TheRecordAndTheDesiredReplicasMayArriveInEitherOrder) {
    bool record_first = false, desired_first = false;
    World world(quick());
    settled(world);
    for (int round = 0; round < 20 && !(record_first && desired_first); ++round) {
        const PodManagement policy =
            round % 2 == 0 ? PodManagement::ordered : PodManagement::parallel;
        const Facts& facts = world.agents[0]->state().facts;
        ASSERT_TRUE(world.agents[0]->drop_watch());
        world.store.desired.policy = policy;
        const RecordRevision revision{++world.store.record->revision.value};
        world.store_changed();
        for (int i = 0; i < 400; ++i) {
            world.run_for(milliseconds(10));
            const bool has_record = facts.record->revision >= revision;
            record_first |= has_record && facts.desired->policy != policy;
            desired_first |= !has_record && facts.desired->policy == policy;
        }
        EXPECT_EQ(facts.desired->policy, policy);
    }
    EXPECT_TRUE(record_first);
    EXPECT_TRUE(desired_first);
}

TEST(Api, AnotherServerMayShowWhatWasBefore) {
    World world(quick());
    settled(world);
    world.suffer("stale cache 1 20");
    world.scale(4);
    world.run_for(seconds(2));
    ASSERT_EQ(4U, desired_by(world, 0));
    world.agents[0]->fail_over(1);
    world.run_for(milliseconds(100));
    EXPECT_EQ(3U, desired_by(world, 0));
    EXPECT_GT(felt(world, Fault::fail_over), 0U);
    world.end_faults();
    world.run_for(seconds(1));
    EXPECT_EQ(4U, desired_by(world, 0)) << "no cache is behind any more";
}

TEST(Api, ACacheShowsNoMoreThanTheHostKeeps) {
    Store store;
    Api api;
    const std::uint64_t first = api.note(store, true);
    EXPECT_TRUE(api.show(0, first));
    EXPECT_FALSE(api.show(0, first)) << "shown already";
    for (int i = 0; i < 100; ++i)
        api.note(store, true);
    EXPECT_EQ(nullptr, api.version(first));
    EXPECT_GT(api.shown_to(0).number, first);
    EXPECT_LT(api.shown_to(0).number, api.newest());
}

TEST(Api, WhatIsWrittenGoesToTheStoreWhateverTheCachesShow) {
    World world(quick());
    settled(world);
    for (const char* fault : {"stale cache 0 60", "stale cache 1 60", "stale cache 2 60"})
        world.suffer(fault);
    const RecordRevision before = world.store.record->revision;
    world.kill_etcd(1);  // its new start is written to the record
    world.run_for(seconds(20));
    EXPECT_LT(before, world.store.record->revision);
}

TEST(Api, AMemberGoesOnlyByWhatTheStoreItselfDesires) {
    World world(quick());
    settled(world);
    world.suffer("stale cache 1 120");
    world.scale(5);
    world.run_for(seconds(2));
    world.agents[4]->fail_over(0);
    for (int i = 0; i < 400 && !world.steady(); ++i)
        world.run_for(milliseconds(100));
    ASSERT_TRUE(world.steady()) << world.why_not_steady();
    for (std::uint8_t o = 0; o < 5; ++o)
        world.agents[o]->fail_over(1);
    world.run_for(milliseconds(10));
    ASSERT_EQ(3U, desired_by(world, 0));
    world.run_for(seconds(30));
    const auto leader = world.cluster.able_leader();
    ASSERT_TRUE(leader);
    EXPECT_EQ(5U, world.cluster.process(*leader).conf.size());
    world.end_faults();
    world.run_for(seconds(20));
    EXPECT_TRUE(world.steady()) << world.why_not_steady();
}

TEST(Api, NoAgentGetsTheDesiredReplicasWhileThereIsNoSet) {
    World world(quick());
    settled(world);
    world.suffer("orphan set");
    world.scale(5);
    world.run_for(seconds(5));
    EXPECT_EQ(3U, desired_by(world, 0));
    EXPECT_EQ(Pod::Phase::absent, world.pods[3].phase);
    world.end_faults();
    world.run_for(seconds(5));
    EXPECT_EQ(5U, desired_by(world, 0));
}

TEST(Claim, OneThatIsDeletedStaysWhileItsPodRuns) {
    World world(quick());
    settled(world);
    EXPECT_TRUE(world.suffer("delete claim 2"));
    EXPECT_FALSE(world.suffer("delete claim 2")) << "it ends already";
    world.run_for(seconds(20));
    EXPECT_TRUE(world.volumes[2].data);
    EXPECT_EQ(0U, felt(world, Fault::delete_claim));
    world.delete_pod(2);
    world.run_for(seconds(20));
    EXPECT_EQ(1U, felt(world, Fault::delete_claim));
    EXPECT_TRUE(world.claims[2].usable()) << "its pod was made with another";
}

TEST(Claim, WhatStillEndsWhenTheFaultsDoEndsWithThem) {
    World world(quick());
    settled(world);
    world.suffer("delete claim 2");
    world.suffer("stuck claim 1");
    world.end_faults();
    EXPECT_EQ(2U, felt(world, Fault::delete_claim));
    EXPECT_FALSE(world.volumes[1].data || world.volumes[2].data);
}

TEST(Claim, NoPodStartsOnOneThatEndsOrHasNoVolume) {
    for (const char* fault : {"stuck claim 1", "unbound claim 1", "multi-attach 1", "no image 1"}) {
        World world(quick());
        settled(world);
        world.suffer(fault);
        world.suffer("strip claim 1");  // so that a new pod wants a new claim
        world.run_for(seconds(10));
        EXPECT_EQ(Pod::Phase::absent, world.pods[1].phase) << fault;
        world.end_faults();
        world.run_for(seconds(10));
        EXPECT_EQ(Pod::Phase::running, world.pods[1].phase) << fault;
    }
}

// An etcd that its agent left running outlives the agent, but not the volume on which it runs.
TEST(Claim, NoEtcdRunsOnAVolumeThatIsGone) {
    using Story = std::vector<std::function<void(World&)>>;
    const auto suffer = [](const char* fault) {
        return [fault](World& world) { EXPECT_TRUE(world.suffer(fault)) << fault; };
    };
    const auto delete_pod = [](World& world) { world.delete_pod(2); };
    const auto scale_down = [](World& world) { world.scale(2); };
    const Story stories[] = {
        {suffer("delete claim 2"), delete_pod, suffer("leftover 2")},
        {suffer("delete claim 2"), suffer("leftover 2"), delete_pod},
        {suffer("leftover 2"), suffer("delete claim 2"), scale_down},
        {suffer("force delete 2"), suffer("leftover 2"), suffer("delete claim 2")},
        {suffer("leftover 2"), [](World& world) { world.wipe(2); }},
    };
    for (const Story& story : stories) {
        World world(quick());
        settled(world);
        for (const auto& happens : story) {
            happens(world);
            EXPECT_TRUE(world.volumes[2].data || !world.cluster.process(2).up())
                << "story " << &story - stories;
        }
        EXPECT_FALSE(world.volumes[2].data) << "story " << &story - stories;
    }
}

TEST(Pod, OneThatWasDeletedByForceKeepsTheNextOutWhileItLives) {
    World world(quick());
    settled(world);
    const std::uint64_t life = world.agents[1]->life();
    ASSERT_TRUE(world.suffer("force delete 1"));
    world.run_for(seconds(30));
    EXPECT_EQ(life, world.agents[1]->life()) << "the first one still runs";
    EXPECT_NE(Pod::Phase::running, world.pods[1].phase);
    EXPECT_GT(felt(world, Fault::force_delete), 2U) << "the lock was tried";
    world.end_faults();
    world.run_for(seconds(20));
    EXPECT_NE(life, world.agents[1]->life());
    EXPECT_EQ(Pod::Phase::running, world.pods[1].phase);
}

TEST(Pod, ABudgetOfOneEvictsOneAtATime) {
    World world(quick());
    settled(world);
    world.suffer("drain 1");
    world.suffer("drain 2");
    world.run_for(seconds(30));
    EXPECT_EQ(1, (world.pods[1].phase == Pod::Phase::absent) +
                     (world.pods[2].phase == Pod::Phase::absent));
}

TEST(Pod, ARolloutMakesEachAnewTheHighestFirst) {
    World world(quick());
    settled(world);
    const auto life = [&](std::uint8_t o) { return world.agents[o]->life(); };
    const std::uint64_t before[] = {life(0), life(1), life(2)};
    world.suffer("rollout");
    world.run_for(seconds(3));
    EXPECT_NE(before[2], life(2));
    EXPECT_EQ(before[0], life(0));
    world.run_for(minutes(2));
    for (std::uint8_t o = 0; o < 3; ++o)
        EXPECT_NE(before[o], life(o));
    EXPECT_EQ(3U, felt(world, Fault::rollout));
}

TEST(Names, ANewPodIsLookedForAtItsOldAddress) {
    World world(quick());
    settled(world);
    world.suffer("stale name 1 30");
    EXPECT_TRUE(world.network.whole());
    world.kill_agent(1);
    world.run_for(seconds(5));
    EXPECT_TRUE(world.network.whole()) << "a container that starts again keeps its pod's address";
    world.delete_pod(1);
    world.run_for(seconds(3));
    EXPECT_FALSE(world.network.whole());
    EXPECT_TRUE(world.network.delivers(1, 0))
        << "a new pod looks the name up and gets the right address";
    world.run_for(seconds(40));
    EXPECT_TRUE(world.network.whole()) << "no answer is kept for longer";
}

TEST(Names, ALookupThatIsUnderWayWhenTheFaultsEndSucceedsAtOnce) {
    for (const char* fault : {"stale name 1 60", "failing names 80", "slow names 20"}) {
        World world(quick());
        settled(world);
        world.suffer(fault);
        world.delete_pod(1);
        world.run_for(seconds(2));
        EXPECT_FALSE(world.network.whole()) << fault;
        world.end_faults();
        EXPECT_TRUE(world.network.whole()) << fault;
    }
}

}  // namespace
}  // namespace quorate::sim
