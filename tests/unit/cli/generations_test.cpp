// The generations of a cluster on one machine, and the CA step that keeping one takes.
#include "adapters/places/machine/generations.hpp"

#include <gtest/gtest.h>

#include "adapters/base/files.hpp"
#include "adapters/pki/ca_rotation.hpp"
#include "adapters/pki/pki.hpp"
#include "core/wire/record.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::cli {
namespace {

struct Generations : testing::Test {
    void SetUp() override {
        ASSERT_TRUE(make_directory(layout.cluster()));
        machine::Setup setup;
        setup.etcd = "/old/etcd";
        ASSERT_TRUE(machine::write_setup(layout.setup(), setup));
    }
    void record(OperationId rollout, OperationStage stage) const {
        ClusterRecord written;
        written.lineage = Lineage{"0f8fad5b-d9cb-469f-a165-70867728950e"};
        written.epoch = Epoch{1};
        written.operation = Operation{rollout, Epoch{1}, stage, "a rollout", "", Rollout{}};
        ASSERT_TRUE(replace_file(layout.record(), wire::to_json(written)));
    }
    void commit_and_keep(OperationId rollout, const machine::SetupChange& change) const {
        ASSERT_TRUE(write_generation(layout, rollout, change));
        record(rollout, OperationStage::committed);
        const auto kept = keep_generation(layout, rollout);
        ASSERT_TRUE(kept) << kept.error().what;
    }
    pki::Ca ca() const { return pki::read_ca(layout.pki()).value().value(); }
    // Returns the id of the rollout.
    OperationId begin_ca_rotation() const {
        EXPECT_TRUE(pki::ensure_pki(layout.pki(), {"localhost"}));
        const OperationId rollout = pki::id_for(pki::CaRollout::begin, ca(), ~std::uint64_t{0});
        restart_for(rollout);
        return rollout;
    }
    void restart_for(OperationId rollout) const {
        EXPECT_TRUE(pki::advance_ca(pki::RolloutPoint::before_restart, rollout, layout.pki()));
    }

    const test::TempDir dir;
    const machine::Layout layout{dir.path()};
    const OperationId id{7};
};

TEST_F(Generations, KeepingTwiceIsKeepingOnce) {
    commit_and_keep(id, {.values = {{"quota", "4GiB"}}});
    const machine::Setup once = kept_setup(layout).value();
    ASSERT_TRUE(keep_generation(layout, id));
    EXPECT_EQ(once.assigned, (machine::Assignments{{"quota", "4GiB"}}));
    EXPECT_EQ(kept_setup(layout).value(), once);
}

TEST_F(Generations, ASlowAgentDoesNotUndoALaterChange) {
    commit_and_keep(id, {.etcd = "/new/etcd"});
    commit_and_keep(OperationId{9}, {.etcd = "/newer/etcd"});
    ASSERT_TRUE(keep_generation(layout, id));
    EXPECT_EQ(kept_setup(layout)->etcd, "/newer/etcd");
}

TEST_F(Generations, AnUnsetKeyIsNoLongerKeptForUp) {
    commit_and_keep(id, {.values = {{"quota", "4GiB"}}});
    commit_and_keep(OperationId{9}, {.values = {{"quota", ""}}, .unset = {"quota"}});
    EXPECT_EQ(kept_setup(layout)->choices, agent::Choices());
    EXPECT_TRUE(kept_setup(layout)->assigned.empty());
}

TEST_F(Generations, TheEtcdOfOneReplicaLeavesTheOthersAlone) {
    commit_and_keep(id, {.etcd = "/new/etcd", .only = Ordinal{1}});
    EXPECT_EQ(etcd_of(*kept_setup(layout), Ordinal{0}), "/old/etcd");
    EXPECT_EQ(etcd_of(*kept_setup(layout), Ordinal{1}), "/new/etcd");
}

TEST_F(Generations, OneThatAwaitsItsRequestIsNotDiscardedWithAnother) {
    ASSERT_TRUE(write_generation(layout, id, {}));
    ASSERT_TRUE(write_generation(layout, OperationId{9}, {}));
    discard_generation(layout, id);
    EXPECT_FALSE(read_generation(layout, id));
    EXPECT_TRUE(read_generation(layout, OperationId{9}));
}

TEST_F(Generations, AnAgentThatCrashesWithOneGivesItUpAfterThreeStarts) {
    ASSERT_TRUE(write_generation(layout, id, {}));
    for (int start = 0; start < 3; ++start)
        EXPECT_TRUE(count_start(layout, id, Ordinal{0}));
    EXPECT_FALSE(count_start(layout, id, Ordinal{0}));
    EXPECT_TRUE(count_start(layout, id, Ordinal{1}));
}

TEST_F(Generations, TheNextCaSignsTheClientsCertificateAfterItsOwnRollout) {
    const OperationId rollout = begin_ca_rotation();
    const std::string next = pki::fingerprints_in(ca().certificates).back();
    commit_and_keep(rollout, {});
    EXPECT_EQ(pki::stage_of(ca()), pki::Stage::next_signs);
    const auto listed = pki::list(layout.pki()).value();
    for (const pki::Listed& one : listed)
        if (one.file != "ca.crt") {
            EXPECT_EQ(one.signed_by == next, one.file == "client.crt") << one.file;
        }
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
