// What replica 0 makes of the store that its cluster had before, on the files of a pod's volume,
// with a real kine and etcd.
#include "tools/quorate/migrate_in_pod.hpp"

#include <gmock/gmock.h>
#include <unistd.h>

#include <fstream>
#include <thread>

#include "adapters/clock/clock.hpp"
#include "adapters/places/machine/store.hpp"
#include "adapters/revisions/content.hpp"
#include "tests/e2e/support/writer.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/kine.hpp"
#include "tools/cli/etcd_binary.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;
using test::Keys;
using testing::HasSubstr;

struct KeptNotices final : Notices {
    void report(Notice notice) override { all.push_back(std::move(notice)); }
    std::vector<Notice> all;
};

// Before replica 0 writes the record, another replica writes that its volume is empty.
class SharedRecord final : public RecordStore {
  public:
    explicit SharedRecord(std::shared_ptr<RecordStore> store) : store_(std::move(store)) {}

    Result<Swapped> swap(const WriteRecord& write) override {
        if (!std::exchange(others_wrote_, true)) {
            ClusterRecord gathering;
            gathering.revision = RecordRevision{write.expected.value + 1};
            gathering.lineage = Lineage{"gathering"};
            gathering.replicas[Ordinal{1}].claim = VolumeClaim::empty;
            EXPECT_FALSE(store_->swap({write.expected, gathering, Fence{}})->conflict);
        }
        return store_->swap(write);
    }
    Result<std::optional<Desired>> desired() override { return store_->desired(); }
    Result<std::optional<ClusterRecord>> record() override { return store_->record(); }
    Result<Fence> acquire(Span ttl) override { return store_->acquire(ttl); }
    Result<void> renew(Fence fence, Span ttl) override { return store_->renew(fence, ttl); }
    Result<void> release(Fence fence) override { return store_->release(fence); }
    Result<bool> holds(Fence fence, Span margin) override { return store_->holds(fence, margin); }
    std::optional<Ordinal> holder() override { return store_->holder(); }

  private:
    std::shared_ptr<RecordStore> store_;
    bool others_wrote_ = false;
};

// The volume and the cluster record of replica 0.
class Pod {
  public:
    Pod() { fs::create_directories(machine::Layout(dir / "shared").cluster()); }

    Result<void> start(const std::optional<DeployedEtcd>& deployed = {}) {
        return migrate_in_pod(place(), deployed, notices);
    }
    Keys keys_in_etcd() const {
        etcd::test::Member member(volume, "etcd");
        member.start({});
        EXPECT_TRUE(test::eventually([&] { return member.client().status(seconds(1)).serves; }))
            << member.log();
        return test::keys_of(
            {"env", "ETCDCTL_API=3", "etcdctl", "--endpoints", member.endpoint().client_url});
    }
    bool has_etcd_data() const { return fs::exists(volume / "etcd/member"); }
    std::optional<ClusterRecord> record() const { return *place().store->record(); }
    // Everything in it, by etcd's own hash.
    std::optional<std::uint32_t> hash() const {
        const fs::path db = volume / "etcd/member/snap/db";
        const auto content = revisions::read_content(db);
        const auto log = revisions::read_log_hash(db);
        return content && log ? log->hash(content->revision, Revision{}) : std::nullopt;
    }

    RestorePlace place() const {
        const auto etcd = find_etcd(test::variable("QUORATE_ETCD"));
        RestorePlace place;
        place.store =
            std::make_shared<machine::FileStore>(machine::Layout(dir / "shared"), Ordinal{0});
        place.volume = {volume};
        place.mark = volume / "restoring";
        place.log = volume / "log" / "restore.log";
        place.etcd = etcd->path;
        place.etcd_version = etcd->version;
        place.own = {"q-0", "http://127.0.0.1:2380", "http://127.0.0.1:2379"};
        place.quota = Bytes{2ULL << 30};
        return place;
    }

    const test::TempDir dir;
    const fs::path volume = dir / "data";
    KeptNotices notices;
};

struct FromKine : testing::Test {
    explicit FromKine(std::string place = "state.db") : name(std::move(place)) {}
    void SetUp() override {
        if (test::Kine::program().empty())
            GTEST_SKIP() << "no kine: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to "
                            "tools/kube-versions --dir";
        fs::create_directories(file.parent_path());
        test::Kine kine(pod.dir.path(), test::kine_in(file));
        kine.start();
        for (int i = 0; i < 30; ++i) {
            const std::string key = "/registry/pods/" + std::to_string(i % 7);
            kine.write(key, i % 5 == 4 ? "del " + key : "put " + key + " " + std::to_string(i));
        }
        before = kine.keys();
        kine.process().kill();  // its newest rows are only in state.db-wal
        ASSERT_GT(fs::file_size(file.string() + "-wal"), 0U);
    }

    Pod pod;
    const std::string name;
    const fs::path file = pod.volume / name;
    const fs::path renamed = file.string() + ".migrated";
    Keys before;
};

struct FromKineIn : FromKine, testing::WithParamInterface<const char*> {
    FromKineIn() : FromKine(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(MigrateInPod, FromKineIn,
                         testing::Values("state.db", "server/db/state.db"));

TEST_P(FromKineIn, EveryRevisionIsInEtcdBeforeTheFilesAreRenamed) {
    const auto done = pod.start();
    ASSERT_TRUE(done) << done.error().what;
    EXPECT_EQ(pod.keys_in_etcd(), before);
    ASSERT_EQ(pod.notices.all.size(), 1U);
    EXPECT_EQ(pod.notices.all[0].reason, "Migrated");
    EXPECT_THAT(pod.notices.all[0].text, HasSubstr("the migration to etcd is complete: "));
    for (const char* part : {"", "-wal", "-shm"})
        EXPECT_FALSE(fs::exists(file.string() + part)) << part;

    // The way back: nothing is missing in what was renamed.
    test::Kine kine(pod.dir.path(), test::kine_in(renamed));
    kine.start();
    EXPECT_EQ(kine.keys(), before);
}

// Each life is killed at another moment, and the next one goes on.
TEST_F(FromKine, AKillAtAnyMomentLosesNothing) {
    const fs::path pristine = pod.dir / "pristine";
    fs::copy(pod.volume, pristine, fs::copy_options::recursive);
    const Instant began = clock::since_boot();
    ASSERT_TRUE(pod.start());
    const std::int64_t took = (clock::since_boot() - began).us;
    const auto whole = pod.hash();
    ASSERT_TRUE(whole);
    constexpr int lives = 25;
    for (int life = 1; life <= lives; ++life) {
        Pod other;
        fs::copy(pristine, other.volume, fs::copy_options::recursive);
        test::Process process(::fork());
        if (process.pid() == 0) ::_exit(other.start() ? 0 : 1);
        std::this_thread::sleep_for(std::chrono::microseconds(took * life / lives));
        process.kill();
        const auto done = other.start();
        ASSERT_TRUE(done) << life << ": " << done.error().where << ": " << done.error().what;
        EXPECT_EQ(other.hash(), whole) << life;
        EXPECT_TRUE(fs::exists(other.volume / (name + ".migrated"))) << life;
        EXPECT_FALSE(fs::exists(other.volume / name)) << life;
        EXPECT_FALSE(fs::exists(other.volume / "migration")) << life;
    }
}

TEST_F(FromKine, OtherReplicasWaitForTheClusterMeanwhile) {
    RestorePlace place = pod.place();
    place.store = std::make_shared<SharedRecord>(place.store);
    const auto done = migrate_in_pod(place, {}, pod.notices);
    ASSERT_TRUE(done) << done.error().what;
    const auto record = pod.record();
    EXPECT_EQ(record->founders, std::vector<Ordinal>{Ordinal{0}});
    const auto identity = disk::examine({pod.volume})->identity;
    EXPECT_EQ(identity->lineage, record->lineage);
    EXPECT_EQ(identity->nonce, record->replicas.find(Ordinal{0})->nonce);
}

TEST_F(FromKine, ADamagedFileIsNamedWithTheNextStepAndNothingBegins) {
    std::ofstream(file) << "no database at all";
    fs::remove(file.string() + "-wal");
    const auto done = pod.start();
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().where, file);
    EXPECT_THAT(done.error().what, HasSubstr("rename it to state.db.abandoned"));
    EXPECT_FALSE(pod.has_etcd_data());
    EXPECT_FALSE(pod.record());
    EXPECT_TRUE(fs::exists(file));
}

TEST_F(FromKine, OfTwoOldStoresAPersonChooses) {
    fs::create_directories(pod.volume / "server/db");
    fs::copy(file, pod.volume / "server/db/state.db");
    const auto done = pod.start();
    ASSERT_FALSE(done);
    EXPECT_THAT(done.error().what, HasSubstr("only one of them can be migrated"));
    fs::remove(pod.volume / "server/db/state.db");
    EXPECT_FALSE(pod.start(DeployedEtcd{}));
    EXPECT_FALSE(pod.has_etcd_data());
}

TEST_F(FromKine, AClusterThatHasDataInEtcdKeepsIt) {
    ASSERT_TRUE(pod.start());
    const auto whole = pod.hash();
    const auto record = pod.record();
    fs::copy(renamed, file);
    ASSERT_TRUE(pod.start());
    EXPECT_TRUE(fs::exists(file));
    EXPECT_EQ(pod.hash(), whole);
    EXPECT_EQ(pod.record(), record);
    EXPECT_EQ(pod.notices.all.size(), 1U);

    // Nor does a lost volume go back to what the cluster had long ago.
    fs::remove_all(pod.volume / "etcd");
    ASSERT_TRUE(pod.start());
    EXPECT_FALSE(pod.has_etcd_data());
}

struct FromDeployedEtcd : testing::Test {
    DeployedEtcd deployed() {
        DeployedEtcd all{{}, old.tls()};
        for (std::size_t i = 0; i < old.size(); ++i)
            all.members.push_back(old.at(i).endpoint().client_url);
        return all;
    }
    e2e::Writer::Clients clients() {
        e2e::Writer::Clients all;
        for (const std::string& url : deployed().members)
            all.push_back(*etcd::Client::create({url, ""}, old.tls()));
        return all;
    }

    etcd::test::Cluster old{{.size = 3, .wire = etcd::test::Wire::tls, .arguments = {}}};
    Pod pod;
};

TEST_F(FromDeployedEtcd, HasEveryWriteThatWasAcknowledged) {
    e2e::Writer writer(clients());
    ASSERT_TRUE(writer.goes_on());
    old.at(0).kill();
    const auto done = pod.start(deployed());
    ASSERT_TRUE(done) << done.error().what;
    writer.stop();
    EXPECT_EQ(writer.missing(), "");
    // It can still be read, and has nothing that the new one lacks.
    etcd::Client& left = old.at(1).client();
    const Revision newest = left.status(etcd::test::patience).revision;
    EXPECT_GE(newest, writer.newest());
    EXPECT_EQ(pod.hash(), etcd::test::must(left.hash(newest, etcd::test::patience)).hash);
    ASSERT_EQ(pod.notices.all.size(), 1U);
    EXPECT_THAT(pod.notices.all[0].text, HasSubstr("refuses writes from now on"));

    // The flag stays on until the next upgrade.
    const auto record = pod.record();
    ASSERT_TRUE(pod.start(deployed()));
    EXPECT_TRUE(check_migrated({pod.volume}, deployed()));
    EXPECT_EQ(pod.record(), record);

    // Clients went back to it: now each of the two may have what the other lacks.
    for (const etcd::Alarm& alarm : etcd::test::must(left.alarms(etcd::test::patience)))
        etcd::test::must(left.disarm(alarm.member, alarm.kind, etcd::test::patience));
    for (const auto& again : {pod.start(deployed()), check_migrated({pod.volume}, deployed())}) {
        ASSERT_FALSE(again);
        EXPECT_THAT(again.error().what, HasSubstr("accepting writes again"));
    }
}

TEST_F(FromDeployedEtcd, SuccessIsAConditionOfThisPodAndOfLaterOnes) {
    struct Published final : Conditions {
        void are(std::vector<Condition> now) override { all = std::move(now); }
        std::vector<Condition> all;
    };
    const auto published = std::make_shared<Published>();
    const Condition member{"Member", Condition::Status::yes, "Voter", ""};
    with_migrated(published, {pod.volume})->are({member});
    EXPECT_EQ(published->all, std::vector{member});
    for (const char* start : {"migrates", "restarts"}) {
        const auto conditions = with_migrated(published, {pod.volume});
        ASSERT_TRUE(pod.start(deployed()));
        conditions->are({member});
        const Condition migrated{"Migrated", Condition::Status::yes, "Complete",
                                 pod.notices.all.at(0).text};
        EXPECT_EQ(published->all, (std::vector{member, migrated})) << start;
    }
}

TEST_F(FromDeployedEtcd, TakesWritesAgainWhenTheMigrationFails) {
    e2e::Writer writer(clients());
    ASSERT_TRUE(writer.goes_on());
    RestorePlace place = pod.place();
    place.mark = pod.dir / "missing" / "restoring";
    EXPECT_FALSE(migrate_in_pod(place, deployed(), pod.notices));
    EXPECT_TRUE(writer.goes_on());
    EXPECT_FALSE(pod.has_etcd_data());
}

TEST(FromDeployedEtcdWithV2Keys, NothingMovesUntilTheyAreGivenUp) {
    const test::TempDir dir;
    const std::string url = "http://127.0.0.1:" + std::to_string(test::free_port());
    // That in PATH, since newer releases have no v2 API.
    const test::Process old(
        {"etcd", "--enable-v2", "--data-dir", dir / "data", "--listen-client-urls", url,
         "--advertise-client-urls", url, "--listen-peer-urls",
         "http://127.0.0.1:" + std::to_string(test::free_port())},
        dir / "log");
    ASSERT_TRUE(test::eventually([&] {
        return test::run({"env", "ETCDCTL_API=2", "etcdctl", "--endpoints", url, "set", "/a", "b"})
                   .status == 0;
    }));
    Pod pod;
    const auto refusal = pod.start(DeployedEtcd{{url}, {}});
    ASSERT_FALSE(refusal);
    EXPECT_THAT(refusal.error().what, HasSubstr("set quorate.deployedEtcd.giveUp to v2-keys"));
    EXPECT_FALSE(pod.has_etcd_data());
    EXPECT_TRUE(pod.start(DeployedEtcd{{url}, {}, {LossKind::v2_keys}}));
}

}  // namespace
}  // namespace quorate::cli
