// A report on a stopped directory agrees with what etcd reported before it stopped.
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <future>
#include <thread>

#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/file.hpp"
#include "tests/contract/disk/files.hpp"
#include "tests/contract/disk/real_etcd.hpp"

namespace quorate::disk {
namespace {

void expect_same(const DiskReport& report, const MemberStatus& status) {
    EXPECT_EQ(report.shape, DiskShape::whole);
    EXPECT_EQ(report.fault, "");
    EXPECT_EQ(report.member_id, status.member_id);
    EXPECT_EQ(report.cluster_id, status.cluster_id);
    EXPECT_EQ(report.last.index, status.index);
    EXPECT_EQ(report.last.term, status.term);
    EXPECT_FALSE(report.in_use);
}

TEST(Report, MissingRootIsEmpty) {
    const test::TempDir place;
    const DiskReport report = report_on(Volume{place / "not" / "there"});
    EXPECT_EQ(report.shape, DiskShape::empty);
    EXPECT_FALSE(report.identity);
    EXPECT_FALSE(report.identity_unreadable);
    EXPECT_GT(report.bytes_free.value, 0U);
    EXPECT_EQ(report.bytes_used.value, 0U);
}

// Storage that is unavailable for a while gives this error for each of its volumes.
TEST(Report, AnErrorOfTheStorageIsWorthAnotherTryAndNoDamage) {
    EXPECT_EQ(FailureKind::unavailable, failed("read", EIO, "wal").error().kind);
    EXPECT_EQ(FailureKind::refused, failed("open", ENOTDIR, "wal").error().kind);
}

TEST(Report, ExaminingChangesNothing) {
    const test::TempDir place;
    const Volume volume{place / "replica-0"};
    report_on(volume);
    EXPECT_FALSE(std::filesystem::exists(volume.root));
}

TEST(Report, AfterAnOrderlyStopItSaysWhatEtcdSaid) {
    const test::TempDir place;
    const Volume volume{place.path()};
    RealEtcd etcd(volume);
    etcd.put_many(40);
    const MemberStatus status = etcd.status();
    etcd.stop(SIGTERM);

    const DiskReport report = report_on(volume);
    expect_same(report, status);
    EXPECT_EQ(report.first_index, LogIndex{1});
    EXPECT_EQ(report.snapshot_index, LogIndex{0});
    EXPECT_EQ(report.consistent_index, status.index);
    EXPECT_GT(report.bytes_used.value, 1'000'000U);
}

TEST(Report, AfterAKillItSaysWhatEtcdSaid) {
    const test::TempDir place;
    const Volume volume{place.path()};
    RealEtcd etcd(volume);
    etcd.put_many(40);
    const MemberStatus status = etcd.status();
    etcd.stop(SIGKILL);

    const DiskReport report = report_on(volume);
    expect_same(report, status);
    EXPECT_LE(report.consistent_index, status.index);
}

TEST(Report, SnapshotsThatFilesBackAreFound) {
    const test::TempDir place;
    const Volume volume{place.path()};
    RealEtcd etcd(volume, {"--snapshot-count=10"});
    etcd.put_many(55);
    const MemberStatus status = etcd.status();
    etcd.stop(SIGTERM);

    const DiskReport report = report_on(volume);
    expect_same(report, status);
    EXPECT_GT(report.snapshot_index, LogIndex{20});
    EXPECT_LE(report.snapshot_index, status.index);
}

TEST(Report, TermGrowsWithEachRestart) {
    const test::TempDir place;
    const Volume volume{place.path()};
    Term before;
    for (int run = 0; run < 3; ++run) {
        RealEtcd etcd(volume);
        etcd.put_many(5);
        const MemberStatus status = etcd.status();
        etcd.stop(run % 2 == 0 ? SIGKILL : SIGTERM);
        const DiskReport report = report_on(volume);
        expect_same(report, status);
        EXPECT_GT(report.last.term, before);
        before = report.last.term;
    }
}

// At whatever moment the kill happens, acknowledged writes are in the WAL, and etcd starts on it.
TEST(Report, KilledWithinWritesIsWholeAndHoldsWhatWasAcknowledged) {
    const test::TempDir place;
    const Volume volume{place.path()};
    std::atomic<int> acknowledged = 0;
    for (int run = 0; run < 4; ++run) {
        RealEtcd etcd(volume, {"--snapshot-count=10"});
        const MemberStatus before = etcd.status();
        acknowledged = 0;
        const int wanted = 10 + 7 * run;
        std::promise<void> written;
        std::thread writer([&] {
            while (etcd.put("key", std::string(static_cast<std::size_t>(acknowledged), 'x'))) {
                if (++acknowledged == wanted) written.set_value();
            }
            if (acknowledged < wanted) written.set_value();
        });
        written.get_future().wait();
        etcd.stop(SIGKILL);
        writer.join();
        ASSERT_GE(acknowledged, wanted);

        const DiskReport report = report_on(volume);
        EXPECT_EQ(report.shape, DiskShape::whole) << report.fault;
        EXPECT_GE(report.last.index.value,
                  before.index.value + static_cast<std::uint64_t>(acknowledged));
        EXPECT_LE(report.consistent_index, report.last.index);
    }
    RealEtcd etcd(volume);
    EXPECT_GT(etcd.status().revision, Revision{40});
}

TEST(Report, RunningEtcdIsInUseAndUndisturbed) {
    const test::TempDir place;
    const Volume volume{place.path()};
    RealEtcd etcd(volume);
    etcd.put_many(10);
    const DiskReport report = report_on(volume);
    EXPECT_TRUE(report.in_use);
    EXPECT_EQ(report.shape, DiskShape::whole);
    EXPECT_EQ(report.fault, "");
    EXPECT_EQ(report.member_id, etcd.status().member_id);
    EXPECT_TRUE(etcd.put("after", "it"));
    etcd.stop(SIGTERM);
    EXPECT_FALSE(report_on(volume).in_use);
}

TEST(Report, DbNamesItsMemberAndRevision) {
    const test::TempDir place;
    const Volume volume{place.path()};
    RealEtcd etcd(volume);
    etcd.put_many(300);
    const MemberStatus status = etcd.status();
    etcd.stop(SIGTERM);
    const auto db = read_db(volume.root / "etcd" / "member" / "snap" / "db");
    ASSERT_TRUE(db) << db.error().what;
    EXPECT_EQ(db->revision, status.revision);
    EXPECT_EQ(db->key_records, static_cast<std::uint64_t>(status.revision.value - 1));
    ASSERT_EQ(db->members.size(), 1U);
    const ListedMember& member = db->members.front();
    EXPECT_EQ(member.id, status.member_id);
    EXPECT_FALSE(member.learner);
    EXPECT_EQ(member.peer_urls.size(), 1U);
    EXPECT_FALSE(member.name.empty());
    EXPECT_TRUE(db->removed.empty());
}

}  // namespace
}  // namespace quorate::disk
