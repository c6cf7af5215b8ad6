// Disks that etcd has for itself, disks that become full, and a power cut while the cluster
// shrinks.
#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <vector>

#include "tests/e2e/support/lifecycle.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct PowerCut : Lifecycle {
    void cut_power_and_start(int replicas) {
        cluster().kill_everything();
        cluster().use_replicas(replicas);
        cluster().start();
        cluster().await_steady(replicas);
        EXPECT_EQ(cluster().record().epoch, Epoch{1}) << "nothing was rebuilt";
        EXPECT_TRUE(writer().goes_on());
    }
};
struct LongPowerCut : PowerCut {};  // only `tools/test --long`: as three

// The only desired replica lacks writes that the other two acknowledged.
TEST_F(PowerCut, ThreeThatStartAsOneLoseNothing) {
    form();
    ::kill(cluster().etcd_pid(0), SIGSTOP);
    EXPECT_TRUE(writer().goes_on());
    cut_power_and_start(1);
}

TEST_F(LongPowerCut, FiveOnTheirWayToTwoGoOn) {
    form({.replicas = 5, .set = {}});
    const std::string last = cluster().member_id(4);
    cluster().scale(2);
    cluster().await("the first removal", [&] { return cluster().member_id(4) != last; });
    cut_power_and_start(2);
}

// As a backup program does, or a process that was left over.
class LockedFiles {
  public:
    LockedFiles(const std::vector<fs::path>& files) {
        for (const fs::path& file : files) {
            held_.push_back(::open(file.c_str(), O_RDWR | O_CLOEXEC));
            struct flock whole {};
            whole.l_type = F_WRLCK;
            EXPECT_EQ(::fcntl(held_.back(), F_SETLK, &whole), 0) << file;
        }
    }
    ~LockedFiles() { release(); }
    void release() {
        for (const int file : held_)
            ::close(file);
        held_.clear();
    }

  private:
    std::vector<int> held_;
};

struct Locks : Lifecycle {
    std::vector<fs::path> files(const std::string& folder, const std::string& suffix) {
        std::vector<fs::path> found;
        for (const int replica : {0, 1, 2})
            for (const auto& file :
                 fs::directory_iterator(cluster().volume(replica) / "etcd/member" / folder))
                if (file.path().string().ends_with(suffix)) found.push_back(file.path());
        return found;
    }
    bool says(const std::string& text) {
        return cluster().command({"status"}).out.find(text) != std::string::npos;
    }
};

// All three whole copies were once set aside as damaged in the same second.
TEST_F(Locks, OnAllLogsAreNoDamage) {
    form();
    stop_writing_and_settle(3);
    cluster().stop_all();
    LockedFiles locked(files("wal", ".wal"));
    cluster().start();
    const std::string self = "locked by hostile (pid " + std::to_string(::getpid()) + ")";
    cluster().await("the holder of the locks in status", [&] { return says(self); });
    locked.release();
    cluster().await_steady(3);
    for (const int replica : {0, 1, 2})
        EXPECT_TRUE(cluster().set_aside(replica).empty()) << replica;
}

struct OwnDisk : Lifecycle {
    void SetUp() override {
        Lifecycle::SetUp();
        if (!test::Mount::possible()) GTEST_SKIP() << test::Mount::not_possible;
    }
    void TearDown() override {
        Lifecycle::TearDown();
        disks.clear();
        if (!root.empty()) fs::remove_all(root);  // files that were below the mounts
    }
    fs::path etcd_of(int replica) { return cluster().volume(replica) / "etcd"; }
    nlohmann::json set_aside(int replica) {
        const nlohmann::json now = cluster().member(replica);
        return now.is_object() ? now.value("set_aside", nlohmann::json()) : nlohmann::json();
    }

    fs::path root;
    TempDir elsewhere;
    std::vector<test::Mount> disks;
};

// Replica 1's is a mount. Replica 2's is a link to a disk that is too small for two copies.
TEST_F(OwnDisk, ReplicasComeBackOnTheirDisksAndOldDataGivesWay) {
    const auto mount = [this](const machine::Layout& layout) {
        root = layout.home();
        fs::create_directory(root / "lost+found");
        disks.emplace_back(layout.of_replica(Ordinal{1}).replica(Ordinal{1}) / "etcd");
        disks.emplace_back(elsewhere / "small", "size=340m");
        fs::create_directories(layout.of_replica(Ordinal{2}).replica(Ordinal{2}));
        fs::create_directory_symlink(elsewhere / "small",
                                     layout.of_replica(Ordinal{2}).replica(Ordinal{2}) / "etcd");
    };
    form({.replicas = 3, .set = {}, .before_start = mount});
    cluster().scale(1);
    cluster().await_steady(1);
    cluster().scale(3);
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
    EXPECT_TRUE(fs::is_symlink(etcd_of(2)));
    cluster().await("replica 1 to name what it keeps", [&] {
        const nlohmann::json reported = set_aside(1);
        return reported.is_object() && reported["kept"].size() == 1 &&
               reported["kept"][0]["folder"].get<std::string>().starts_with(etcd_of(1).string());
    });
    // The old data mostly has a preallocated log of this size, which fills the disk, but not
    // always.
    std::ofstream(etcd_of(2) / "ballast") << std::string(64'000'000, 'x');
    cluster().await("replica 2 to make room", [&] {
        const nlohmann::json reported = set_aside(2);
        return reported.is_object() && reported["kept"].empty() && reported["deleted"].size() == 1;
    });
    fs::remove(etcd_of(2) / "ballast");
    const Ran purged = cluster().command({"set-aside", "purge", "--older-than", "0s"});
    EXPECT_EQ(purged.status, 0) << purged.err;
    EXPECT_EQ(cluster().command({"set-aside", "list", "--output", "json"}).out, "[]\n");
}

TEST_F(OwnDisk, OneThatIsFullOfLeftoversIsEmptiedAndFilledAnew) {
    form({.replicas = 3,
          .set = {"unresponsive_after=10s"},
          .before_start = [this](const auto& layout) {
              root = layout.home();
              disks.emplace_back(layout.of_replica(Ordinal{1}).replica(Ordinal{1}) / "etcd",
                                 "size=400m");
          }});
    const std::string id = cluster().member_id(1);
    std::ofstream leftovers(etcd_of(1) / "member" / "snap" / "1.snap.broken");
    const std::string part(1 << 20, 'x');
    while (leftovers.write(part.data(), static_cast<std::streamsize>(part.size())).flush())
        continue;
    leftovers.close();  // otherwise the file's bytes stay in use after its deletion
    const auto client = cluster().client(0);
    for (int i = 0; i < 40; ++i)
        client->put("large/" + std::to_string(i), part, seconds(10));
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
}

}  // namespace
}  // namespace quorate::e2e
