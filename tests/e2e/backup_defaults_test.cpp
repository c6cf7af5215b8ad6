// What a backup does when a person has given no option. rclone reaches a folder as a remote store.
#include <gmock/gmock.h>

#include <algorithm>
#include <fstream>

#include "adapters/backup/manifest.hpp"
#include "adapters/server/shared_files.hpp"
#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::Not;
using Words = Cluster::Words;

struct BackupDefaults : testing::Test {
    BackupDefaults() { fs::create_directory(folder); }

    std::string must(const Words& words) const {
        const Ran ran = cluster.command(words);
        if (ran.status != 0) throw std::runtime_error(ran.err + cluster.picture());
        return ran.out;
    }
    std::string public_key() const {
        run({"age-keygen", "-o", key});
        const std::string line = run({"age-keygen", "-y", key}).out;
        return line.substr(0, line.find('\n'));
    }
    // The rest of the line after the last "run: ".
    std::string commands_in(const std::string& text) const {
        const std::string rest = text.substr(text.rfind("run: ") + 5);
        return "cd " + dir.path().string() + "; " + rest.substr(0, rest.find('\n'));
    }
    // The oldest first.
    std::vector<backup::Manifest> snapshots() const {
        return backup::list_snapshots(**store::open_store(folder)).value().snapshots;
    }
    void await_snapshot(const std::function<bool(const backup::Manifest&)>& is_wanted) {
        cluster.await("a snapshot", [&] { return std::ranges::any_of(snapshots(), is_wanted); });
    }
    static bool has_identity(const backup::Manifest& one) { return !one.identity_sha256.empty(); }
    // As an earlier release has left them.
    void set_settings(const agent::BackupSettings& settings) const {
        ASSERT_TRUE(servers::change_shared_config(servers::through_server(cluster.layout()),
                                                  [&](machine::SharedConfig& config, const auto&) {
                                                      config.backup = settings;
                                                      return Result<void>();
                                                  }));
    }
    void lose_machine() {
        cluster.stop_all();
        fs::remove_all(cluster.layout().root());
    }
    std::string await_advice() {
        std::string advice;
        cluster.await("advice on the backup", [&] {
            const nlohmann::json status = cluster.status();
            advice = status.is_object() ? status["backup"].value("advice", "") : "";
            return !advice.empty();
        });
        return advice;
    }
    void await_no_advice() {
        cluster.await("the end of the advice",
                      [&] { return !cluster.status()["backup"].contains("advice"); });
    }

    const TempDir dir;
    const std::string folder = dir / "store";
    const std::string remote = "rclone::local:" + folder;
    const std::string key = dir / "backup-key.txt";
    Cluster cluster{{.replicas = 1, .set = {}}};
};

struct RemoteBackup : BackupDefaults {
    void SetUp() override {
        if (!fs::exists("/usr/bin/rclone"))
            GTEST_SKIP() << "no rclone: tools/setup --test installs it";
    }
};

TEST_F(RemoteBackup, IsRefusedWithoutAKeyByEveryCommand) {
    const Ran up = run({quorate_binary(), "up", "--dir", dir / "new", "--backup", remote});
    for (const Ran& ran : {up, cluster.command({"backup", "enable", remote}),
                           cluster.command({"backup", "create", remote}),
                           cluster.command({"backup", "follow", remote})}) {
        EXPECT_EQ(ran.status, 2);
        EXPECT_THAT(ran.err, HasSubstr("would get every key and Secret in plain text"));
    }
    EXPECT_THAT(up.err, HasSubstr("--set backup_encrypt_to=\"$(age-keygen -y backup-key.txt)\""));
    EXPECT_TRUE(fs::is_empty(folder));
}

TEST_F(RemoteBackup, IsEncryptedWithItsIdentityByTheCommandsOfTheRefusal) {
    const Ran typed = type(commands_in(cluster.command({"backup", "enable", remote}).err));
    ASSERT_EQ(typed.status, 0) << typed.err;
    await_snapshot(has_identity);
    must({"backup", "get", folder, "--identity", key, "--to", dir / "copy.db"});
}

TEST_F(RemoteBackup, ByHandGoesOnInPlainTextWhereTheClusterHasPlainSnapshots) {
    must({"backup", "create", remote, "--encrypt-to", "none"});
    const Ran again = cluster.command({"backup", "create", remote});
    EXPECT_EQ(again.status, 0);
    EXPECT_THAT(again.err, HasSubstr("leaves the machines in plain text"));
}

TEST_F(RemoteBackup, ThatWasPlainGoesOnAndStatusAsksUntilAPersonDecides) {
    set_settings({.enabled = true, .store = remote});
    await_snapshot([](const auto& one) { return !one.encrypted; });
    cluster.stop_all();
    cluster.start({"--backup", remote});
    const std::string advice = await_advice();
    EXPECT_THAT(must({"status"}), HasSubstr("backup: " + advice));
    ASSERT_EQ(type(commands_in(advice)).status, 0);
    await_no_advice();
}

TEST_F(BackupDefaults, ASnapshotInAnotherStoreHasTheKeysAndTheIdentityOfTheBackup) {
    fs::create_directory(dir / "own");
    must({"backup", "enable", dir / "own", "--encrypt-to", public_key()});
    must({"backup", "create", folder});
    cluster.stop_all();
    must({"backup", "disable"});
    const Ran of_files = run({quorate_binary(), "backup", "create", folder, "--data",
                              cluster.volume(0), "--etcd", cluster.etcd()});
    ASSERT_EQ(snapshots().size(), 2U) << of_files.err;
    for (const backup::Manifest& one : snapshots())
        EXPECT_TRUE(one.encrypted && has_identity(one)) << one.name;
}

TEST_F(BackupDefaults, AnEncryptedBackupOfAnEarlierReleaseGetsTheIdentity) {
    set_settings({.enabled = true, .store = folder, .encrypt_to = {public_key()}});
    await_snapshot(has_identity);
}

TEST_F(BackupDefaults, TheIdentityStaysOutOnceAPersonHasSaidSo) {
    must({"backup", "enable", folder, "--encrypt-to", public_key(), "--without-identity"});
    EXPECT_THAT(must({"backup", "enable", "--schedule", "6h"}), Not(HasSubstr("with the CA")));
    await_snapshot([](const auto& one) { return one.encrypted; });
    EXPECT_TRUE(std::ranges::none_of(snapshots(), has_identity));
}

TEST_F(BackupDefaults, ASnapshotWithoutASignatureIsRestoredOnlyWithConsent) {
    cluster.put("key", "value");
    must({"backup", "create", folder});
    backup::Manifest manifest = snapshots().front();
    manifest.signer.clear();
    std::ofstream(fs::path(folder) / backup::manifest_object(manifest.name)) << to_json(manifest);
    EXPECT_EQ(cluster.command({"restore", "plan", folder}).status, 5);
    lose_machine();
    const Ran refused = cluster.command({"up", "--from", folder, "--etcd", cluster.etcd(),
                                         "--port-base", std::to_string(cluster.ports().client)});
    EXPECT_EQ(refused.status, 5);
    EXPECT_THAT(refused.err, HasSubstr("add --accept-loss signature"));
    cluster.start({"--from", folder, "--accept-loss", "signature"});
    cluster.await_steady(1);
}

TEST_F(BackupDefaults, AStoreWithSnapshotsOfTheClusterIsNotPrunedUnasked) {
    must({"backup", "create", folder});
    EXPECT_THAT(must({"backup", "enable", folder}), HasSubstr("keeps: everything"));
}

// These are the settings that a chart gives.
TEST_F(BackupDefaults, TheDefaultRetentionOfAChartSparesEarlierSnapshots) {
    must({"backup", "create", folder});
    set_settings(
        {.enabled = true, .store = folder, .encrypt_to = {public_key()}, .keep_by_default = true});
    cluster.await("the warning", [&] {
        return cluster.command({"status"}).out.find("nothing is deleted") != std::string::npos;
    });
}

TEST_F(BackupDefaults, TheDefaultRetentionOfAChartAppliesToANewBackup) {
    set_settings({.enabled = true, .store = folder, .keep_by_default = true});
    await_snapshot([&](const backup::Manifest& one) {
        return fs::exists(folder + "/quorate-retention-" + one.origin.lineage.value);
    });
}

TEST_F(BackupDefaults, ADeletedKeyReturnsWithoutThePrivateKeyOfTheRemoteBackup) {
    must({"backup", "enable", folder, "--encrypt-to", public_key()});
    cluster.await("the local backup", [&] {
        return must({"status"}).find("local backup: back to") != std::string::npos;
    });
    cluster.put("key", "value");
    cluster.erase("key");
    EXPECT_THAT(must({"restore", "plan", "--key", "key"}), HasSubstr("will restore 1 key"));
}

TEST_F(BackupDefaults, ARemovedClientStaysRemovedWhenTheCaReturnsWithEarlierData) {
    fs::create_directory(dir / "other");
    must({"backup", "enable", dir / "other", "--encrypt-to", public_key()});
    const fs::path files = dir / "gone";
    must({"client", "add", "gone", "--prefix", "/gone/", "--to", files});
    cluster.put("key", "earlier");
    must({"backup", "create", folder});
    const std::string earlier = snapshots().back().name;
    const auto put = [&] {
        return run({"etcdctl", "--endpoints", cluster.client_url(0), "--cacert", files / "ca.crt",
                    "--cert", files / "tls.crt", "--key", files / "tls.key", "put", "/gone/a",
                    "1"});
    };
    ASSERT_EQ(put().status, 0);
    must({"client", "remove", "gone"});
    must({"backup", "create", folder});
    lose_machine();
    cluster.start({"--from", folder, "--identity", key, "--snapshot", earlier});
    cluster.await_steady(1);
    EXPECT_THAT(put().err, HasSubstr("permission denied"));
}

TEST_F(BackupDefaults, AClusterFromAStoreWritesThereOnlyByTheCommandOfStatus) {
    cluster.put("key", "value");
    must({"backup", "create", folder, "--encrypt-to", public_key()});
    lose_machine();
    cluster.start({"--from", folder, "--identity", key});
    cluster.await_steady(1);
    const std::string advice = await_advice();
    EXPECT_THAT(advice, HasSubstr("If it is a copy, run: quorate backup disable"));
    EXPECT_EQ(snapshots().size(), 1U);
    const Ran typed = type(commands_in(advice));
    ASSERT_EQ(typed.status, 0) << typed.err;
    await_snapshot(has_identity);
    await_no_advice();
}

}  // namespace
}  // namespace quorate::e2e
