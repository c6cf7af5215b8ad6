// The data directory of an adopted member, whose disk may be missing.
#include "adapters/disk/owners_disks.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/mount.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::disk {
namespace {

namespace fs = std::filesystem;

class OwnersDisks : public testing::Test {
  protected:
    void SetUp() override {
        if (!test::Mount::possible()) GTEST_SKIP() << test::Mount::not_possible;
        layers_.emplace(dir_ / "layers");
        for (const char* name : {"volume", "disk", "lower", "layers/upper", "layers/work"})
            fs::create_directories(dir_ / name);
    }
    void TearDown() override { unmount_disk(); }

    // An overlay, since a file system in memory does not count as a disk.
    void mount_disk() {
        const std::string options = "lowerdir=" + (dir_ / "lower").string() +
                                    ",upperdir=" + (dir_ / "layers/upper").string() +
                                    ",workdir=" + (dir_ / "layers/work").string();
        ASSERT_EQ(::mount("overlay", disk_.c_str(), "overlay", 0, options.c_str()), 0);
    }
    void unmount_disk() { ::umount2(disk_.c_str(), 0); }
    void adopt(const fs::path& folder, const char* link = "etcd") {
        fs::create_directories(folder);
        fs::create_directory_symlink(folder, volume_.root / link);
        ASSERT_TRUE(note_owners_disks(volume_));
    }
    void expect_to_wait_for_disk() {
        ASSERT_TRUE(note_owners_disks(volume_));  // as each start does
        const auto report = examine(volume_);
        ASSERT_FALSE(report);
        EXPECT_EQ(report.error().kind, FailureKind::unavailable);
        EXPECT_THAT(report.error().what,
                    testing::HasSubstr(disk_.string() + ", which is not mounted"));
    }

    test::TempDir dir_;
    const fs::path disk_ = dir_ / "disk";
    const Volume volume_{dir_ / "volume"};
    std::optional<test::Mount> layers_;
};

TEST_F(OwnersDisks, AMountPointWithoutItsDiskIsNoEmptyVolume) {
    mount_disk();
    adopt(disk_);
    unmount_disk();
    expect_to_wait_for_disk();
    mount_disk();
    EXPECT_TRUE(examine(volume_));
}

TEST_F(OwnersDisks, AFolderOfAMissingDiskIsNotCreated) {
    mount_disk();
    adopt(disk_ / "data");
    unmount_disk();
    expect_to_wait_for_disk();
    EXPECT_TRUE(fs::is_empty(disk_));
}

TEST_F(OwnersDisks, TheDiskOfTheLogIsAwaitedToo) {
    mount_disk();
    adopt(dir_ / "data");
    adopt(disk_ / "wal", "wal");
    unmount_disk();
    expect_to_wait_for_disk();
}

TEST_F(OwnersDisks, ADeletedFolderIsAnEmptyVolume) {
    mount_disk();
    adopt(disk_ / "data");
    fs::remove(disk_ / "data");
    const auto report = examine(volume_);
    ASSERT_TRUE(report) << report.error().what;
    EXPECT_EQ(report->shape, DiskShape::empty);
}

TEST_F(OwnersDisks, NothingIsKnownOfAFolderThatWasMissingFromTheStart) {
    fs::create_directory_symlink(disk_ / "data", volume_.root / "etcd");
    ASSERT_TRUE(note_owners_disks(volume_));
    EXPECT_FALSE(examine(volume_));
    EXPECT_TRUE(fs::is_empty(disk_));
}

TEST_F(OwnersDisks, APersonCanGoOnWithoutTheDisk) {
    mount_disk();
    adopt(disk_);
    unmount_disk();
    const std::string step = examine(volume_).error().what;
    ASSERT_TRUE(fs::remove(step.substr(step.rfind("rm ") + 3)));
    EXPECT_TRUE(examine(volume_));
}

}  // namespace
}  // namespace quorate::disk
