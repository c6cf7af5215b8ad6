// What the agents do for the stores of a backup: a second store, the queue of a former leader, the
// variables of a cloud, and drills of an encrypted backup.
#include <gmock/gmock.h>
#include <signal.h>

#include <algorithm>
#include <fstream>

#include "adapters/backup/spool.hpp"
#include "core/rules/backup/stored_backup.hpp"
#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::Not;
using Words = Cluster::Words;

struct BackupStores : testing::Test {
    BackupStores() {
        fs::create_directory(first);
        fs::create_directory(second);
    }

    void start(Cluster::Options options) { cluster.emplace(std::move(options)); }
    std::string must(const Words& words) const {
        const Ran ran = cluster->command(words);
        if (ran.status != 0) throw std::runtime_error(ran.err + cluster->picture());
        return ran.out;
    }
    std::string public_key() const {
        run({"age-keygen", "-o", key});
        const std::string line = run({"age-keygen", "-y", key}).out;
        return line.substr(0, line.find('\n'));
    }
    nlohmann::json in_status(const char* path) const {
        const nlohmann::json status = cluster->status();
        const nlohmann::json::json_pointer pointer(path);
        return status.contains(pointer) ? status[pointer] : nlohmann::json();
    }
    static std::vector<StoredBackup> backups_in(const std::string& folder) {
        return stored_backups(backup::list_snapshots(**store::open_store(folder)).value());
    }
    void await_in(const std::string& folder, Revision revision) {
        cluster->await("revision " + std::to_string(revision.value) + " in " + folder, [&] {
            return std::ranges::any_of(backups_in(folder), [&](const StoredBackup& one) {
                return one.reach() >= revision;
            });
        });
    }

    const test::TempDir dir;
    const std::string first = dir / "first";
    const std::string second = dir / "second";
    const std::string away = dir / "away";
    const std::string key = dir / "key.txt";
    std::optional<Cluster> cluster;
};

TEST_F(BackupStores, TheSecondGoesOnWhileTheFirstIsAwayAndRestoresTheCluster) {
    start({.replicas = 1, .set = {}});
    EXPECT_THAT(cluster->command({"backup", "enable", second, "--second"}).err,
                HasSubstr("has no first backup"));
    must({"backup", "enable", first, "--encrypt-to", public_key()});
    EXPECT_THAT(cluster->command({"backup", "enable", "file://" + first + "/", "--second"}).err,
                HasSubstr("is the store of the first backup"));
    EXPECT_THAT(must({"backup", "enable", second, "--second"}), HasSubstr(second + ", encrypted"));
    cluster->await("its claim", [&] { return in_status("/claims/4/verdict") == "holds"; });

    fs::rename(first, away);
    await_in(second, cluster->put("later", "value"));
    cluster->await("a problem", [&] { return in_status("/backup/state") == "failing"; });
    const std::string status = cluster->command({"status"}).out;
    EXPECT_THAT(status, HasSubstr("\nsecond backup to " + second + ": "));
    EXPECT_THAT(status, HasSubstr("the backup to " + second + " goes on"));
    EXPECT_THAT(must({"backup", "disable"}), HasSubstr("the second one, to " + second + ", goes"));
    must({"backup", "disable", "--second"});
    cluster->await("its end", [&] { return in_status("/backup/second").is_null(); });

    cluster->stop_all();
    fs::remove_all(cluster->layout().root());
    cluster->start({"--from", second, "--identity", key});
    cluster->await_steady(1);
    EXPECT_EQ(
        std::get<std::optional<std::string>>(cluster->serving_client()->get("later", seconds(30))),
        "value");
    EXPECT_THAT(cluster->said(), Not(HasSubstr("the CA is new")));
}

// An encrypted backup begins with a snapshot under each leader, so only the queue has the change.
TEST_F(BackupStores, AFormerLeaderSendsItsQueue) {
    start({.replicas = 3, .set = {"backup_store=" + first, "backup_encrypt_to=" + public_key()}});
    await_in(first, cluster->put("first", "value"));
    const int former = cluster->leader();
    const backup::Spool spool(cluster->server(former).spool());
    fs::rename(first, away);
    const Revision queued = cluster->put("queued", "value");
    cluster->await("the queue", [&] { return spool.noted() && spool.noted()->reached >= queued; });
    const std::vector<pid_t> suspended = cluster->suspend({former});
    cluster->await("another leader", [&] {
        return cluster->client((former + 1) % 3)->status(seconds(1)).serves &&
               std::holds_alternative<Revision>(
                   cluster->client((former + 1) % 3)->put("queued", "again", seconds(1)));
    });
    for (const pid_t process : suspended)
        ::kill(process, SIGCONT);
    cluster->await("the queue in status",
                   [&] { return in_status("/backup/queues/0/replica") == former; });

    fs::rename(away, first);
    cluster->await("an empty queue", [&] { return spool.unsent() == 0; });
    must({"backup", "get", "--revision", std::to_string(queued.value), "--identity", key, "--to",
          dir / "queued.db"});
}

TEST_F(BackupStores, AQueueWaitsUntilTheWriterHasLeftItsSnapshot) {
    start({.replicas = 1, .set = {}});
    const auto member = cluster->serving_client();
    const auto store = store::open_store(first).value();
    const auto take_snapshot = [&] {
        return backup::take_snapshot(*member, {Lineage{"0c6e"}, Epoch{1}, "a", "3"}, *store, second)
            .value();
    };
    cluster->put("first", "value");
    backup::TailWriter tail(take_snapshot(), {});
    const Revision queued = cluster->put("queued", "value");
    ASSERT_TRUE(tail.take(
        *member, std::get<std::vector<etcd::Change>>(member->changes(tail.reached(), seconds(1)))));
    const backup::Spool spool(dir / "spool");
    ASSERT_TRUE(tail.write(**spool.open()));

    EXPECT_EQ(spool.send_beside_writer(*store).value().left.size(), 1U);
    EXPECT_LT(backups_in(first).front().reach(), queued);
    take_snapshot();
    ASSERT_TRUE(spool.send_beside_writer(*store));
    EXPECT_EQ(backups_in(first).front().reach(), queued);
    EXPECT_EQ(spool.unsent(), 0U);
}

// This rclone works only with both variables, as one with `env_auth` does.
TEST_F(BackupStores, RcloneGetsTheVariablesOfAzureAndGoogleThatTheCommandHad) {
    fs::create_directory(dir / "bin");
    std::ofstream(dir / "bin/rclone")
        << "#!/bin/sh\n"
           "[ \"$AZURE_CLIENT_SECRET $GOOGLE_APPLICATION_CREDENTIALS\" = 'hidden /key' ] || exit "
           "1\n"
           "PATH=${PATH#*:} exec rclone \"$@\"\n";
    fs::permissions(dir / "bin/rclone", fs::perms::owner_all);
    const std::string path = "PATH=" + (dir / "bin").string() + ":" + std::getenv("PATH");
    start({.replicas = 1, .set = {}, .run_by = [&](Words up) {
               up.insert(up.begin(), {"env", path});
               return up;
           }});
    const Ran ran =
        run({"env", path, "AZURE_CLIENT_SECRET=hidden", "GOOGLE_APPLICATION_CREDENTIALS=/key",
             quorate_binary(), "backup", "enable", "rclone::local:" + first, "--encrypt-to", "none",
             "--dir", cluster->layout().home()});
    ASSERT_EQ(ran.status, 0) << ran.err;
    await_in(first, Revision{1});
    EXPECT_THAT(text_of(cluster->layout().root() / "backup/settings.json"),
                Not(HasSubstr("hidden")));
}

TEST_F(BackupStores, AnEncryptedOneIsDrilledWithoutTheOwnersKey) {
    start({.replicas = 1, .set = {}});
    cluster->put("key", "value");
    must({"backup", "enable", first, "--encrypt-to", public_key(), "--drill", "7d"});
    cluster->await("a drill", [&] { return in_status("/backup/drilled_at_us") > 0; });
    EXPECT_EQ(in_status("/backup/encrypted"), true);
    EXPECT_EQ(
        run({"grep", "-rlE", "-D", "skip", "^AGE-SECRET-KEY", cluster->layout().home(), first}).out,
        "");
    await_in(first, cluster->put("later", "value"));
    must({"backup", "get", "--identity", key, "--to", dir / "owners.db"});
}

}  // namespace
}  // namespace quorate::e2e
