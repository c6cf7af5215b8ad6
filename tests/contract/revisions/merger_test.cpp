// Small pieces become large ones, and a reader needs no room for all changes.
#include <condition_variable>

#include "adapters/backup/chain_reader.hpp"
#include "adapters/backup/endorsement.hpp"
#include "adapters/revisions/merge.hpp"
#include "tests/contract/revisions/merged_backup.hpp"

namespace quorate::backup {
namespace {

struct Merging : MergedBackup {
    std::filesystem::path first_piece() {
        return place / pieces_of(*stored.objects(), writer->snapshot()).front().object;
    }
};

TEST_F(Merging, KeepsEachRevisionAndEachTimeThroughBothLevels) {
    begin_with_pieces(20);
    merge(minutes(15));
    EXPECT_LE(piece_count(), 8);
    merge();
    EXPECT_LE(piece_count(), 2);
    expect_each_revision_and_time();
}

TEST_F(Merging, WorksWithoutThePrivateKeyOfAnEncryptedBackup) {
    encrypt();
    begin_with_pieces(6);
    merge();
    EXPECT_LE(piece_count(), 2);
    expect_each_revision_and_time();
}

TEST_F(Merging, EncryptsToTheKeysOfThePiecesAndNotToLaterOnes) {
    encrypt();
    begin_with_pieces(4);
    protection.recipients = {"the key of a later snapshot"};
    merge();
    EXPECT_EQ(restored(succeeded(find({}))), answers.at(revision()));
}

TEST_F(Merging, TakesThePiecesOfAnEarlierRunAndAnEarlierSnapshot) {
    begin_with_pieces(8);
    const Manifest earlier = writer->snapshot();
    snapshot();
    restart_merger();
    merge();
    EXPECT_LE(all_pieces_of(*stored.objects(), earlier).size(), 2);
}

TEST_F(Merging, LeavesThePiecesOfAnotherKeyAlone) {
    begin_with_pieces(8);
    const std::size_t before = piece_count();
    protection.signing_key = *pki::new_signing_key();
    merge();
    EXPECT_EQ(piece_count(), before);
}

TEST_F(Merging, LeavesThePiecesAloneThatANewKeyHasEndorsed) {
    begin_with_pieces(8);
    const std::size_t before = piece_count();
    succeeded(
        endorse(stored, listed(), protection.signing_key.public_key, *pki::new_signing_key()));
    merge();
    EXPECT_EQ(piece_count(), before);
}

TEST_F(Merging, DoesNotSignAForgedPiece) {
    begin_with_pieces(8);
    const std::filesystem::path forged = first_piece();
    std::filesystem::resize_file(forged, std::filesystem::file_size(forged) - 72);
    merge();
    merge(hours(25));
    EXPECT_EQ(first_piece(), forged);
    EXPECT_LE(piece_count(), 4);
}

TEST_F(Merging, LeavesTheDigestOfEachRevisionAsItWas) {
    snapshot();
    for (const int seconds_granted : {100, 200}) {
        etcd::test::must(client().grant(seconds_granted, seconds(seconds_granted), patience));
        const std::string key = "lock" + std::to_string(seconds_granted);
        etcd::test::must(client().compare_and_put({{key, "v", seconds_granted}}, patience));
    }
    save(1, milliseconds(1));
    const auto digests = [&] {
        std::vector<std::string> all;
        for (const auto& [saved, at] : saved_at)
            all.push_back(succeeded(fetch_point(stored, *find({.revision = saved}), db, {})));
        return all;
    };
    const auto before = digests();
    merge();
    EXPECT_EQ(digests(), before);
}

TEST_F(Merging, ServesReadersAlsoWhereNothingCanBeDeleted) {
    begin_with_pieces(20);
    stored.is_locked = true;
    succeeded(merge_once(hours(24)));
    EXPECT_FALSE(merge_once(hours(25)));
    const Point newest = succeeded(find({}));
    stored.reads = 0;
    EXPECT_EQ(restored(newest), answers.at(revision()));
    EXPECT_LE(stored.reads, 3);
}

TEST_F(Merging, LosesNothingWhereverItIsKilled) {
    begin_with_pieces(7);
    const std::filesystem::path before = dir / "before";
    std::filesystem::copy(place, before);
    for (int writes = 0; stored.writes_left < 0 || writes == 0; ++writes) {
        std::filesystem::remove_all(place);
        std::filesystem::copy(before, place);
        restart_merger();
        stored.writes_left = writes;
        if (merge_once(hours(24))) std::ignore = merge_once(hours(25));
        const int left = stored.writes_left.exchange(1000);
        expect_each_revision_and_time();
        restart_merger();
        merge();
        succeeded(merge_once(hours(26)));
        EXPECT_LE(piece_count(), 2) << "after " << writes << " writes";
        stored.writes_left = left;
    }
}

TEST_F(Merging, DeletesNothingWhileAReaderMayStillNeedIt) {
    begin_with_pieces(8);
    const std::size_t before = piece_count();
    succeeded(merge_once(hours(24)));
    succeeded(merge_once(hours(24) + minutes(1)));
    EXPECT_GT(piece_count(), before);
}

TEST_F(Merging, DeletesNothingIfTheMergedPieceIsDamaged) {
    snapshot();
    for (int i = 0; i < 4; ++i)
        write_at_random();
    save(1, milliseconds(1));
    succeeded(merge_once(hours(24)));
    std::filesystem::resize_file(first_piece(), 100);
    EXPECT_FALSE(merge_once(hours(25)));
    EXPECT_EQ(restored(succeeded(find({}))), answers.at(revision()));
}

TEST_F(Merging, KeepsAPieceOfAnotherWriterThatItDidNotMerge) {
    begin_with_pieces(4);
    const Revision first{writer->snapshot().content.revision.value + 1};
    const etcd::Change other{first, 0, false, "key",
                             revisions::new_record("key", "v", first.value)};
    succeeded(write_piece(stored, writer->snapshot(), {other}, {}, now, protection));
    merge();
    const auto pieces = all_pieces_of(*stored.objects(), writer->snapshot());
    EXPECT_TRUE(std::ranges::any_of(
        pieces, [&](const Piece& one) { return one.last == first && one.complete_at == now; }));
}

TEST_F(Merging, DoesNotStopAReaderThatListedTheStoreBefore) {
    begin_with_pieces(8);
    const Point newest = succeeded(find({}));
    merge();
    EXPECT_EQ(restored(newest), answers.at(revision()));
}

struct ManyChanges : MergedBackup {
    // 20 MiB of changes to 2 MiB of values. The snapshot has some keys that are deleted later.
    void SetUp() override {
        for (const char* key : {"deleted", "deleted and back", "unchanged", "key0"})
            put(key, "old");
        snapshot();
        erase("deleted");
        erase("deleted and back");
        for (std::size_t i = 0; i < 100; ++i)
            etcd::test::must(client().put("key" + std::to_string(i % 10),
                                          std::string(150'000 + 1'000 * i, 'v'), patience));
        put("deleted and back", "new");
        put("passing", "v");
        erase("passing");
        save(10);
    }
    static constexpr std::uintmax_t few_bytes = 4 << 20;
};

TEST_F(ManyChanges, AreCompactedIntoASnapshotOfTheSizeOfTheData) {
    EXPECT_TRUE(restored(succeeded(find({}))) == answers.at(revision()));
    EXPECT_LT(std::filesystem::file_size(db), few_bytes);
    EXPECT_EQ(succeeded(revisions::compacted_revision(db)), revision());
}

TEST_F(ManyChanges, AreCompactedBesideTheirSnapshot) {
    succeeded(fetch_point(stored, *find({}), db, {}, dir / "changes.db"));
    EXPECT_TRUE(content_of({db, dir / "changes.db"}) == answers.at(revision()));
    EXPECT_LT(std::filesystem::file_size(dir / "changes.db"), few_bytes);
}

TEST_F(ManyChanges, AreAllThereForAReaderThatAsksForThem) {
    succeeded(fetch_point(stored, *find({}), db, {}, {}, revisions::Keep::all));
    const ContentHash live = etcd::test::must(client().hash(revision(), patience));
    EXPECT_EQ(revisions::read_log_hash(db)->hash(revision(), live.compact_revision), live.hash);
}

// Answers no request until four of them wait.
struct GatheringStore final : store::ObjectStore {
    explicit GatheringStore(store::ObjectStore& of) : files(of) {}
    Result<std::vector<store::Object>> objects() override { return files.objects(); }
    Result<void> read(const std::string& name, const store::Sink& to) override {
        std::unique_lock lock(mutex);
        ++reads;
        has_more.notify_all();
        if (!has_more.wait_for(lock, std::chrono::seconds(30), [&] { return reads >= 4; }))
            return unavailable("got one request at a time", name);
        return files.read(name, to);
    }
    Result<std::unique_ptr<store::Upload>> create(const std::string& name) override {
        return files.create(name);
    }
    Result<void> remove(const std::string& name) override { return files.remove(name); }

    store::ObjectStore& files;
    std::mutex mutex;
    std::condition_variable has_more;
    std::size_t reads = 0;
};

TEST_F(MergedBackup, PiecesAreFetchedSeveralAtOnceAndEachOnce) {
    begin_with_pieces(10);
    GatheringStore gathering(stored);
    succeeded(fetch_point(gathering, *find({}), db, {}));
    EXPECT_EQ(gathering.reads, piece_count() + 1);
}

}  // namespace
}  // namespace quorate::backup
