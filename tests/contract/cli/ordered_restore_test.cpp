// What replica 0 does with an order to restore, with a real snapshot and real etcd tools.
#include "tools/quorate/ordered_restore.hpp"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/places/machine/store.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tools/cli/etcd_binary.hpp"

namespace quorate::cli {
namespace {

struct OrderInPod : testing::Test {
    using Answer = Result<std::optional<RestoreOrder>>;

    void SetUp() override {
        const machine::Layout shared(dir / "shared");
        std::filesystem::create_directories(shared.cluster());
        const auto etcd = find_etcd(test::variable("QUORATE_ETCD"));
        place.store = std::make_shared<machine::FileStore>(shared, Ordinal{0});
        place.volume = {dir / "data"};
        place.mark = dir / "data/restoring";
        place.log = dir / "data/log/restore.log";
        place.etcd = etcd->path;
        place.etcd_version = etcd->version;
        place.own = {"q-0", "http://127.0.0.1:2380", "http://127.0.0.1:2379"};
        place.quota = Bytes{2ULL << 30};
        write_record();
        order.stopped_at = record().revision;

        etcd::test::Member member(dir.path(), "source");
        member.start({});
        ASSERT_TRUE(test::eventually([&] { return member.client().status(seconds(1)).serves; }));
        ASSERT_TRUE(std::holds_alternative<Bytes>(member.client().snapshot(snapshot, minutes(1))));
        std::filesystem::create_directories(place.volume.root);
        ASSERT_TRUE(receive_snapshot(snapshot, place.volume, order.token, Revision{1}));
    }

    ClusterRecord record() const { return place.store->record()->value_or(ClusterRecord{}); }
    // As any agent does before it starts etcd.
    void write_record() const {
        ClusterRecord next = record();
        const RecordRevision before = next.revision;
        next.revision = RecordRevision{before.value + 1};
        next.lineage = Lineage{"ours"};
        next.epoch = Epoch{1};
        next.stage = RecordStage::formed;
        ASSERT_FALSE(place.store->swap({before, next, Fence{}})->conflict);
    }
    // `answer` gets the number of the question, from 1.
    void start_pod(const std::function<Answer(int)>& answer) {
        int asked = 0;
        const auto done = carry_out_restore([&] { return answer(++asked); }, Ordinal{0}, place);
        EXPECT_TRUE(done) << done.error().what;
    }
    void start_pod() {
        start_pod([&](int) { return Answer(order); });
    }
    void expect_not_restored() const {
        EXPECT_EQ(record().epoch, Epoch{1});
        EXPECT_FALSE(present(dir / "data/etcd/member"));
    }

    const test::TempDir dir;
    const std::filesystem::path snapshot = dir / "snapshot.db";
    RestorePlace place;
    RestoreOrder order{"5f0c21ab77de", "snapshot.db", Epoch{1}, clock::wall() + hours(1)};
};

TEST_F(OrderInPod, IsCarriedOutOnce) {
    start_pod();
    EXPECT_EQ(record().epoch, Epoch{2});
    ASSERT_TRUE(receive_snapshot(snapshot, place.volume, order.token, Revision{1}));
    start_pod();
    EXPECT_EQ(record().epoch, Epoch{2});
}

TEST_F(OrderInPod, SwitchesAuthenticationOffOnlyWithConsent) {
    std::filesystem::create_directories(dir / "data/etcd/member/snap");
    revisions::SnapshotWriter today(dir / "data/etcd/member/snap/db");
    today.keep({"auth", "authEnabled", "\1"});
    ASSERT_TRUE(today.finish_database());
    EXPECT_FALSE(receive_snapshot(snapshot, place.volume, order.token, Revision{1}));
    ASSERT_TRUE(receive_snapshot(snapshot, place.volume, order.token, Revision{1}, {},
                                 {LossKind::authentication}));
    start_pod();
    EXPECT_EQ(record().epoch, Epoch{2});
}

TEST_F(OrderInPod, IsAwaitedWhileTheApiServerIsSilent) {
    start_pod(
        [&](int asked) { return asked == 1 ? unavailable("timeout", "GET") : Answer(order); });
    EXPECT_EQ(record().epoch, Epoch{2});
}

TEST_F(OrderInPod, IsVoidOnceAnotherReplicaHasStarted) {
    write_record();
    start_pod();
    expect_not_restored();
}

TEST_F(OrderInPod, ThatComesBackAfterThePodStartedWithoutItIsVoid) {
    start_pod([](int) { return Answer(std::nullopt); });
    start_pod();
    expect_not_restored();
}

TEST_F(OrderInPod, CanBeWithdrawnWhileTheDataIsPrepared) {
    start_pod([&](int asked) { return asked == 1 ? Answer(order) : Answer(std::nullopt); });
    expect_not_restored();
}

TEST_F(OrderInPod, ThatCannotBeCarriedOutLeavesTheDataInUse) {
    place.quota = Bytes{1};
    start_pod();
    expect_not_restored();
}

TEST_F(OrderInPod, ThatWasKilledBeforeItWroteTheRecordIsNotFinishedAfterOthersServed) {
    const ClusterRecord before = record();
    start_pod();
    ASSERT_FALSE(place.store->swap({record().revision, before, Fence{}})->conflict);
    ASSERT_TRUE(receive_snapshot(snapshot, place.volume, order.token, Revision{1}));
    ASSERT_TRUE(replace_file(place.mark, ""));
    write_record();
    start_pod();
    expect_not_restored();
    EXPECT_FALSE((*disk::read_identity(place.volume))->record) << "the agent would write it";
}

}  // namespace
}  // namespace quorate::cli
