// A log in a directory of its own is examined, set aside and replaced together with the data.
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>

#include "tests/contract/disk/files.hpp"
#include "tests/contract/disk/real_etcd.hpp"

namespace quorate::disk {
namespace {
namespace fs = std::filesystem;

class SeparateWal : public testing::Test {
  protected:
    void SetUp() override {
        RealEtcd etcd(volume_);
        etcd.put_many(20);
        etcd.stop(SIGTERM);
        last_ = report_on(volume_).last;
        fs::rename(inside_, apart_);
        fs::create_symlink(apart_, volume_.root / "wal");
    }
    fs::path set_data_aside() { return set_aside(volume_, {"test", Instant{1}}).value(); }

    test::TempDir place_;
    Volume volume_{place_ / "replica-0"};
    const fs::path inside_ = volume_.root / "etcd/member/wal";
    const fs::path apart_ = place_ / "wal";
    LogPosition last_;
};

TEST_F(SeparateWal, LeavesWithTheDataAndComesBackWithIt) {
    const fs::path kept = set_data_aside();
    EXPECT_FALSE(fs::exists(apart_));
    EXPECT_EQ(report_on(volume_).shape, DiskShape::empty);
    ASSERT_TRUE(move_in(volume_, kept));
    EXPECT_FALSE(fs::is_empty(apart_));
    EXPECT_EQ(report_on(volume_).last, last_);
}

TEST_F(SeparateWal, IsDataAlsoWhenTheDatabaseIsLost) {
    fs::remove_all(inside_.parent_path());
    EXPECT_EQ(report_on(volume_).shape, DiskShape::wal_without_db);
    EXPECT_FALSE(fs::is_empty(set_data_aside() / "member/wal"));
    EXPECT_FALSE(fs::exists(apart_));
}

TEST_F(SeparateWal, ADuplicateThatACrashHasLeftIsRemoved) {
    fs::copy(apart_, inside_);
    EXPECT_EQ(report_on(volume_).last, last_);
    EXPECT_TRUE(fs::is_symlink(inside_));
}

TEST_F(SeparateWal, TwoLogsThatDifferAreBothLeftAlone) {
    fs::copy(apart_, inside_);
    std::fstream(fs::directory_iterator(inside_)->path()) << "other";
    EXPECT_FALSE(examine(volume_));
    EXPECT_FALSE(set_aside(volume_, {"test", Instant{1}}));
    EXPECT_FALSE(fs::is_symlink(inside_) || fs::is_empty(inside_) || fs::is_empty(apart_));
}

}  // namespace
}  // namespace quorate::disk
