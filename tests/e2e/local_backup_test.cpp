// The backup that every cluster keeps on its own disks, without any option.
#include <gtest/gtest.h>

#include <atomic>
#include <random>
#include <thread>

#include "adapters/base/files.hpp"
#include "tests/e2e/support/cluster.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

bool says(const Ran& ran, const std::string& part) {
    return ran.out.find(part) != std::string::npos;
}

// Until `replicas` copies have the change of this revision, by the names of their files.
void await_copies(Cluster& cluster, int replicas, Revision revision) {
    const std::string number = std::to_string(revision.value);
    for (int replica = 0; replica < replicas; ++replica)
        cluster.await("revision " + number + " in the local backup", [&] {
            const auto names = names_in(cluster.volume(replica) / "local-backup");
            return names && std::ranges::any_of(*names, [&](const std::string& name) {
                       const bool is_piece = name.ends_with(".tail.zst");
                       return (is_piece && name.find("-" + number + ".") != std::string::npos) ||
                              (name.ends_with(".json") &&
                               name.find("-r" + number + "-") != std::string::npos);
                   });
        });
}

std::string take_back(Cluster& cluster, const std::string& key) {
    const Ran planned = cluster.command({"restore", "plan", "--key", key, "--output", "json"});
    if (planned.status != 0) return planned.err;
    const std::string token = nlohmann::json::parse(planned.out).at("plan_id");
    const Ran applied = cluster.command({"restore", "apply", "--approve", token});
    if (applied.status != 0) return applied.err;
    const auto value = cluster.serving_client()->get(key, seconds(30));
    return std::get<std::optional<std::string>>(value).value_or("absent");
}

TEST(LocalBackup, BringsADeletedKeyBackAfterACompactionAndTheLossOfTheLeadersDiskTwice) {
    Cluster cluster({.replicas = 3, .set = {}});
    for (const std::string key : {"first", "second"}) {
        await_copies(cluster, 3, cluster.put(key, "precious"));
        cluster.erase(key);
        const Revision later = cluster.put("later", key);
        ASSERT_TRUE(
            std::holds_alternative<Done>(cluster.serving_client()->compact(later, seconds(30))));
        const int leader = cluster.leader();
        const std::string id = cluster.member_id(leader);
        cluster.while_dead({leader}, [&] { std::filesystem::remove_all(cluster.volume(leader)); });
        cluster.await_replaced(leader, id);
        cluster.await_steady(3);
        EXPECT_EQ(take_back(cluster, key), "precious");
    }
    cluster.await("three copies", [&] { return says(cluster.command({"status"}), "on 3 of 3"); });
}

// The values are random, so they take as much room in the backup as in etcd.
void write_ten_shares(int replicas) {
    constexpr std::uint64_t share = 4 * (std::uint64_t{4} << 20);
    Cluster cluster({.replicas = replicas, .set = {"quota=4MiB"}});
    await_copies(cluster, replicas, cluster.put("first", "value"));
    std::atomic<std::uint64_t> largest = 0;
    std::jthread measuring([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            for (int replica = 0; replica < replicas; ++replica)
                largest =
                    std::max(largest.load(),
                             allocated_below(cluster.volume(replica) / "local-backup").value_or(0));
            std::this_thread::sleep_for(std::chrono::milliseconds(20));  // the period of sampling
        }
    });
    // NOLINTNEXTLINE(bugprone-random-generator-seed): each run writes the same bytes.
    std::mt19937_64 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must repeat
    std::string value(128 << 10, '\0');
    for (std::uint64_t written = 0; written < 10 * share; written += value.size()) {
        std::ranges::generate(value, [&] { return static_cast<char>(random()); });
        const Revision revision = cluster.put("key", value);
        if (revision.value % 8 == 0)
            std::ignore = cluster.serving_client()->compact({revision.value - 4}, seconds(30));
    }
    await_copies(cluster, replicas, cluster.put("last", "precious"));
    measuring.request_stop();
    EXPECT_LE(largest, share);
    EXPECT_GT(largest, share / 2);
    cluster.erase("last");
    EXPECT_EQ(take_back(cluster, "last"), "precious");
}

TEST(LocalBackup, StaysWithinItsShareWhileTenTimesAsMuchIsWritten) { write_ten_shares(1); }
TEST(LongLocalBackup, StaysWithinItsShareOnEachReplica) { write_ten_shares(3); }

TEST(LocalBackup, IsTurnedOffByOneSetting) {
    Cluster cluster({.replicas = 1, .set = {"local_backup=off"}});
    cluster.put("key", "value");
    EXPECT_TRUE(says(cluster.command({"status"}), "; no backup\n"));
    EXPECT_FALSE(present(cluster.volume(0) / "local-backup"));
}

TEST(SmallDisk, GivesAClusterThatRunsAndSaysWhyItHasNoBackup) {
    if (!Mount::possible()) GTEST_SKIP() << Mount::not_possible;
    std::optional<Mount> disk;
    Cluster cluster({.replicas = 1, .set = {}, .before_start = [&](const machine::Layout& layout) {
                         disk.emplace(layout.home(), "size=300m,mode=0700");
                     }});
    cluster.put("key", "value");
    cluster.await("the cause", [&] {
        return says(cluster.command({"status"}), "it has no local backup: the disk has");
    });
    const Ran status = cluster.command({"status", "--verbose"});
    EXPECT_FALSE(status.out.starts_with("healthy")) << status.out;
    EXPECT_TRUE(says(status, "claim \"it can be restored\": fails")) << status.out;
    cluster.stop_all();
    disk.reset();
}

}  // namespace
}  // namespace quorate::e2e
