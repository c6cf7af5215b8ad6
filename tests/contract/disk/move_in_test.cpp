// Using a prepared data directory as that of a volume.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>

#include "tests/contract/disk/files.hpp"
#include "tests/contract/disk/real_etcd.hpp"
#include "tests/contract/disk/witness.hpp"

namespace quorate::disk {
namespace {
namespace fs = std::filesystem;
using testing::Contains;
using testing::HasSubstr;

class MoveIn : public testing::Test {
  protected:
    void SetUp() override {
        RealEtcd etcd(maker_);
        etcd.put_many(20);
        etcd.stop(SIGTERM);
    }

    test::TempDir place_;
    Volume maker_{place_ / "maker"};
    Volume volume_{place_ / "replica-0"};
    fs::path prepared_ = maker_.root / "etcd";
};

TEST_F(MoveIn, PreparedDirectoryBecomesTheData) {
    const DiskReport before = report_on(maker_);
    const auto moved = move_in(volume_, prepared_);
    ASSERT_TRUE(moved) << moved.error().what;
    EXPECT_FALSE(fs::exists(prepared_ / "member"));
    const DiskReport report = report_on(volume_);
    EXPECT_EQ(report.shape, DiskShape::whole);
    EXPECT_EQ(report.last, before.last);
    RealEtcd etcd(volume_);
    EXPECT_EQ(etcd.status().member_id, before.member_id);
}

TEST_F(MoveIn, EveryFileIsOnTheMediumBeforeTheRename) {
    const std::string segment = segments_of(maker_).front().string();
    const std::string db = db_of(maker_).string();
    witnessed();
    ASSERT_TRUE(move_in(volume_, prepared_));
    std::vector<std::string> calls = witnessed();
    const auto rename = std::find(calls.begin(), calls.end(),
                                  "rename " + (prepared_ / "member").string() + " " +
                                      (volume_.root / "etcd" / "member").string());
    ASSERT_NE(rename, calls.end());
    const std::vector<std::string> before(calls.begin(), rename);
    const std::vector<std::string> after(rename, calls.end());
    EXPECT_THAT(before, Contains("fsync " + segment));
    EXPECT_THAT(before, Contains("fsync " + db));
    EXPECT_THAT(before, Contains("fsync " + wal_of(maker_).string()));
    EXPECT_THAT(before, Contains("fsync " + prepared_.string()));
    EXPECT_THAT(after, Contains("fsync " + (volume_.root / "etcd").string()));
    EXPECT_THAT(after, Contains("fsync " + prepared_.string()));
}

TEST_F(MoveIn, PresentDataIsNotReplaced) {
    fs::create_directories(snap_of(volume_));
    const auto moved = move_in(volume_, prepared_);
    ASSERT_FALSE(moved);
    EXPECT_EQ(moved.error().kind, FailureKind::refused);
    EXPECT_THAT(moved.error().what, HasSubstr("set it aside first"));
    EXPECT_TRUE(fs::exists(prepared_));
}

TEST_F(MoveIn, DirectoryThatIsNotWholeIsRefused) {
    fs::remove_all(wal_of(maker_));
    const auto moved = move_in(volume_, prepared_);
    ASSERT_FALSE(moved);
    EXPECT_THAT(moved.error().what, HasSubstr("incomplete"));
    EXPECT_TRUE(fs::exists(prepared_));
    EXPECT_FALSE(fs::exists(volume_.root / "etcd" / "member"));
}

TEST_F(MoveIn, MissingDirectoryIsAFailureThatNamesIt) {
    const auto moved = move_in(volume_, place_ / "nowhere");
    ASSERT_FALSE(moved);
    EXPECT_THAT(moved.error().where, HasSubstr("nowhere"));
}

}  // namespace
}  // namespace quorate::disk
