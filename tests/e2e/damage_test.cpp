// Case 5: any replica of three loses data, or its data is changed without its knowledge. The other
// two go on, and the replica returns as another member with the whole content.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <thread>

#include "core/rules/readiness.hpp"
#include "tests/contract/disk/files.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
namespace {

struct Damage : Lifecycle {
    // Kills replica `ordinal`, changes its volume, and waits until its member is replaced.
    void replaced_after(int ordinal, const std::function<void()>& change) {
        const std::string id = cluster().member_id(ordinal);
        cluster().while_dead({ordinal}, change);
        cluster().await_replaced(ordinal, id);
        cluster().await_steady(3);
        EXPECT_TRUE(writer().goes_on());
        EXPECT_EQ(cluster().record().epoch, Epoch{1});
    }
    // Changes one value of replica `ordinal`, so that it differs from the other members'.
    void replaced_after_a_changed_value(int ordinal) {
        const std::string value = "the bytes that are going to change";
        cluster().put("to-be-changed", value);
        const fs::path db = disk::db_of(cluster().disk(ordinal));
        cluster().await_committed(ordinal, "to-be-changed");
        replaced_after(ordinal, [&] {
            const std::string bytes = disk::bytes_of(db);
            for (std::size_t at = bytes.find(value); at != std::string::npos;
                 at = bytes.find(value, at + 1))
                disk::overwrite(db, at, "THE");
        });
        const auto read = cluster().client(ordinal)->get("to-be-changed", seconds(10));
        EXPECT_EQ(std::get<std::optional<std::string>>(read), value);
    }
    fs::path data(int ordinal) { return cluster().volume(ordinal) / "etcd"; }
    // If the others removed the member before that, the reason is "not-a-member".
    bool has_set_aside(int ordinal, const std::string& reason) {
        return cluster().has_set_aside(ordinal, reason) ||
               cluster().has_set_aside(ordinal, "not-a-member");
    }
};
struct LongDamage : Damage {};  // only `tools/test --long`: as a deleted volume

// No examination finds this, and etcd's message has no class.
TEST_F(Damage, DataOnWhichEtcdKeepsExitingIsReplaced) {
    form({.set = {"damaged_after=1s", "unresponsive_after=1h"}});
    const std::string value = "the value after the bit that flips";
    cluster().put("to-be-damaged", value);
    cluster().await_committed(2, "to-be-damaged");
    replaced_after(2, [&] {
        const fs::path db = disk::db_of(cluster().disk(2));
        const std::string bytes = disk::bytes_of(db);
        for (std::size_t at = bytes.find(value); at != std::string::npos;
             at = bytes.find(value, at + 1))
            disk::overwrite(db, at - 2, "\x2e");  // the tag of the value, with wire type 6
    });
    EXPECT_TRUE(cluster().has_set_aside(2, "etcd-keeps-exiting"));
}

// A learner of etcd 3.6 that joins by a snapshot serves only after the next entry of the log
// (docs/etcd-facts.md#learners), and no client writes one here. The agent's entry must not mislead
// etcd's periodic check, which compares the members' answers for "now", also after a restart.
TEST_F(Damage, AnEmptiedVolumeIsFilledAgainWhileNothingIsWritten) {
    form({.set = {"learner_stuck_after=10m"}, .etcd = "3.6.16"});
    std::vector<std::thread> crowd;
    for (int i = 0; i < 20; ++i)
        crowd.emplace_back([client = cluster().client(i % 3)] {
            for (int n = 0; n < 300; ++n)
                client->put("one of many", std::to_string(n), seconds(10));
        });
    for (std::thread& one : crowd)
        one.join();
    stop_writing_and_settle(3);
    const std::string id = cluster().member_id(2);
    cluster().while_dead({2}, [&] { fs::remove_all(data(2)); });
    cluster().await_replaced(2, id);
    cluster().await_steady(3);
    cluster().while_dead({1}, [] {});
    cluster().await_steady(3);
    const auto hash_now = [&](int ordinal) {
        const auto answer = cluster().client(ordinal)->hash(Revision{}, seconds(30));
        return std::pair(std::get<ContentHash>(answer).compact_revision,
                         std::get<ContentHash>(answer).hash);
    };
    EXPECT_EQ(hash_now(1), hash_now(0));
    EXPECT_EQ(hash_now(2), hash_now(0));
}

TEST_F(LongDamage, AnEmptiedEtcdDirectoryIsFilledAgainOfEveryReplica) {
    form();
    for (const int ordinal : {0, 1, 2}) {
        replaced_after(ordinal, [&] {
            for (const auto& entry : fs::directory_iterator(data(ordinal)))
                fs::remove_all(entry);
        });
    }
}

TEST_F(Damage, ADeletedVolumeIsFilledAgainAlsoThatOfReplicaZero) {
    form();
    for (const int ordinal : {0, 2})
        replaced_after(ordinal, [&] { fs::remove_all(cluster().volume(ordinal)); });
}

TEST_F(Damage, AnEtcdDirectoryEmptiedUnderARunningEtcdIsFilledAgain) {
    form();
    const std::string id = cluster().member_id(1);
    for (const auto& entry : fs::directory_iterator(data(1)))
        fs::remove_all(entry);
    cluster().kill_etcd(1);
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
}

TEST_F(Damage, ATruncatedDbIsSetAside) {
    form();
    replaced_after(0, [&] { disk::cut(disk::db_of(cluster().disk(0)), 4096); });
    EXPECT_TRUE(has_set_aside(0, "damaged"));
}

// The volume cannot be judged, so it is left alone, and the status has the reason. Once it is
// readable, the replica goes on.
TEST_F(Damage, AVolumeThatCannotBeReadIsReportedAndGoesOnWhenItIsMended) {
    form();
    const auto ids = cluster().member_ids(3);
    const fs::path wal = disk::wal_of(cluster().disk(1));
    const fs::path kept = cluster().volume(1) / "kept";
    fs::rename(wal, kept);
    fs::create_symlink(wal, wal);
    cluster().kill_etcd(1);
    const nlohmann::json parked = cluster().await_parked();
    EXPECT_EQ(parked["replica"], 1);
    const std::string reason = parked["reason"];
    EXPECT_EQ(reason.rfind("the volume cannot be examined: ", 0), 0U) << reason;
    EXPECT_NE(reason.find(wal.string()), std::string::npos) << reason;
    EXPECT_EQ(parked["next_step"], unread_disk_step);
    EXPECT_TRUE(writer().goes_on());

    fs::remove(wal);
    fs::rename(kept, wal);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    EXPECT_EQ(cluster().set_aside(1).size(), 0U);
    EXPECT_EQ(cluster().record().epoch, Epoch{1});
}

TEST_F(Damage, AMissingDbWithItsWalKeptHeals) {
    form();
    // The log is complete from its first entry on. etcd rebuilds the db, and the member stays.
    const auto ids = cluster().member_ids(3);
    cluster().while_dead({1}, [&] { fs::remove(disk::db_of(cluster().disk(1))); });
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
    EXPECT_EQ(cluster().record().epoch, Epoch{1});
}

TEST_F(Damage, AMissingDbWhoseLogWasCompactedIsReplaced) {
    form({.replicas = 3, .set = {"snapshot_count=100"}});
    // The log names a snapshot only after its file is written, so the second file proves that the
    // first one is in the log.
    cluster().await("two snapshots", [&] {
        const fs::directory_iterator files(disk::snap_of(cluster().disk(1)));
        return std::count_if(begin(files), end(files), [](const auto& entry) {
                   return entry.path().extension() == ".snap";
               }) >= 2;
    });
    replaced_after(1, [&] { fs::remove(disk::db_of(cluster().disk(1))); });
}

TEST_F(Damage, AMissingWalWithItsDbKeptIsSetAside) {
    form();
    replaced_after(0, [&] { fs::remove_all(disk::wal_of(cluster().disk(0))); });
    EXPECT_TRUE(has_set_aside(0, "wal-missing"));
}

TEST_F(Damage, AFlippedBitInAWalRecordIsFoundBeforeEtcdStarts) {
    form();
    replaced_after(2, [&] {
        const fs::path segment = disk::segments_of(cluster().disk(2)).front();
        const auto frames = disk::frames_of(segment);
        const disk::Frame& middle = frames.at(frames.size() / 2);
        disk::flip_bit(segment, middle.offset + middle.size / 2);
    });
    EXPECT_TRUE(has_set_aside(2, "damaged"));
    EXPECT_FALSE(cluster().has_set_aside(2, "wal-damaged")) << "etcd had to find it";
}

TEST_F(Damage, AFlippedBitUnderARunningEtcdIsFoundByTheScrub) {
    form({.set = {"hash_check_period=1s"}});
    const std::string id = cluster().member_id(2);
    const fs::path segment = disk::segments_of(cluster().disk(2)).front();
    const disk::Frame early = disk::frames_of(segment).at(5);
    disk::flip_bit(segment, early.offset + early.size / 2);
    cluster().await_replaced(2, id);
    cluster().await_steady(3);
    EXPECT_TRUE(has_set_aside(2, "damaged"));
}

TEST_F(Damage, ValueBytesChangedInsideTheDbAreFoundByComparison) {
    form();
    replaced_after_a_changed_value(1);
}

// Quorate's own comparison is too slow to be first here. From 3.6 on, etcd's initial check finds
// the difference. Before 3.6 that check does not see any peers yet, and the periodic one raises
// CORRUPT, which stops all writes.
TEST_F(Damage, ACorruptAlarmEndsWithTheBadMemberReplacedAndTheAlarmDisarmed) {
    const bool old = etcd_release()->version < Version{3, 6, 0};
    form({.set = {"hash_check_period=1h", std::string("etcd_arguments=--") +
                                              (old ? "experimental-" : "") +
                                              "corrupt-check-time=1s"}});
    replaced_after_a_changed_value(1);
    for (const int ordinal : {0, 1, 2})
        EXPECT_FALSE(cluster().client(ordinal)->status(seconds(5)).alarm_corrupt);
    if (old) {
        const Ran printed = cluster().command({"explain", "--last", "300"});
        EXPECT_NE(printed.out.find("(K03 "), std::string::npos) << printed.out;
    }
}

TEST_F(Damage, AMemberRemovedByHandComesBackAsAnother) {
    form();
    const std::string id = cluster().member_id(1);
    // etcd refuses removals in the first seconds after a start.
    cluster().await("the removal", [&] {
        const MemberId member{std::stoull(id, nullptr, 16)};
        return std::holds_alternative<Done>(cluster().client(0)->remove(member, seconds(10)));
    });
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
}

}  // namespace
}  // namespace quorate::e2e
