// All volumes are lost at a random moment, again and again, while a continuous backup runs.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <fstream>
#include <map>
#include <random>
#include <thread>

#include "adapters/backup/spool.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/record.hpp"
#include "tests/e2e/support/cluster.hpp"
#include "tests/support/seed.hpp"

namespace quorate::e2e {
namespace {

using Monotonic = std::chrono::steady_clock;
namespace fs = std::filesystem;

struct Write {
    Revision revision;
    Monotonic::time_point acknowledged;
};
using Writes = std::map<std::string, Write>;  // by key

// Writes new keys until it is stopped.
class Client {
  public:
    Client(std::unique_ptr<etcd::Client> member, std::string prefix)
        : member_(std::move(member)), prefix_(std::move(prefix)), thread_([this] { write(); }) {}
    ~Client() { stop(); }

    void await(std::size_t count) const {
        if (!test::eventually([&] { return count_ >= count; }, std::chrono::milliseconds(5)))
            throw std::runtime_error("nothing can be written");
    }
    const Writes& stop() {
        stopping_ = true;
        if (thread_.joinable()) thread_.join();
        return writes_;
    }

  private:
    void write() {
        for (int number = 0; !stopping_; ++number) {
            const std::string key = prefix_ + std::to_string(number);
            const auto answer = member_->put(key, key, seconds(1));
            if (const auto* revision = std::get_if<Revision>(&answer)) {
                writes_[key] = {*revision, Monotonic::now()};
                ++count_;
            }
            std::this_thread::sleep_for(std::chrono::milliseconds(10));  // the rate of writes
        }
    }

    std::unique_ptr<etcd::Client> member_;
    const std::string prefix_;
    Writes writes_;
    std::atomic<std::size_t> count_ = 0;
    std::atomic<bool> stopping_ = false;
    std::thread thread_;
};

struct LongBackup : testing::Test {
    // The revision of each key, by the database itself.
    std::map<std::string, Revision> content() {
        const fs::path db = dir / "now.db";
        fs::remove(db);
        if (!std::holds_alternative<Bytes>(cluster.serving_client()->snapshot(db, seconds(60))))
            throw std::runtime_error("no copy of the database");
        return content_of(db);
    }
    static std::map<std::string, Revision> content_of(const fs::path& db) {
        std::map<std::string, Revision> all;
        const auto walked = disk::walk_db(db, [&](const disk::DbRecord& record) {
            if (record.bucket == "key")
                all[std::string(revisions::user_key(record.value))] =
                    Revision{revisions::RecordKey(record.key).place.main};
        });
        if (!walked) throw std::runtime_error(walked.error().what);
        return all;
    }
    std::size_t snapshots() const {
        const std::string log = text_of(dir / "follow.log");
        std::size_t count = 0;
        for (std::size_t at = log.find("all later changes"); at != std::string::npos;
             at = log.find("all later changes", at + 1))
            ++count;
        return count;
    }

    test::TempDir dir;
    Cluster cluster{{.replicas = 1, .set = {}}};
    std::mt19937 random{test::seed()};
};

TEST_F(LongBackup, KeepsEveryWriteThatIsOlderThanFiveSeconds) {
    const fs::path store = dir / "store";
    fs::create_directory(store);
    Writes kept;  // what a later round must have as well
    for (int round = 0; round < 50; ++round) {
        SCOPED_TRACE("round " + std::to_string(round) + "\n" + text_of(dir / "follow.log"));
        const std::size_t before = snapshots();
        // It ends with the machine.
        const test::Process follower(
            {quorate_binary(), "backup", "follow", store, "--dir", cluster.layout().home()},
            dir / "follow.log");
        cluster.await("a snapshot to follow", [&] { return snapshots() > before; });
        Client client(cluster.client(0), "/registry/pods/" + std::to_string(round) + "/");
        client.await(random() % 800);
        const auto lost_at = Monotonic::now();
        cluster.kill_everything();
        kept.insert(client.stop().begin(), client.stop().end());
        fs::remove_all(cluster.volume(0));

        cluster.start({"--from", store});
        cluster.await_steady(1);
        const auto now = content();
        std::erase_if(kept, [&](const auto& write) {
            const auto& [key, made] = write;
            const auto found = now.find(key);
            if (found != now.end()) {
                EXPECT_EQ(found->second, made.revision) << key;
                return false;
            }
            EXPECT_GT(made.acknowledged, lost_at - std::chrono::seconds(5)) << key << " is gone";
            return true;
        });
        if (HasFailure()) return;
    }
}

// Two at a time, as for a moment after a change of the leader.
TEST_F(LongBackup, MissesNoChangeWhereverItsWritersAreKilled) {
    const fs::path store = dir / "store";
    fs::create_directory(store);
    const auto follow = [&] {
        return test::Process(
            {quorate_binary(), "backup", "follow", store, "--dir", cluster.layout().home()},
            dir / "follow.log");
    };
    Client client(cluster.client(0), "/registry/pods/");
    for (std::size_t round = 1; round <= 20; ++round) {
        const test::Process one = follow();
        const test::Process other = follow();
        client.await(round * 200 + random() % 200);
    }
    client.stop();
    const auto now = content();
    const std::string newest =
        std::to_string(std::max_element(now.begin(), now.end(), [](const auto& a, const auto& b) {
                           return a.second < b.second;
                       })->second.value);
    const test::Process last = follow();
    const fs::path db = dir / "restored.db";
    cluster.await("the newest revision", [&] {
        return run({quorate_binary(), "backup", "get", store, "--revision", newest, "--to", db})
                   .status == 0;
    });
    EXPECT_EQ(content_of(db), now) << text_of(dir / "follow.log");
    const std::string log = text_of(dir / "follow.log");
    EXPECT_NE(log.find("continuing from"), std::string::npos) << log;
    EXPECT_EQ(log.find("starting over with a new snapshot"), std::string::npos) << log;
}

TEST_F(LongBackup, ListsOnlyWholeSnapshotsWhereverACreationIsKilled) {
    const fs::path store = dir / "store";
    fs::create_directory(store);
    for (int i = 0; i < 500; ++i)
        cluster.serving_client()->put(std::to_string(i), std::string(20'000, 'x'), seconds(10));
    const auto began = Monotonic::now();
    ASSERT_EQ(cluster.command({"backup", "create", store}).status, 0);
    const std::chrono::duration<double> whole = Monotonic::now() - began;
    std::uniform_real_distribution<> part(0, 1.2);
    for (int round = 0; round < 140; ++round) {
        Process killed(
            {quorate_binary(), "backup", "create", store, "--dir", cluster.layout().home()},
            dir / "create.log");
        std::this_thread::sleep_for(whole * part(random));  // any moment: no event announces it
        killed.kill();
    }
    const Ran listed = run({quorate_binary(), "backup", "list", store, "--output", "json"});
    ASSERT_EQ(listed.status, 0) << listed.err;
    const auto snapshots = nlohmann::json::parse(listed.out);
    EXPECT_GT(snapshots.size(), 5U);
    EXPECT_LT(snapshots.size(), 135U);
    for (const auto& snapshot : snapshots) {
        const std::string name = snapshot["name"];
        const fs::path db = dir / (name + ".db");
        const Ran got = run({quorate_binary(), "backup", "get", store, name, "--to", db});
        EXPECT_EQ(got.status, 0) << got.err;
        EXPECT_EQ(revisions::read_content(db)->keys, snapshot["keys"].get<std::uint64_t>());
        fs::remove(db);
    }
}

// `up --backup`: the agent beside the leader makes the backup, and after it another one, without a
// new snapshot.
TEST(BackupOfAgents, GoesOnWithTheNextLeaderAndBringsEverythingBack) {
    const test::TempDir dir;
    const std::string store = "file://" + (dir / "store").string();
    fs::create_directory(dir / "store");
    Cluster cluster({.replicas = 3, .set = {"backup_store=" + store, "backup_drill=7d"}});
    const auto backup = [&] {
        const nlohmann::json status = cluster.status();
        return status.is_object() && status["backup"].is_object() ? status["backup"]
                                                                  : nlohmann::json::object();
    };
    // Every change until now is in the store.
    const auto await_backup_by_the_leader = [&] {
        const std::int64_t now = clock::wall().us;
        cluster.await("a backup by the leader's agent", [&] {
            const nlohmann::json seen = backup();
            return seen.value("replica", nlohmann::json()) == cluster.leader() &&
                   seen.value("stored_until_us", std::int64_t{0}) > now;
        });
    };
    const auto put = [&](const std::string& key) { cluster.put(key, "value"); };
    put("first");
    put("deleted");
    await_backup_by_the_leader();
    const std::int64_t killed = clock::wall().us;
    cluster.while_dead({cluster.leader()}, [] {});
    cluster.await_steady(3);
    const std::int64_t then = clock::wall().us;
    put("second");
    cluster.erase("deleted");
    await_backup_by_the_leader();
    const Ran listed = run({quorate_binary(), "backup", "list", store, "--output", "json"});
    EXPECT_EQ(nlohmann::json::parse(listed.out).size(), 1U) << listed.out;
    cluster.await("a comparison with a member", [&] {
        const nlohmann::json seen = backup();
        return seen.value("proven_until_us", std::int64_t{0}) > killed;
    });
    cluster.await("a drill", [&] { return backup().value("drilled_at_us", 0LL) > 0; });
    const Ran got = run({quorate_binary(), "backup", "get", store, "--before-delete", "deleted",
                         "--to", dir / "before.db"});
    EXPECT_EQ(got.status, 0) << got.err;
    const Ran plan = cluster.command(
        {"restore", "plan", store, "--before-delete", "deleted", "--output", "json"});
    ASSERT_EQ(plan.status, 0) << plan.err;
    EXPECT_GT(nlohmann::json::parse(plan.out)["at_us"], then);
    cluster.while_dead({0, 1, 2}, [&] {
        for (const int lost : {0, 1, 2})
            fs::remove_all(cluster.volume(lost));
    });
    const std::string next_step = cluster.await_parked()["next_step"];
    const std::size_t command = next_step.find("quorate restore plan");
    ASSERT_NE(command, std::string::npos) << next_step;
    const Ran planned = type(next_step.substr(command));
    const std::size_t apply = planned.out.find("quorate restore apply");
    ASSERT_NE(apply, std::string::npos) << planned.out << planned.err;
    const Ran typed = type(planned.out.substr(apply));
    ASSERT_EQ(typed.status, 0) << typed.err;
    cluster.await_steady(3);
    for (const char* key : {"first", "second"})
        EXPECT_EQ(
            std::get<std::optional<std::string>>(cluster.serving_client()->get(key, seconds(30))),
            "value");
}

// Each server has a spool of its own. So changes outlast an outage of the store with a compaction,
// and one with a new leader, but not one with both: docs/servers/backup.md names that gap.
struct BackupWithoutItsStore : testing::Test {
    void begin(int replicas) {
        fs::create_directory(store);
        cluster.emplace(
            Cluster::Options{.replicas = replicas, .set = {"backup_store=" + store.string()}});
        await_read(Revision{1});
        fs::rename(store, dir / "elsewhere");
    }
    void await_read(Revision revision) {
        cluster->await("the backup to read revision " + std::to_string(revision.value), [&] {
            const auto position = backup::Spool(cluster->server(cluster->leader()).spool()).noted();
            return position && position->reached >= revision;
        });
    }
    // Returns the revision of the deletion.
    Revision put_and_delete(const std::string& key) {
        cluster->put(key, "value");
        cluster->erase(key);
        return cluster->serving_client()->status(seconds(30)).revision;
    }
    void expect_both_keys_in_the_store() {
        fs::rename(dir / "elsewhere", store);
        for (const char* key : {"second", "first"})
            cluster->await(std::string("the moment before ") + key + " was deleted", [&] {
                const fs::path db = dir / (std::string(key) + ".db");
                return run({quorate_binary(), "backup", "get", store, "--before-delete", key,
                            "--to", db})
                           .status == 0;
            });
        const Ran listed = run({quorate_binary(), "backup", "list", store, "--output", "json"});
        EXPECT_EQ(nlohmann::json::parse(listed.out).size(), 1U) << listed.out;
    }

    const test::TempDir dir;
    const fs::path store = dir / "store";
    std::optional<Cluster> cluster;
};

TEST_F(BackupWithoutItsStore, LacksNoChangeThatEtcdForgetsAlsoOverARestart) {
    begin(1);
    const auto delete_and_forget = [&](const std::string& key) {
        const Revision deleted = put_and_delete(key);
        await_read(deleted);
        ASSERT_TRUE(
            std::holds_alternative<Done>(cluster->serving_client()->compact(deleted, seconds(30))));
    };
    delete_and_forget("first");
    cluster->await("what waits in its status", [&] {
        const nlohmann::json status = cluster->status();
        return status.is_object() && status["backup"].is_object() &&
               status["backup"].value("waiting_bytes", 0) > 0;
    });
    cluster->while_dead({0}, [] {});
    cluster->await_steady(1);
    delete_and_forget("second");
    expect_both_keys_in_the_store();
}

TEST_F(BackupWithoutItsStore, LacksNoChangeWhenTheLeaderChanges) {
    begin(3);
    await_read(put_and_delete("first"));
    const int former = cluster->leader();
    cluster->while_dead({former}, [&] {
        cluster->await("another leader", [&] { return cluster->leader() != former; });
    });
    cluster->await_steady(3);
    put_and_delete("second");
    expect_both_keys_in_the_store();
}

TEST(BackupOfAgents, ChangesInTheSpoolAreRestoredAfterAllVolumesAreLost) {
    const test::TempDir dir;
    const fs::path store = dir / "store";
    fs::create_directory(store);
    Cluster cluster({.replicas = 1, .set = {"backup_store=" + store.string()}});
    const auto put_and_await_backup = [&](const std::string& key) {
        const auto revision =
            std::get<Revision>(cluster.serving_client()->put(key, "value", seconds(30)));
        cluster.await("the backup to read " + key, [&] {
            const auto position = backup::Spool(cluster.layout().spool()).noted();
            return position && position->reached >= revision;
        });
    };
    put_and_await_backup("early");
    fs::rename(store, dir / "copy");
    put_and_await_backup("spooled");
    ASSERT_EQ(cluster.command({"down"}).status, 0);
    fs::remove_all(cluster.volume(0));
    fs::create_directory(store);
    const auto in_copy = names_in(dir / "copy").value();
    const Ran begun = cluster.command({"up", "--detach", "--from", dir / "copy"});
    ASSERT_EQ(begun.status, 0) << begun.err;
    cluster.await_steady(1);
    EXPECT_EQ(std::get<std::vector<std::string>>(cluster.serving_client()->keys("", seconds(30))),
              (std::vector<std::string>{"early", "spooled"}));
    EXPECT_EQ(names_in(dir / "copy").value(), in_copy) << "a restore only reads its store";
}

struct SharedStore : testing::Test {
    SharedStore() { fs::create_directory(store); }
    static Cluster::Options one() { return {.replicas = 1, .set = {}}; }
    static void put(Cluster& cluster, const std::string& key) { cluster.put(key, "value"); }
    // Without the files that are still being written.
    std::vector<std::string> names() const {
        std::vector<std::string> all;
        for (const auto& file : fs::directory_iterator(store))
            if (file.path().extension() != ".part") all.push_back(file.path().filename());
        std::sort(all.begin(), all.end());
        return all;
    }

    const test::TempDir dir;
    const fs::path store = dir / "store";
};

TEST_F(SharedStore, KeepsTheSnapshotsOfEachCluster) {
    Cluster first(one());
    Cluster second(one());
    put(first, "a");
    ASSERT_EQ(first.command({"backup", "create", store}).status, 0);
    const auto of_first = names();
    ASSERT_EQ(second.command({"backup", "create", store}).status, 0);
    ASSERT_EQ(second.command({"backup", "create", store, "--keep", "last=1"}).status, 0);
    const auto left = names();
    EXPECT_TRUE(std::includes(left.begin(), left.end(), of_first.begin(), of_first.end()));
    EXPECT_EQ(left.size(), 4U);
    // The newest one is of the other cluster.
    const Ran plan = first.command({"restore", "plan", store, "--output", "json"});
    ASSERT_EQ(plan.status, 0) << plan.err;
    EXPECT_EQ(nlohmann::json::parse(plan.out)["keys"], 1) << plan.out;
}

TEST_F(SharedStore, GivesWhatComesBeforeADamagedChangeOnlyWithConsent) {
    Cluster cluster(one());
    const test::Process follower(
        {quorate_binary(), "backup", "follow", store, "--dir", cluster.layout().home()},
        dir / "follow.log");
    const auto await_files = [&](std::size_t count) {
        cluster.await("a file for each change", [&] { return names().size() == count; });
    };
    await_files(2);
    put(cluster, "first");
    await_files(3);
    put(cluster, "second");
    await_files(4);
    const std::string second = names()[1];
    ASSERT_TRUE(second.ends_with(".tail.zst")) << second;
    fs::resize_file(store / second, 10);
    const fs::path db = dir / "x.db";
    EXPECT_EQ(run({quorate_binary(), "backup", "get", store, "--to", db}).status, 5);
    const Ran got = run(
        {quorate_binary(), "backup", "get", store, "--to", db, "--accept-loss", "later-changes"});
    EXPECT_EQ(got.status, 0) << got.err;
    EXPECT_NE(got.err.find("is damaged"), std::string::npos) << got.err;
    EXPECT_EQ(revisions::read_content(db)->keys, 1U);
}

TEST_F(SharedStore, GetsANewSnapshotWhenTheScheduleSaysAndNotWithEachRestart) {
    Cluster cluster(one());
    const auto follow = [&](const char* schedule) {
        return test::Process({quorate_binary(), "backup", "follow", store, "--dir",
                              cluster.layout().home(), "--schedule", schedule},
                             dir / "follow.log");
    };
    const auto snapshots = [&] {
        const auto all = names();
        return std::count_if(all.begin(), all.end(),
                             [](const std::string& name) { return name.ends_with(".json"); });
    };
    {
        const test::Process follower = follow("@yearly");
        cluster.await("a snapshot", [&] { return snapshots() == 1; });
    }
    {
        const test::Process again = follow("@yearly");
        put(cluster, "a");
        cluster.await("the change", [&] { return names().size() == 3; });
        EXPECT_EQ(snapshots(), 1);
    }
    const test::Process often = follow("1s");
    cluster.await("more snapshots", [&] { return snapshots() >= 3; });
}

TEST_F(SharedStore, IsRestoredInDrillsAndGetsANewSnapshotWhenOneFails) {
    Cluster cluster(one());
    const test::Process follower(
        {quorate_binary(), "backup", "follow", store, "--dir", cluster.layout().home(), "--drill",
         "1s", "--etcd", etcd_release()->etcd},
        dir / "follow.log");
    const auto list = [&] {
        return nlohmann::json::parse(
            run({quorate_binary(), "backup", "list", store, "--output", "json"}).out);
    };
    const auto await_drill_of = [&](std::size_t count) {
        cluster.await("a drill of snapshot " + std::to_string(count), [&] {
            const nlohmann::json all = list();
            return all.size() == count && all.back().contains("drilled_at_us");
        });
    };
    await_drill_of(1);
    const std::string name = list()[0]["name"];
    std::fstream data(store / (name + ".db.zst"));
    data.seekp(100);
    data << "damaged" << std::flush;
    await_drill_of(2);
    const std::string log = text_of(dir / "follow.log");
    EXPECT_NE(log.find("quorate backup verify " + store.string() + " " + name), std::string::npos)
        << log;
}

TEST_F(SharedStore, ThatIsAwayStopsNoClusterAndIsNotForgotten) {
    Cluster cluster({.replicas = 1, .set = {"backup_store=" + store.string()}});
    cluster.stop_all();
    fs::rename(store, dir / "elsewhere");
    cluster.start();
    cluster.await_steady(1);
    const auto backup = [&] { return cluster.status().value("backup", nlohmann::json()); };
    cluster.await("the trouble in its status", [&] {
        const nlohmann::json seen = backup();
        return seen.is_object() &&
               seen.value("trouble", "").find("does not exist") != std::string::npos;
    });
    fs::rename(dir / "elsewhere", store);
    cluster.await("the backup", [&] {
        const nlohmann::json seen = backup();
        return seen.is_object() && seen.value("stored_until_us", 0LL) > 0;
    });
}

}  // namespace
}  // namespace quorate::e2e
