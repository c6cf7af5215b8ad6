// The backup as a state of a running cluster: `quorate backup`, and what `status` says about it.
#include <gtest/gtest.h>

#include <fstream>

#include "adapters/clock/clock.hpp"
#include "adapters/http/client.hpp"
#include "adapters/object_store/remote.hpp"
#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {
namespace {

struct BackupOfCluster : testing::Test {
    BackupOfCluster() { std::filesystem::create_directory(store); }

    static bool has(const std::string& text, const std::string& part) {
        return text.find(part) != std::string::npos;
    }
    nlohmann::json backup() const {
        const nlohmann::json status = cluster.status();
        return status.is_object() ? status["backup"] : nlohmann::json::object();
    }
    void await_state(const std::string& state) {
        cluster.await("a backup that is " + state,
                      [&] { return backup().value("state", "") == state; });
    }
    void await_backup_to(const std::string& place) {
        const std::int64_t now = clock::wall().us;
        cluster.await("a backup to " + place, [&] {
            const nlohmann::json seen = backup();
            return seen.value("store", "") == place &&
                   seen.value("stored_until_us", std::int64_t{0}) > now;
        });
    }
    void enable(Cluster::Words words) {
        words.insert(words.begin(), {"backup", "enable"});
        const Ran ran = cluster.command(words);
        ASSERT_EQ(ran.status, 0) << ran.err;
    }
    std::string public_key() const {
        run({"age-keygen", "-o", dir / "key.txt"});
        const std::string line = run({"age-keygen", "-y", dir / "key.txt"}).out;
        return line.substr(0, line.find('\n'));
    }

    const test::TempDir dir;
    const std::string store = dir / "store";
    Cluster cluster{{.replicas = 1, .set = {}}};
};

TEST_F(BackupOfCluster, IsTurnedOnChangedAndOffWhileEtcdRunsOn) {
    const pid_t etcd = cluster.etcd_pid(0);
    EXPECT_TRUE(
        has(cluster.command({"status"}).out, "backup: none; to turn it on: quorate backup"));
    enable({store});
    await_backup_to(store);
    EXPECT_TRUE(has(cluster.command({"status"}).out, "; not encrypted"));
    const std::string other = dir / "other";
    std::filesystem::create_directory(other);
    enable({other, "--encrypt-to", public_key()});
    await_backup_to(other);
    EXPECT_TRUE(has(cluster.command({"status"}).out, "; encrypted"));
    ASSERT_EQ(cluster.command({"backup", "disable"}).status, 0);
    await_state("none");
    EXPECT_EQ(cluster.etcd_pid(0), etcd);
}

TEST_F(BackupOfCluster, ANewStoreThatIsAwayIsNotSaidToHaveTheFormerBackup) {
    enable({store});
    cluster.put("key", "value");
    await_backup_to(store);
    await_backup_to(store);  // by now the spool has noted how far the store is
    cluster.stop_all();
    const std::string other = dir / "other";
    std::filesystem::create_directory(other);
    enable({other});
    std::filesystem::remove(other);
    cluster.start();
    cluster.await("the cause", [&] { return has(backup().dump(), "does not exist"); });
    EXPECT_EQ(backup().value("snapshot", ""), "") << backup();
    EXPECT_FALSE(has(cluster.command({"status"}).out, "backed up"));
}

TEST_F(BackupOfCluster, MayReturnToItsOwnStoreWhileItIsStopped) {
    cluster.put("key", "value");
    enable({store});
    await_backup_to(store);
    cluster.stop_all();
    std::filesystem::create_directory(dir / "other");
    enable({dir / "other"});
    enable({store});
}

TEST_F(BackupOfCluster, StaysEncryptedAfterItWasOffAndTheSetupWasLost) {
    enable({store, "--encrypt-to", public_key()});
    ASSERT_EQ(cluster.command({"backup", "disable"}).status, 0);
    enable({store});
    cluster.stop_all();
    std::filesystem::remove(cluster.layout().setup());
    cluster.start();
    await_backup_to(store);
    EXPECT_EQ(backup()["encrypted"], true);
}

TEST_F(BackupOfCluster, GivesItsKeyToASnapshotByHand) {
    enable({store, "--encrypt-to", public_key()});
    const Ran ran = cluster.command({"backup", "create", store, "--output", "json"});
    ASSERT_EQ(ran.status, 0) << ran.err;
    const std::string name = nlohmann::json::parse(ran.out)["name"];
    const Ran got = cluster.command({"backup", "get", store, name, "--to", dir / "plain.db"});
    EXPECT_TRUE(has(got.err, "is encrypted")) << got.err;
}

TEST_F(BackupOfCluster, AKeyWithAMistypedLetterIsRefused) {
    std::string key = public_key();
    key[10] = key[10] == 'q' ? 'p' : 'q';
    const Ran ran = cluster.command({"backup", "enable", store, "--encrypt-to", key});
    EXPECT_EQ(ran.status, 2);
    EXPECT_TRUE(has(ran.err, "--encrypt-to: age does not accept")) << ran.err;
    EXPECT_EQ(backup()["state"], "none");
}

TEST_F(BackupOfCluster, AChangeThatTheNextUpWouldUndoIsRefused) {
    std::ofstream(cluster.layout().config()) << "backup_keep: last=9\n";
    const Ran ran = cluster.command({"backup", "enable", store, "--keep", "last=1"});
    EXPECT_EQ(ran.status, 2);
    EXPECT_TRUE(has(ran.err, "quorate.yaml: sets backup_keep")) << ran.err;
}

TEST_F(BackupOfCluster, ARestoreWithoutABackupSaysSoAndPrintsTheCommand) {
    cluster.put("key", "value");
    ASSERT_EQ(cluster.command({"backup", "create", store}).status, 0);
    cluster.stop_all();
    std::filesystem::remove_all(cluster.layout().root());
    cluster.start({"--from", store});
    cluster.await_steady(1);
    const std::string said = cluster.said();
    EXPECT_TRUE(has(said, "the CA is new")) << said;
    const std::size_t from = said.find("quorate backup enable " + store);
    ASSERT_NE(from, std::string::npos) << said;
    const Ran typed = type(said.substr(from, said.find('\n', from) - from));
    ASSERT_EQ(typed.status, 0) << typed.err;
    await_backup_to(store);
}

TEST(RemoteStore, GivesWholeObjectsAlsoAfterAReadThatWasGivenUp) {
    const test::TempDir dir;
    const std::string content = std::string(3'000'000, 'x') + "\x1b end";
    std::ofstream(dir / "large") << content;
    const std::string url = "file:///only/in/a/pod";
    store::reach_through(url, {quorate_binary(), "backup", "serve", dir.path()});
    const auto remote = store::open_store(url).value();
    EXPECT_EQ(remote->objects().value().at(0).size, content.size());
    std::string read;
    const store::Sink keep = [&](std::string_view bytes) {
        read += bytes;
        return Result<void>();
    };
    EXPECT_FALSE(remote->read("large", [](auto) -> Result<void> { return refused("no", ""); }));
    EXPECT_EQ(remote->read("missing", keep).error().kind, FailureKind::refused);
    EXPECT_TRUE(remote->read("large", keep));
    EXPECT_TRUE(read == content);
}

using LongBackupOfCluster = BackupOfCluster;

TEST_F(LongBackupOfCluster, AStoreThatFailsIsAProblemAndAMetricUntilItWorksAgain) {
    enable({store});
    await_backup_to(store);
    std::filesystem::rename(store, dir / "away");
    cluster.put("key", "value");
    await_state("failing");
    const nlohmann::json status = cluster.status();
    EXPECT_EQ(status["phase"], "steady");
    ASSERT_EQ(status["problems"].size(), 1U) << status;
    EXPECT_EQ(status["problems"][0]["topic"], "backup");
    EXPECT_TRUE(has(status["problems"][0]["next_step"], "backup.log")) << status;
    const auto page = http::get({"127.0.0.1", cluster.ports().pages, "/metrics"}, seconds(30));
    EXPECT_TRUE(has(page.value(), "quorate_backup_problem{replica=\"0\"} 1")) << *page;
    EXPECT_TRUE(has(page.value(), "quorate_backup_stored_timestamp_seconds 1")) << *page;
    std::filesystem::rename(dir / "away", store);
    await_state("current");
    EXPECT_TRUE(cluster.status()["problems"].empty());
}

TEST_F(LongBackupOfCluster, SettingsThatAreDamagedDoNotEndTheBackup) {
    enable({store});
    await_backup_to(store);
    std::ofstream(cluster.layout().root() / "backup" / "settings.json") << "{";
    cluster.await("a problem", [&] { return !cluster.status()["problems"].empty(); });
    await_backup_to(store);
}

}  // namespace
}  // namespace quorate::e2e
