// The copies of the local backup on real directories, and how one replica copies from another.
#include "adapters/backup/local_store.hpp"

#include <gtest/gtest.h>

#include "adapters/backup/local_copy.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::backup {
namespace {

using FileNames = std::vector<std::string>;
const Lineage our_cluster{"ours"};

// Its share is 1 MiB.
struct ReplicaVolume {
    ReplicaVolume() {
        std::filesystem::create_directory(dir / "etcd");
        EXPECT_TRUE(store.open_for(our_cluster));
    }

    static std::string snapshot(int revision) {
        return "20270101T000000.000Z-r" + std::to_string(revision) + "-7c1f09aa";
    }
    Result<void> put(const std::string& name, std::size_t size = 10) {
        const auto upload = QUORATE_TRY(store.create(name));
        QUORATE_TRY(upload->write(std::string(size, 'x')));
        return upload->finish();
    }
    void add_snapshot(int revision, std::size_t size = 10) {
        ASSERT_TRUE(put(snapshot(revision) + ".db.zst", size));
        ASSERT_TRUE(put(snapshot(revision) + ".json"));
    }
    void add_piece(const std::string& revisions) {
        ASSERT_TRUE(put(snapshot(1) + "." + revisions + ".20270101T000001.000Z.tail.zst"));
    }
    FileNames files() {
        FileNames names;
        const auto all = store.objects();
        for (const store::Object& one : *all)
            names.push_back(one.name + " " + std::to_string(one.size));
        return names;
    }
    // `written`: the chain that the other replica's program adds to.
    Result<void> copy_from(ReplicaVolume& other, const std::string& written = {},
                           const Lineage& lineage = our_cluster) {
        const auto ask = [&](const std::string& request) {
            return answer_local_request(other.store, our_cluster, written, request);
        };
        return copy_local_backup(ask, store, lineage, false);
    }

    test::TempDir dir;
    Bytes quota{256 << 10};
    LocalStore store{dir.path(), quota};
};

TEST(LocalStore, DropsItsOldestChainBeforeAWriteWouldExceedItsShare) {
    ReplicaVolume replica;
    for (const int revision : {1, 2, 3})
        replica.add_snapshot(revision, 400 << 10);
    EXPECT_FALSE(replica.store.chain(ReplicaVolume::snapshot(1)));
    EXPECT_TRUE(replica.store.chain(ReplicaVolume::snapshot(2)));
}

TEST(LocalStore, RefusesWhatIsLargerThanItsShareAndKeepsWhatItHas) {
    ReplicaVolume replica;
    replica.add_snapshot(1);
    const FileNames before = replica.files();
    const auto written = replica.put(ReplicaVolume::snapshot(2) + ".db.zst", 2 << 20);
    ASSERT_FALSE(written);
    EXPECT_EQ(written.error().cause, FailureCause::full_disk);
    EXPECT_EQ(replica.files(), before);
}

TEST(LocalStore, SeesWhatAnotherProcessWrites) {
    ReplicaVolume replica;
    LocalStore of_agent(replica.dir.path(), replica.quota);
    EXPECT_TRUE(of_agent.chains().empty());
    replica.add_snapshot(1);
    replica.add_piece("2-9");
    EXPECT_EQ(of_agent.chains().at(0).reach, Revision{9});
}

TEST(LocalStore, SetsTheBackupOfAnEarlierClusterAside) {
    ReplicaVolume replica;
    replica.add_snapshot(1);
    ASSERT_TRUE(replica.store.open_for(Lineage{"next"}));
    EXPECT_TRUE(replica.store.chains().empty());
    EXPECT_TRUE(
        present(replica.store.directory() / "former" / (ReplicaVolume::snapshot(1) + ".db.zst")));
}

TEST(LocalStore, DoesNotCreateADeletedVolumeAgain) {
    ReplicaVolume replica;
    std::filesystem::remove_all(replica.dir.path());
    EXPECT_FALSE(replica.store.open_for(our_cluster));
    EXPECT_FALSE(present(replica.dir.path()));
}

TEST(LocalCopy, GivesANewReplicaEverythingAndThenEachLaterPiece) {
    ReplicaVolume leader;
    ReplicaVolume follower;
    leader.add_snapshot(1);
    for (const char* revisions : {"2-9", "10-12"}) {
        leader.add_piece(revisions);
        ASSERT_TRUE(follower.copy_from(leader));
        EXPECT_EQ(follower.files(), leader.files());
    }
}

// Both have revisions 2 to 9, but volumes have gone back in between.
struct TwoHistories : testing::Test {
    TwoHistories() {
        for (ReplicaVolume* replica : {&own, &other})
            replica->add_snapshot(1);
        own.add_piece("2-9");
        for (const char* revisions : {"2-5", "6-9", "10-20"})
            other.add_piece(revisions);
    }
    ReplicaVolume own;
    ReplicaVolume other;
};

TEST_F(TwoHistories, AreNotJoined) {
    const FileNames before = own.files();
    ASSERT_TRUE(own.copy_from(other));
    EXPECT_EQ(own.files(), before);
}

TEST_F(TwoHistories, EndAsThatOfTheWriter) {
    ASSERT_TRUE(own.copy_from(other, ReplicaVolume::snapshot(1)));
    EXPECT_EQ(own.files(), other.files());
}

TEST(LocalCopy, GivesAnotherClusterNothing) {
    ReplicaVolume ours;
    ReplicaVolume stranger;
    ours.add_snapshot(1);
    EXPECT_FALSE(stranger.copy_from(ours, {}, Lineage{"other"}));
    EXPECT_TRUE(stranger.files().empty());
}

TEST(LocalCopy, ReadsNoFileOutsideOfTheStore) {
    ReplicaVolume replica;
    const std::string folder = ReplicaVolume::snapshot(1) + ".folder";
    std::filesystem::create_directory(replica.store.directory() / folder);
    ASSERT_TRUE(replace_file(replica.dir / "secret", "key"));
    EXPECT_FALSE(replica.store.read_part(folder + "/../../secret", 0, 10));
}

}  // namespace
}  // namespace quorate::backup
