// The share of the local backup, which chains it drops, and what replicas copy from each other.
#include "core/rules/backup/local_backup.hpp"

#include <gtest/gtest.h>

#include "core/rules/backup/reading.hpp"

namespace quorate {
namespace {

constexpr Bytes mib(std::uint64_t count) { return {count << 20}; }
using Names = std::vector<std::string>;

LocalDisk disk_of(Bytes capacity, Bytes free) {
    return {.capacity = capacity,
            .free = free,
            .backup = {},
            .database = mib(100),
            .copies = {},
            .quota = mib(2048)};
}

LocalChain chain(const std::string& name, std::int64_t first, Bytes size = mib(10)) {
    return {.snapshot = name,
            .first = Revision{first},
            .reach = Revision{first},
            .snapshot_size = size,
            .snapshot_files = 2,
            .is_whole = true};
}

LocalChain reaching(std::int64_t revision) {
    LocalChain longer = chain("a", 1);
    longer.reach = Revision{revision};
    longer.last_piece = "until-" + std::to_string(revision);
    return longer;
}

TEST(LocalShare, IsATenthOfASmallDisk) {
    EXPECT_EQ(local_room(disk_of(mib(5120), mib(4000))), mib(512));
}

TEST(LocalShare, IsFourTimesTheQuotaOnALargeDisk) {
    EXPECT_EQ(local_room(disk_of(mib(1 << 20), mib(1 << 19))), mib(8192));
}

TEST(LocalShare, LeavesEtcdACopyOfTheDatabaseAndRoomForItsLog) {
    EXPECT_EQ(local_room(disk_of(mib(5120), mib(400))), mib(44));
    EXPECT_EQ(local_room(disk_of(mib(5120), mib(300))), Bytes{});
}

TEST(LocalShare, DoesNotShrinkWhileTheBackupGrowsOrEtcdWritesItsCopy) {
    LocalDisk later = disk_of(mib(5120), mib(400 - 30 - 60));
    later.backup = mib(30);
    later.copies = mib(60);
    EXPECT_EQ(local_room(later), local_room(disk_of(mib(5120), mib(400))));
}

TEST(LocalChains, TheLowestRevisionsGoFirstWhateverTheClocksSaid) {
    EXPECT_EQ(chains_to_drop({chain("2030", 1), chain("2026", 5), chain("2025", 9)}, mib(15), ""),
              (Names{"2030", "2026"}));
}

TEST(LocalChains, TheOneThatIsWrittenStaysAfterTheRevisionsWentBack) {
    EXPECT_EQ(chains_to_drop({chain("lost", 90), chain("now", 10)}, mib(15), "now"), Names{"lost"});
}

TEST(LocalChains, AnUnfinishedOneGoesBeforeAnyThatCanBeRestored) {
    LocalChain unfinished = chain("unfinished", 9);
    unfinished.is_whole = false;
    EXPECT_EQ(chains_to_drop({chain("old", 1), unfinished}, mib(15), ""), Names{"unfinished"});
}

TEST(LocalChains, AllGoWhenEtcdNeedsTheRoom) {
    EXPECT_EQ(chains_to_drop({chain("a", 1), chain("b", 2)}, Bytes{}, "b"), (Names{"a", "b"}));
}

TEST(LocalChains, TheNumberOfFilesIsBounded) {
    LocalChain many = chain("old", 1);
    many.pieces = local_files_max;
    EXPECT_EQ(chains_to_drop({many, chain("new", 2)}, mib(8192), ""), Names{"old"});
}

TEST(LocalChains, ChangesThatOutgrowTheSnapshotAskForANewOne) {
    LocalChain growing = chain("a", 1, mib(100));
    growing.changes_size = mib(100);
    EXPECT_FALSE(is_outgrown(growing, mib(8192)));
    growing.changes_size = mib(101);
    EXPECT_TRUE(is_outgrown(growing, mib(8192)));
}

TEST(LocalChains, ASmallDatabaseGetsNoSnapshotForEachFewChanges) {
    LocalChain small = chain("a", 1, Bytes{4096});
    small.changes_size = mib(1);
    EXPECT_FALSE(is_outgrown(small, mib(8192)));
}

TEST(LocalCopying, AReplicaThatIsAheadKeepsItsChanges) {
    const LocalChain own = reaching(50);
    EXPECT_EQ(copy_of({.own = &own, .theirs = reaching(20), .is_written_there = true}),
              ChainCopy::none);
}

TEST(LocalCopying, OnlyTheWritersRowReplacesAnother) {
    const LocalChain own = reaching(20);
    EXPECT_EQ(copy_of({.own = &own, .theirs = reaching(50)}), ChainCopy::extend);
    EXPECT_EQ(copy_of({.own = &own, .theirs = reaching(50), .is_written_there = true}),
              ChainCopy::replace);
}

TEST(LocalCopying, NothingIsAddedToTheChainThatThisReplicaWrites) {
    const LocalChain own = reaching(20);
    EXPECT_EQ(copy_of({.own = &own, .theirs = reaching(50), .is_written_here = true}),
              ChainCopy::none);
}

TEST(LocalCopies, TheBestIsTheCurrentOneThatReachesBackFurthest) {
    const auto at = [](std::int64_t second) { return Instant{} + seconds(second); };
    const std::vector<LocalExtent> all{{}, {at(1), at(50)}, {at(40), at(100)}, {at(20), at(97)}};
    EXPECT_EQ(best_copy(all), 3U);
}

TEST(ReadingChanges, OnlyABusyClusterThatTheWatchCanCatchUpWithIsReadInBatches) {
    EXPECT_EQ(pause_between_batches(30, seconds(3)), Span{});
    EXPECT_NE(pause_between_batches(6'000, seconds(3)), Span{});
    EXPECT_EQ(pause_between_batches(30'000, seconds(3)), Span{});
}

}  // namespace
}  // namespace quorate
