// Case 6: a volume that does not continue what last ran on it is found before etcd starts.
#include <gtest/gtest.h>

#include <csignal>

#include "tests/contract/disk/files.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
namespace {

struct Discontinuity : Lifecycle {
    // Like a snapshot of the disk: copies the files of one instant, while etcd is stopped.
    void copy_at_one_instant(int replica, const fs::path& to) {
        const pid_t etcd = cluster().etcd_pid(replica);
        ::kill(etcd, SIGSTOP);
        disk::copy_volume({cluster().volume(replica) / "etcd"}, {to / "etcd"});
        ::kill(etcd, SIGCONT);
        fs::copy_file(cluster().volume(replica) / "identity", to / "identity");
    }
    void put_back(const fs::path& copy, int replica) {
        for (const char* name : {"etcd", "identity"}) {
            fs::remove_all(cluster().volume(replica) / name);
            fs::rename(copy / name, cluster().volume(replica) / name);
        }
    }

    void restart_and_heal(int replicas) {
        cluster().start();
        cluster().await_steady(replicas);
        EXPECT_TRUE(writer().goes_on());
        EXPECT_EQ(cluster().record().epoch, Epoch{1});
    }
};
struct LongDiscontinuity : Discontinuity {};  // only `tools/test --long`: as a clone

// etcd-io/etcd#12227: after a reboot, disks may be mounted later than the agents start.
TEST_F(Discontinuity, VolumesThatAreMountedTooLateAreUsedAgain) {
    form();
    stop_writing_and_settle(3);
    std::vector<std::string> ids;
    for (int replica = 0; replica < 3; ++replica)
        ids.push_back(cluster().member_id(replica));
    cluster().stop_all();
    const auto data = [&](int replica) { return cluster().volume(replica) / "etcd"; };
    const auto elsewhere = [&](int replica) { return cluster().volume(replica) / "late"; };
    for (int replica = 0; replica < 3; ++replica)
        fs::rename(data(replica), elsewhere(replica));
    cluster().start();
    cluster().await("three empty volumes in the record", [&] {
        const ClusterRecord record = cluster().record();
        return std::all_of(record.replicas.begin(), record.replicas.end(), [](const auto& replica) {
            return replica.second.claim == VolumeClaim::wants_admission;
        });
    });
    for (int replica = 0; replica < 3; ++replica)
        fs::rename(elsewhere(replica), data(replica));
    cluster().await_steady(3);
    for (int replica = 0; replica < 3; ++replica)
        EXPECT_EQ(cluster().member_id(replica), ids[static_cast<std::size_t>(replica)]);
    EXPECT_EQ(cluster().record().epoch, Epoch{1});
}

// The nonce is that of the last start, and the recorded mark is old. Only a running agent can show
// that the volume is old.
TEST_F(Discontinuity, AVolumeRolledBackWithinOneStartIsFoundByAPeersMemory) {
    form({.replicas = 3, .set = {"high_water_period=10m", "peers_wait=20s"}});
    const std::string id = cluster().member_id(1);
    const fs::path copy = cluster().layout().home() / "older";
    copy_at_one_instant(1, copy);
    // Not the index in etcd's status: the copy also has the entries that were not committed yet.
    const LogIndex copied = disk::report_on({copy}).last.index;
    cluster().await("a memory of what came after",
                    [&] { return cluster().remembered(1) > copied; });
    EXPECT_LE(cluster().record().replicas.find(Ordinal{1})->high_water.index, copied)
        << "the record shows nothing of it";
    cluster().while_dead({1}, [&] { put_back(copy, 1); });
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    EXPECT_TRUE(cluster().has_set_aside(1, "behind-peers-memory"));
    EXPECT_NE(
        cluster().command({"explain", "--last", "400"}).out.find("last saw this volume at term"),
        std::string::npos);
    EXPECT_TRUE(writer().goes_on());
}

TEST_F(LongDiscontinuity, SwappedVolumesAreSetAside) {
    form({.replicas = 5, .set = {}});
    cluster().stop_all();
    const fs::path between = cluster().layout().home() / "between";
    fs::rename(cluster().volume(1), between);
    fs::rename(cluster().volume(2), cluster().volume(1));
    fs::rename(between, cluster().volume(2));
    restart_and_heal(5);
    EXPECT_TRUE(cluster().has_set_aside(1, "other-replica"));
    EXPECT_TRUE(cluster().has_set_aside(2, "other-replica"));
}

}  // namespace
}  // namespace quorate::e2e
