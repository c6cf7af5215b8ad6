// Setting etcd's data aside, wherever it is, and deleting old data that was set aside.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <functional>
#include <future>

#include "tests/contract/disk/files.hpp"
#include "tests/contract/disk/real_etcd.hpp"
#include "tests/contract/disk/witness.hpp"
#include "tests/support/mount.hpp"

namespace quorate::disk {
namespace {
namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr Instant evening{1'795'247'217'654'321};  // 2026-11-21 07:46:57.654321 UTC

void make_data(const Volume& volume, std::size_t bytes = 10) {
    fs::create_directories(snap_of(volume));
    write_bytes(snap_of(volume) / "some", std::string(bytes, 'x'));
}

class SetAsideTest : public testing::Test {
  protected:
    std::string set_aside_at(Instant at, std::size_t bytes = 10) {
        make_data(volume_, bytes);
        auto path = set_aside(volume_, {.reason = "test", .at = at});
        EXPECT_TRUE(path) << (path ? "" : path.error().what);
        return path ? path->filename().string() : "";
    }

    bool there(const std::string& name) const {
        return fs::exists(volume_.root / "set-aside" / name);
    }

    static std::vector<std::string> names_of(const Result<std::vector<Kept>>& all) {
        EXPECT_TRUE(all) << (all ? "" : all.error().what);
        std::vector<std::string> names;
        if (all)
            for (const Kept& one : *all)
                names.push_back(one.path.filename());
        return names;
    }
    Result<std::vector<FormerFolder>> folders() const {
        return former_folders(volume_, QUORATE_TRY(kept_data(volume_)), evening);
    }

    test::TempDir place_;
    Volume volume_{place_ / "replica-0"};
};

TEST_F(SetAsideTest, LostWritesArePurgedOnlyAfterTheLossIsAccepted) {
    make_data(volume_);
    const fs::path lost = set_aside(volume_, {.reason = "other-history", .at = evening}).value();
    EXPECT_FALSE(purge(volume_, {lost}));
    const auto accepted = accept_loss(volume_, lost, evening + hours(24));
    EXPECT_THAT(names_of(kept_data(volume_)), ElementsAre("20261122T074657Z-accepted-loss"));
    EXPECT_TRUE(purge(volume_, {accepted.value()}));
}

TEST_F(SetAsideTest, NothingButALossIsAccepted) {
    const fs::path other = volume_.root / "set-aside" / set_aside_at(evening);
    fs::create_directory(place_ / "other-history");
    EXPECT_FALSE(accept_loss(volume_, other, evening));
    EXPECT_FALSE(accept_loss(volume_, place_ / "other-history", evening));
}

TEST_F(SetAsideTest, NameSaysWhenAndWhy) {
    make_data(volume_);
    const auto path = set_aside(volume_, {.reason = "wal-damaged", .at = evening});
    ASSERT_TRUE(path) << path.error().what;
    EXPECT_EQ(*path, volume_.root / "set-aside" / "20261121T074657Z-wal-damaged");
    EXPECT_FALSE(fs::exists(volume_.root / "etcd"));
    EXPECT_EQ(bytes_of(*path / "member" / "snap" / "some"), "xxxxxxxxxx");
    EXPECT_EQ(report_on(volume_).shape, DiskShape::empty);
}

TEST_F(SetAsideTest, TakenNameGetsANumber) {
    EXPECT_EQ(set_aside_at(evening), "20261121T074657Z-test");
    EXPECT_EQ(set_aside_at(evening), "20261121T074657Z-test-2");
    EXPECT_EQ(set_aside_at(evening), "20261121T074657Z-test-3");
    EXPECT_TRUE(there("20261121T074657Z-test"));
}

TEST_F(SetAsideTest, WithoutDataDirectoryThereIsNothingToDo) {
    const auto path = set_aside(volume_, {.reason = "again", .at = evening});
    ASSERT_TRUE(path);
    EXPECT_EQ(*path, "");
    EXPECT_FALSE(fs::exists(volume_.root));
}

TEST_F(SetAsideTest, MoveIsDurableOnBothSidesWhenItReturns) {
    make_data(volume_);
    fs::create_directories(volume_.root / "set-aside");
    witnessed();
    const auto path = set_aside(volume_, {.reason = "test", .at = evening});
    ASSERT_TRUE(path);
    const std::string root = volume_.root.string();
    EXPECT_THAT(witnessed(), ElementsAre("rename " + root + "/etcd " + path->string(),
                                         "fsync " + root + "/set-aside", "fsync " + root));
}

TEST_F(SetAsideTest, ReasonThatIsNoNameIsRefused) {
    make_data(volume_);
    for (const std::string& reason :
         {std::string(), std::string("../x"), std::string("Two Words"), std::string(65, 'a')}) {
        const auto name = set_aside(volume_, {.reason = reason, .at = evening});
        ASSERT_FALSE(name) << reason;
        EXPECT_EQ(name.error().kind, FailureKind::refused);
    }
    EXPECT_TRUE(fs::exists(volume_.root / "etcd"));
}

TEST_F(SetAsideTest, RunningEtcdKeepsItsDirectory) {
    RealEtcd etcd(volume_);
    const auto name = set_aside(volume_, {.reason = "test", .at = evening});
    ASSERT_FALSE(name);
    EXPECT_THAT(name.error().what, HasSubstr("in use"));
    EXPECT_TRUE(fs::exists(volume_.root / "etcd"));
    etcd.stop(SIGTERM);
    EXPECT_TRUE(set_aside(volume_, {.reason = "test", .at = evening}));
}

TEST_F(SetAsideTest, TheNewestWithinOneSecondIsListedFirst) {
    std::string newest;
    for (int i = 0; i < 11; ++i)
        newest = set_aside_at(evening);
    EXPECT_EQ(newest, "20261121T074657Z-test-11");
    EXPECT_EQ(names_of(kept_data(volume_)).at(0), newest);
}

TEST_F(SetAsideTest, OtherNamesAreNoFormerData) {
    const fs::path directory = volume_.root / "set-aside";
    for (const std::string name :
         {"notes", "20261121T074657Z", "20261341T074657Z-x", "x.deleting"}) {
        fs::create_directories(directory / name);
    }
    EXPECT_THAT(folders().value(), IsEmpty());
    EXPECT_TRUE(there("notes"));
    EXPECT_TRUE(there("20261121T074657Z"));
    EXPECT_TRUE(there("20261341T074657Z-x"));
    EXPECT_TRUE(there("x.deleting"));
}

TEST_F(SetAsideTest, TheRemainsOfAnInterruptedDeletionAreRemoved) {
    const std::string name = set_aside_at(evening);
    const fs::path directory = volume_.root / "set-aside";
    fs::rename(directory / name, directory / (name + ".deleting"));
    EXPECT_THAT(folders().value(), IsEmpty());
    EXPECT_TRUE(fs::is_empty(directory));
}

TEST_F(SetAsideTest, AllThatIsKeptSaysWhyHowMuchAndOfWhichEpoch) {
    VolumeIdentity identity;
    identity.lineage = Lineage{"6f1c7e52"};
    identity.epoch = Epoch{3};
    ASSERT_TRUE(stamp(volume_, identity));
    set_aside_at(evening - hours(1), 1'000'000);
    fs::create_directories(volume_.root / "journal.set-aside-20261121T074657Z-damaged");
    fs::create_directories(volume_.root / "before-upgrade" / "20261120T074657Z-from-3-5-35");
    const auto kept = kept_data(volume_);
    EXPECT_THAT(names_of(kept),
                ElementsAre("journal.set-aside-20261121T074657Z-damaged", "20261121T064657Z-test",
                            "20261120T074657Z-from-3-5-35"));
    const std::vector<FormerFolder> seen = folders().value();
    EXPECT_EQ(seen.at(0).kind, FormerDataKind::journal);
    EXPECT_EQ(seen.at(1).kind, FormerDataKind::set_aside);
    EXPECT_EQ(seen.at(1).age.us / seconds(1).us, 3'600);
    EXPECT_EQ(seen.at(2).kind, FormerDataKind::upgrade_copy);
    const Kept& data = (*kept)[1];
    EXPECT_EQ(data.reason, "test");
    EXPECT_EQ(data.epoch, Epoch{3});
    EXPECT_GE(data.bytes.value, 1'000'000U);
    EXPECT_EQ((*kept)[0].epoch, std::nullopt);
}

TEST_F(SetAsideTest, PurgeDeletesWhatIsNamedAndNothingWhenOneNameIsWrong) {
    const fs::path folder = volume_.root / "set-aside";
    const std::string first = set_aside_at(evening - hours(1));
    const std::string second = set_aside_at(evening);
    write_bytes(volume_.root / "notes", "x");
    EXPECT_FALSE(purge(volume_, {folder / first, volume_.root / "notes"}));
    EXPECT_TRUE(there(first));
    ASSERT_TRUE(purge(volume_, {folder / first}));
    EXPECT_FALSE(there(first));
    EXPECT_TRUE(there(second));
}

TEST_F(SetAsideTest, PurgeAcceptsAFolderThatWasDeletedSinceItWasListed) {
    const fs::path folder = volume_.root / "set-aside";
    const std::string first = set_aside_at(evening - hours(1));
    const std::string second = set_aside_at(evening);
    ASSERT_TRUE(purge(volume_, {folder / first}));
    fs::create_directory(volume_.root / "notes.deleting");
    EXPECT_TRUE(purge(volume_, {folder / first, folder / second, volume_.root / "notes"}));
    EXPECT_FALSE(there(second));
    EXPECT_TRUE(fs::exists(volume_.root / "notes.deleting"));
}

// The agent and `quorate set-aside purge` work on one volume without a lock between them.
struct TwoAtOnce : SetAsideTest {
    using Work = std::function<Result<void>()>;

    // Both must succeed, and all data must be gone. `other` is repeated while purge runs.
    void purge_during(const Work& other) {
        for (int round = 0; round < 10; ++round) {
            folders_.clear();
            for (int copy = 0; copy < 3; ++copy) {
                for (int file = 0; file < 100; ++file)
                    fs::create_directories(snap_of(volume_) / std::to_string(file) / "below");
                folders_.push_back(volume_.root / "set-aside" / set_aside_at(evening));
            }
            std::atomic<bool> purging = true;
            auto beside = std::async(std::launch::async, [&] {
                Result<void> done;
                while (done && purging)
                    done = other();
                return done;
            });
            const auto purged = purge(volume_, folders_);
            purging = false;
            const auto done = beside.get();
            ASSERT_TRUE(purged) << purged.error().what;
            ASSERT_TRUE(done) << done.error().what;
            ASSERT_TRUE(fs::is_empty(volume_.root / "set-aside"));
        }
    }
    static Result<void> succeeded(const Result<std::vector<FormerFolder>>& result) {
        if (!result) return std::unexpected(result.error());
        return {};
    }

    std::vector<fs::path> folders_;
};

TEST_F(TwoAtOnce, TheAgentFinishesInterruptedDeletions) {
    purge_during([&] { return succeeded(folders()); });
}

TEST_F(TwoAtOnce, ASecondPurge) {
    purge_during([&] { return purge(volume_, folders_); });
}

// etcd's directory is a disk of its own, or a link to one.
struct OtherDisk : SetAsideTest {
    void SetUp() override {
        if (!test::Mount::possible()) GTEST_SKIP() << test::Mount::not_possible;
    }
    void expect_moved_within(const fs::path& disk) {
        make_data(volume_);
        const auto path = set_aside(volume_, {.reason = "test", .at = evening});
        ASSERT_TRUE(path) << path.error().what;
        EXPECT_EQ(bytes_of(disk / "set-aside" / path->filename() / "member/snap/some"),
                  "xxxxxxxxxx");
        EXPECT_EQ(report_on(volume_).shape, DiskShape::empty);
        EXPECT_THAT(names_of(kept_data(volume_)), ElementsAre(path->filename().string()));
        make_data(volume_);
        EXPECT_TRUE(fs::exists(disk / "member" / "snap" / "some")) << "new data is elsewhere";
        EXPECT_TRUE(set_aside(volume_, {.reason = "test", .at = evening}));
        EXPECT_EQ(names_of(kept_data(volume_)).size(), 2U);
    }
};

TEST_F(OtherDisk, AMountPointStaysAndItsContentIsMoved) {
    const test::Mount disk(volume_.root / "etcd");
    expect_moved_within(volume_.root / "etcd");
    EXPECT_TRUE(fs::exists(volume_.root / "etcd" / "lost+found"));
}

TEST_F(OtherDisk, ALinkStaysALinkToTheSameDisk) {
    const test::Mount disk(place_ / "fast");
    fs::create_directories(volume_.root);
    fs::create_directory_symlink(place_ / "fast", volume_.root / "etcd");
    expect_moved_within(place_ / "fast");
    EXPECT_TRUE(fs::is_symlink(volume_.root / "etcd"));
}

// Two mounts of a directory are one file system, but files cannot be renamed between them.
TEST_F(OtherDisk, ASecondMountOfTheSameFileSystemIsAnotherDisk) {
    fs::create_directories(place_ / "fast");
    fs::create_directories(volume_.root / "etcd");
    ASSERT_EQ(::mount((place_ / "fast").c_str(), (volume_.root / "etcd").c_str(), nullptr, MS_BIND,
                      nullptr),
              0);
    expect_moved_within(place_ / "fast");
    ::umount2((volume_.root / "etcd").c_str(), MNT_DETACH);
}

TEST_F(OtherDisk, WhereSetAsideItselfIsADiskTheDataStaysOnItsOwn) {
    const test::Mount archive(volume_.root / "set-aside");
    expect_moved_within(volume_.root / "etcd");
}

TEST_F(OtherDisk, ALinkWithoutItsDiskIsNoEmptyVolume) {
    fs::create_directories(volume_.root);
    fs::create_directory_symlink(place_ / "not-mounted", volume_.root / "etcd");
    const auto report = examine(volume_);
    ASSERT_FALSE(report);
    EXPECT_EQ(report.error().kind, FailureKind::unavailable);
    EXPECT_THAT(report.error().what, HasSubstr("not-mounted"));
}

TEST_F(OtherDisk, AMountWithinTheDataIsRefusedWithTheWayOut) {
    make_data(volume_);
    const test::Mount disk(volume_.root / "etcd" / "member" / "wal");
    const auto path = set_aside(volume_, {.reason = "test", .at = evening});
    ASSERT_FALSE(path);
    EXPECT_THAT(path.error().what,
                HasSubstr("mount that disk at " + (volume_.root / "etcd").string()));
    EXPECT_TRUE(fs::exists(snap_of(volume_) / "some"));
}

TEST_F(OtherDisk, ARealEtcdGoesOnBesideWhatIsSetAside) {
    const test::Mount disk(volume_.root / "etcd");
    MemberId before;
    {
        RealEtcd etcd(volume_);
        etcd.put_many(3);
        before = etcd.status().member_id;
        etcd.stop(SIGTERM);
    }
    const auto path = set_aside(volume_, {.reason = "test", .at = evening});
    ASSERT_TRUE(path) << path.error().what;
    {
        RealEtcd etcd(volume_);
        EXPECT_EQ(etcd.status().revision, Revision{1}) << "begins anew";
        etcd.stop(SIGTERM);
    }
    // Data that was kept can be used again.
    ASSERT_TRUE(set_aside(volume_, {.reason = "test", .at = evening}));
    ASSERT_TRUE(move_in(volume_, *path));
    RealEtcd etcd(volume_);
    EXPECT_EQ(etcd.status().member_id, before);
    EXPECT_EQ(etcd.status().revision, Revision{4});
}

// Ends a process before each of the calls that make the change durable, one after another.
TEST_F(OtherDisk, ACrashAtAnyPointLeavesTheDataWholeHereOrThere) {
    for (const bool mounted : {false, true}) {
        std::optional<test::Mount> disk;
        if (mounted) disk.emplace(volume_.root / "etcd");
        bool completed = false;
        for (int calls = 0; !completed; ++calls) {
            ASSERT_LT(calls, 50);
            make_data(volume_);
            write_bytes(volume_.root / "etcd" / "notes", "of a person");
            const pid_t child = ::fork();
            if (child == 0) {
                end_after(calls);
                ::_exit(set_aside(volume_, {.reason = "test", .at = evening}) ? 1 : 2);
            }
            int status = 0;
            ASSERT_EQ(::waitpid(child, &status, 0), child);
            completed = WEXITSTATUS(status) == 1;
            const bool here = fs::exists(snap_of(volume_) / "some");
            ASSERT_TRUE(set_aside(volume_, {.reason = "test", .at = evening}));
            EXPECT_FALSE(fs::exists(volume_.root / "etcd" / "member"));
            std::size_t copies = 0;
            const auto kept = kept_data(volume_);
            ASSERT_TRUE(kept);
            for (const Kept& one : *kept)
                copies += fs::exists(one.path / "member" / "snap" / "some");
            EXPECT_EQ(copies, 1U) << "after " << calls << " calls; it was "
                                  << (here ? "here" : "gone");
            for (const Kept& one : *kept)
                fs::remove_all(one.path);
        }
    }
}

TEST_F(OtherDisk, AFullDiskHasRoomForWhatWasPrepared) {
    VolumeIdentity identity;
    identity.lineage = Lineage{"6f1c7e52"};
    for (const fs::path& at : {volume_.root, volume_.root / "etcd"}) {
        const test::Mount disk(at, "nr_inodes=14");
        ASSERT_TRUE(stamp(volume_, identity));
        make_data(volume_);
        ASSERT_TRUE(prepare_set_aside(volume_));
        std::error_code full;
        for (int i = 0; !full; ++i)
            fs::create_directory(snap_of(volume_) / std::to_string(i), full);
        ASSERT_EQ(full, std::errc::no_space_on_device);
        const auto path = set_aside(volume_, {.reason = "test", .at = evening});
        ASSERT_TRUE(path) << path.error().what;
        EXPECT_EQ(report_on(volume_).shape, DiskShape::empty);
        EXPECT_TRUE(report_on(volume_).identity->data_seen);
    }
}

TEST_F(OtherDisk, FormerDataHasTheFreeSpaceOfItsOwnDisk) {
    const test::Mount disk(volume_.root, "size=16m");
    set_aside_at(evening, 9 << 19);
    EXPECT_EQ(folders().value().at(0).disk_free.value >> 20, 11U);
}

}  // namespace
}  // namespace quorate::disk
