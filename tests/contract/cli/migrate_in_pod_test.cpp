// What replica 0 makes of the store that its cluster had before, on the files of a pod's volume,
// with a real kine, etcd and agent (migrating_replica.cpp).
#include <gmock/gmock.h>

#include <array>
#include <csignal>
#include <fstream>
#include <thread>

#include "adapters/machine/desired.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/places/pod/external_database.hpp"
#include "adapters/status/split_note.hpp"
#include "core/rules/migration_mark.hpp"
#include "tests/e2e/support/ports.hpp"
#include "tests/e2e/support/writer.hpp"
#include "tests/support/databases.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/kine.hpp"
#include "tests/support/text_of.hpp"
#include "tools/quorate/migration/report.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;
using test::Keys;
using testing::HasSubstr;
using Words = std::vector<std::string>;

// The volumes and the record of a cluster, and a process for each of its pods.
class Pods {
  public:
    explicit Pods(std::uint32_t replicas = 1) {
        fs::create_directories(layout.cluster());
        fs::create_directories(volume);
        Desired desired;
        desired.replicas = replicas;
        EXPECT_TRUE(machine::write_desired(layout.desired(), desired));
    }
    ~Pods() {
        for (const pid_t pid : test::processes_about(dir.path()))
            ::kill(pid, SIGKILL);
        test::eventually([&] { return test::processes_about(dir.path()).empty(); });
    }

    void launch(const Words& deployed = {}, std::uint32_t replica = 0) {
        fs::remove(log(replica));
        Words words{"env",
                    "QUORATE_BINARY=" + restorer,
                    fs::read_symlink("/proc/self/exe").parent_path() / "migrating_replica",
                    dir.path(),
                    std::to_string(ports_.base()),
                    std::to_string(replica)};
        words.insert(words.end(), deployed.begin(), deployed.end());
        processes[replica].start(words, log(replica));
    }
    // Starts it, and waits for a line of its output. False: it has ended instead.
    bool start(const Words& deployed = {}, const std::string& line = "condition Migrated",
               std::uint32_t replica = 0) {
        launch(deployed, replica);
        const auto is_said = [&] { return said(replica).find(line) != std::string::npos; };
        EXPECT_TRUE(test::eventually([&] { return processes[replica].ended() || is_said(); }))
            << said(replica);
        return is_said();
    }
    void stop() { processes[0].stop(SIGTERM); }

    std::string said(std::uint32_t replica = 0) const { return test::text_of(log(replica)); }
    std::unique_ptr<etcd::Client> client(std::uint32_t replica = 0) const {
        auto made = *etcd::Client::create({url(replica), ""}, std::nullopt);
        EXPECT_TRUE(test::eventually([&] { return made->status(seconds(1)).serves; })) << said();
        return made;
    }
    Keys keys_in_etcd(std::uint32_t replica = 0) const {
        client(replica);
        return test::keys_of({"env", "ETCDCTL_API=3", "etcdctl", "--endpoints", url(replica)});
    }
    bool has_etcd_data() const { return fs::exists(volume / "etcd/member"); }
    std::optional<ClusterRecord> record() const { return *machine::read_record(layout.record()); }

    const test::TempDir dir;
    const machine::Layout layout{dir.path()};
    const fs::path volume = layout.replica(Ordinal{0});
    std::string restorer = test::quorate_binary();  // the program that prepares a restore
    std::array<test::Process, 2> processes;

  private:
    fs::path log(std::uint32_t replica) const { return dir / ("pod-" + std::to_string(replica)); }
    std::string url(std::uint32_t replica) const {
        return servers::url_of(servers::loopback_address({replica}), ports_.base(), false);
    }

    const e2e::Ports ports_;
};

constexpr const char* agent_starts = "starts its agent";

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

    Pods pod;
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
    ASSERT_TRUE(pod.start()) << pod.said();
    EXPECT_EQ(pod.keys_in_etcd(), before);
    EXPECT_THAT(pod.said(), HasSubstr("notice Migrated: the migration to etcd is complete: "));
    for (const char* part : {"", "-wal", "-shm"})
        EXPECT_FALSE(fs::exists(file.string() + part)) << part;
    EXPECT_TRUE(replay_migration(migration::MigrationFiles(pod.volume), true));

    // The way back: nothing is missing in what was renamed.
    test::Kine kine(pod.dir.path(), test::kine_in(renamed));
    kine.start();
    EXPECT_EQ(kine.keys(), before);
}

using LongFromKine = FromKine;

// Each life is killed at another moment, and the next one goes on.
TEST_F(LongFromKine, AKillAtAnyMomentLosesNothing) {
    const fs::path pristine = pod.dir / "pristine";
    fs::copy(pod.volume, pristine, fs::copy_options::recursive);
    const auto began = std::chrono::steady_clock::now();
    ASSERT_TRUE(pod.start()) << pod.said();
    const auto took = std::chrono::steady_clock::now() - began;
    constexpr int lives = 20;
    for (int life = 1; life <= lives; ++life) {
        Pods other;
        fs::copy(pristine, other.volume, fs::copy_options::recursive);
        other.launch();
        // The steps before the agent starts are short, so the early moments are closer together.
        std::this_thread::sleep_for(took * life * life / (lives * lives));
        other.processes[0].kill();
        ASSERT_TRUE(other.start()) << life << ": " << other.said();
        EXPECT_EQ(other.keys_in_etcd(), before) << life;
        EXPECT_TRUE(fs::exists(other.volume / (name + ".migrated"))) << life;
        EXPECT_FALSE(fs::exists(other.volume / name)) << life;
    }
}

TEST_F(FromKine, OtherReplicasWaitForTheClusterMeanwhile) {
    Pods two(2);
    fs::copy(pod.volume, two.volume, fs::copy_options::recursive);
    ASSERT_TRUE(two.start({}, agent_starts, 1));
    ASSERT_TRUE(two.start()) << two.said();
    EXPECT_EQ(two.keys_in_etcd(1), before);
}

TEST_F(FromKine, ADamagedFileIsNamedWithTheNextStepAndNothingBegins) {
    std::ofstream(file) << "no database at all";
    fs::remove(file.string() + "-wal");
    ASSERT_FALSE(pod.start());
    EXPECT_THAT(pod.said(), HasSubstr("quorate: " + file.string() + ": "));
    EXPECT_THAT(pod.said(), HasSubstr("rename it to state.db.abandoned"));
    EXPECT_FALSE(pod.has_etcd_data());
    EXPECT_FALSE(pod.record());

    fs::rename(file, file.string() + ".abandoned");
    ASSERT_TRUE(pod.start({}, agent_starts)) << pod.said();
    EXPECT_TRUE(pod.keys_in_etcd().empty());
}

TEST_F(FromKine, OfTwoOldStoresAPersonChooses) {
    fs::create_directories(pod.volume / "server/db");
    fs::copy(file, pod.volume / "server/db/state.db");
    ASSERT_FALSE(pod.start());
    EXPECT_THAT(pod.said(), HasSubstr("only one of them can be migrated"));
    fs::remove(pod.volume / "server/db/state.db");
    ASSERT_FALSE(pod.start({"http://127.0.0.1:1", ""}));
    EXPECT_THAT(pod.said(), HasSubstr("only one of them can be migrated"));
    EXPECT_FALSE(pod.has_etcd_data());
}

TEST_F(FromKine, AClusterThatHasDataInEtcdKeepsIt) {
    ASSERT_TRUE(pod.start()) << pod.said();
    pod.client();
    pod.stop();
    const Epoch epoch = pod.record()->epoch;
    fs::copy(renamed, file);
    ASSERT_TRUE(pod.start()) << "the condition is also that of later pods";
    EXPECT_EQ(pod.keys_in_etcd(), before);
    EXPECT_TRUE(fs::exists(file));
    EXPECT_EQ(pod.record()->epoch, epoch);
    EXPECT_THAT(pod.said(), testing::Not(HasSubstr("notice Migrated")));

    // Nor does a lost volume go back to what the cluster had long ago.
    pod.stop();
    fs::remove_all(pod.volume / "etcd");
    ASSERT_TRUE(pod.start({}, agent_starts));
    EXPECT_THAT(pod.said(), HasSubstr("was not migrated"));
}

TEST(ExternalDatabase, HasThePasswordThatKineWouldUse) {
    const std::pair<const char*, pod::DatabaseLogin> forms[] = {
        {"postgres://u:a+b%40@h:5432/d?sslmode=disable",
         {"postgres://u@h:5432/d?sslmode=disable", "a+b@"}},
        {"postgres://u@h:5432/d?password=a%26&sslmode=disable",
         {"postgres://u@h:5432/d?sslmode=disable", "a&"}},
        {"postgres://h:5432/d?user=a@b", {"postgres://h:5432/d?user=a@b", ""}},
        {"mysql://u:a%40@/?:@tcp(h:3306)/d?parseTime=true&tls=true",
         {"mysql://u@tcp(h:3306)/d?tls=true", "a%40@/?:"}}};
    for (const auto& [data_source, login] : forms)
        EXPECT_EQ(pod::login_in(data_source), login) << data_source;
}

struct FromExternalDatabase : testing::TestWithParam<test::DatabaseKind> {};
INSTANTIATE_TEST_SUITE_P(Each, FromExternalDatabase,
                         testing::Values(test::DatabaseKind::postgres, test::DatabaseKind::mariadb),
                         [](const auto& one) { return test::name_of(one.param); });

TEST_P(FromExternalDatabase, HasEveryKeyAndClosesTheDatabaseUntilAnAbort) {
    const auto database = test::make_database(GetParam());
    if (!database || test::Kine::program().empty()) GTEST_SKIP() << "no such database, or no kine";
    Pods pod;
    const test::TempDir dir;
    test::Kine kine(dir.path(), database->endpoint());
    kine.start();
    for (const std::string key : {"/shop/a", "/shop/b", "/shop/a"})
        ASSERT_TRUE(kine.write(key, "put " + key + " value"));
    const Keys before = kine.keys();
    std::ofstream(dir / "config.yaml")
        << "controlPlane: {backingStore: {database: {external: {dataSource: '"
        << database->endpoint() << "'}}}}";

    ASSERT_TRUE(pod.start({dir / "config.yaml"})) << pod.said();
    EXPECT_EQ(pod.keys_in_etcd(), before);
    EXPECT_THAT(pod.said(), testing::Not(HasSubstr("s3cret")));
    EXPECT_FALSE(kine.write("/shop/c", "put /shop/c late"));

    pod.stop();
    const test::Ran aborted =
        test::run({test::quorate_binary(), "migrate", "abort", database->address(),
                   "--password-file", database->password_file()});
    ASSERT_EQ(aborted.status, 0) << aborted.err;
    ASSERT_FALSE(pod.start({dir / "config.yaml"}, agent_starts));
    EXPECT_THAT(pod.said(), HasSubstr("accepting writes again"));
}

struct FromDeployedEtcd : testing::Test {
    Words deployed() {
        std::string urls;
        for (std::size_t i = 0; i < old.size(); ++i)
            urls += old.at(i).endpoint().client_url + " ";
        const etcd::Tls tls = *old.tls();
        return {urls, "", tls.ca, tls.cert, tls.key};
    }
    e2e::Writer::Clients clients() {
        e2e::Writer::Clients all;
        for (std::size_t i = 0; i < old.size(); ++i)
            all.push_back(*etcd::Client::create({old.at(i).endpoint().client_url, ""}, old.tls()));
        return all;
    }

    etcd::test::Cluster old{{.size = 3, .wire = etcd::test::Wire::tls, .arguments = {}}};
    Pods pod;
};

TEST_F(FromDeployedEtcd, HasEveryWriteThatWasAcknowledged) {
    e2e::Writer writer(clients());
    ASSERT_TRUE(writer.goes_on());
    old.at(0).kill();
    ASSERT_TRUE(pod.start(deployed())) << pod.said();
    writer.stop();
    EXPECT_EQ(writer.missing(), "");
    // It can still be read, and has nothing that the new one lacks.
    etcd::Client& left = old.at(1).client();
    const Revision newest = left.status(etcd::test::patience).revision;
    EXPECT_GE(newest, writer.newest());
    EXPECT_EQ(etcd::test::must(pod.client()->hash(newest, etcd::test::patience)).hash,
              etcd::test::must(left.hash(newest, etcd::test::patience)).hash);
    EXPECT_THAT(pod.said(), HasSubstr("refuses writes from now on"));

    // The flag stays on until the next upgrade.
    pod.stop();
    const Epoch epoch = pod.record()->epoch;
    ASSERT_TRUE(pod.start(deployed())) << pod.said();
    pod.client();
    EXPECT_EQ(pod.record()->epoch, epoch);
    pod.stop();

    // Clients went back to it: now each of the two may have what the other lacks.
    for (const etcd::Alarm& alarm : etcd::test::must(left.alarms(etcd::test::patience)))
        etcd::test::must(left.disarm(alarm.member, alarm.kind, etcd::test::patience));
    fs::copy(pod.volume, pod.layout.replica(Ordinal{1}), fs::copy_options::recursive);
    for (const std::uint32_t replica : {0U, 1U}) {
        ASSERT_FALSE(pod.start(deployed(), agent_starts, replica));
        EXPECT_THAT(pod.said(replica), HasSubstr("accepting writes again"));
    }
}

using LongFromDeployedEtcd = FromDeployedEtcd;

TEST_F(LongFromDeployedEtcd, ThatIsOpenedAgainIsNotedForTheAgent) {
    ASSERT_TRUE(pod.start(deployed())) << pod.said();
    etcd::test::must(
        old.at(0).client().disarm(migration_mark, etcd::AlarmKind::corrupt, etcd::test::patience));
    EXPECT_TRUE(test::eventually(
        [&] { return agent::split_noted_on(pod.volume, Ordinal{0}).has_value(); }));
}

TEST_F(FromDeployedEtcd, TakesWritesAgainWhenTheRestoreFails) {
    e2e::Writer writer(clients());
    ASSERT_TRUE(writer.goes_on());
    pod.restorer = pod.dir / "failing";
    std::ofstream(pod.restorer) << "#!/bin/sh\necho the data is unusable; exit 7\n";
    fs::permissions(pod.restorer, fs::perms::owner_all);
    ASSERT_FALSE(pod.start(deployed()));
    EXPECT_THAT(pod.said(), HasSubstr("the data is unusable"));
    EXPECT_TRUE(writer.goes_on());
    EXPECT_FALSE(pod.has_etcd_data());

    pod.restorer = test::quorate_binary();
    ASSERT_TRUE(pod.start(deployed())) << pod.said();
    writer.stop();
    EXPECT_GE(pod.client()->status(etcd::test::patience).revision, writer.newest());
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
    Pods pod;
    ASSERT_FALSE(pod.start({url, ""}));
    EXPECT_THAT(pod.said(), HasSubstr("set quorate.deployedEtcd.acceptLoss to v2-keys"));
    EXPECT_FALSE(pod.has_etcd_data());
    EXPECT_TRUE(pod.start({url, "v2-keys"})) << pod.said();
}

}  // namespace
}  // namespace quorate::cli
