// The generations of a cluster of servers, and the CA step that keeping one takes.
#include "adapters/server/setup/generations.hpp"

#include <gtest/gtest.h>

#include "adapters/base/files.hpp"
#include "adapters/pki/ca_rotation.hpp"
#include "adapters/server/setup/shared_config.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::cli {
namespace {

struct Generations : testing::Test {
    void SetUp() override {
        config.setup.etcd = "/old/etcd";
        config.ca = pki::make_ca().value();
    }
    void commit_and_keep(OperationId rollout, const machine::SetupChange& change) {
        config.generations[rollout] = {change};
        record.operation =
            Operation{rollout, Epoch{1}, OperationStage::committed, "a rollout", "", Rollout{}};
        const auto kept = keep_generation(config, record, rollout);
        ASSERT_TRUE(kept) << kept.error().what;
    }
    pki::Ca ca() const { return config.ca; }
    // Returns the id of the rollout.
    OperationId begin_ca_rotation() {
        const OperationId rollout = pki::id_for(pki::CaRollout::begin, ca(), ~std::uint64_t{0});
        restart_for(rollout);
        return rollout;
    }
    void restart_for(OperationId rollout) {
        config.ca = pki::ca_at(pki::RolloutPoint::before_restart, rollout, ca()).value();
    }

    machine::SharedConfig config;
    ClusterRecord record;
    const OperationId id{7};
};

TEST_F(Generations, KeepingTwiceIsKeepingOnce) {
    commit_and_keep(id, {.values = {{"quota", "4GiB"}}});
    const machine::Setup once = config.setup;
    ASSERT_TRUE(keep_generation(config, record, id));
    EXPECT_EQ(once.assigned, (machine::Assignments{{"quota", "4GiB"}}));
    EXPECT_EQ(config.setup, once);
}

TEST_F(Generations, ASlowAgentDoesNotUndoALaterChange) {
    commit_and_keep(id, {.etcd = "/new/etcd"});
    commit_and_keep(OperationId{9}, {.etcd = "/newer/etcd"});
    ASSERT_TRUE(keep_generation(config, record, id));
    EXPECT_EQ(config.setup.etcd, "/newer/etcd");
}

TEST_F(Generations, AnUnsetKeyIsNoLongerKeptForUp) {
    commit_and_keep(id, {.values = {{"quota", "4GiB"}}});
    commit_and_keep(OperationId{9}, {.values = {{"quota", ""}}, .unset = {"quota"}});
    EXPECT_EQ(config.setup.choices, agent::Choices());
    EXPECT_TRUE(config.setup.assigned.empty());
}

TEST_F(Generations, TheEtcdOfOneReplicaLeavesTheOthersAlone) {
    commit_and_keep(id, {.etcd = "/new/etcd", .only = Ordinal{1}});
    EXPECT_EQ(etcd_of(config.setup, Ordinal{0}), "/old/etcd");
    EXPECT_EQ(etcd_of(config.setup, Ordinal{1}), "/new/etcd");
}

TEST_F(Generations, OneThatAwaitsItsRequestIsNotDiscardedWithAnother) {
    config.generations = {{id, {}}, {OperationId{9}, {}}};
    discard_generation(config, record, id, Instant{} + minutes(1));
    EXPECT_FALSE(config.generations.contains(id));
    EXPECT_TRUE(config.generations.contains(OperationId{9}));
}

TEST_F(Generations, OneWhoseCommandWasKilledIsDiscardedAfterAnHourUnlessTheRecordHasIt) {
    commit_and_keep(OperationId{8}, {});
    config.generations[OperationId{9}] = {};
    discard_generation(config, record, id, Instant{} + minutes(61));
    EXPECT_TRUE(config.generations.contains(OperationId{8}));
    EXPECT_FALSE(config.generations.contains(OperationId{9}));
}

TEST_F(Generations, AnAgentThatCrashesWithOneGivesItUpAfterThreeStarts) {
    const test::TempDir dir;
    const machine::Layout layout{dir.path()};
    config.generations[id] = {};
    ASSERT_TRUE(copy_texts(texts_of(config), layout, ""));
    for (int start = 0; start < 3; ++start)
        EXPECT_TRUE(count_start(layout, id, Ordinal{0}));
    EXPECT_FALSE(count_start(layout, id, Ordinal{0}));
    EXPECT_TRUE(count_start(layout, id, Ordinal{1}));
}

TEST_F(Generations, TheNextCaSignsAfterItsOwnRollout) {
    commit_and_keep(begin_ca_rotation(), {});
    EXPECT_EQ(pki::stage_of(ca()), pki::Stage::next_signs);
}

TEST_F(Generations, TheNextCaDoesNotSignAfterAnotherRollout) {
    begin_ca_rotation();
    commit_and_keep(id, {});
    EXPECT_EQ(pki::stage_of(ca()), pki::Stage::next_is_trusted);
}

TEST_F(Generations, OnlyTheFirstRestartOfARotationAddsACa) {
    const OperationId rollout = begin_ca_rotation();
    const pki::Ca first = ca();
    restart_for(rollout);
    EXPECT_EQ(ca(), first);
}

TEST_F(Generations, TheRolloutsOfOneRotationNeverActOnTheNext) {
    const OperationId begin = begin_ca_rotation();
    commit_and_keep(begin, {});
    const OperationId finish = pki::id_for(pki::CaRollout::finish, ca(), 0);
    restart_for(finish);
    restart_for(begin);
    EXPECT_EQ(pki::stage_of(ca()), pki::Stage::settled);
    commit_and_keep(begin_ca_rotation(), {});
    restart_for(finish);
    EXPECT_EQ(pki::stage_of(ca()), pki::Stage::next_signs);
}

}  // namespace
}  // namespace quorate::cli
