// The file of a member that runs gives the hash that the member itself gives. QUORATE_ETCD names
// another release.
#include "adapters/revisions/running_db.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <random>
#include <thread>

#include "tests/contract/disk/files.hpp"
#include "tests/support/etcd.hpp"

namespace quorate::revisions {
namespace {

using etcd::test::must;
using etcd::test::patience;

struct RunningMember : testing::Test {
    etcd::Client& client() { return cluster.at(0).client(); }
    std::filesystem::path data() { return cluster.dir() / cluster.at(0).name(); }

    // Puts of all sizes, and deletions, which etcd commits at once.
    Revision write(int changes, std::minstd_rand& random) {
        for (int i = 0; i < changes; ++i) {
            const std::string key = "key" + std::to_string(random() % 300);
            if (random() % 4 == 0)
                must(client().erase(key, patience));
            else
                must(client().put(key, std::string(random() % 2 ? 100 : random() % 90'000, 'x'),
                                  patience));
        }
        return must(client().put("the end", "", patience));
    }
    std::string scrubbed() { return scrub_running_member(data(), data() / "member/wal").value(); }
    // The middle of a log that has some hundred entries, all of which the db has applied.
    std::pair<std::filesystem::path, std::uint64_t> middle_of_log() {
        for (int i = 0; i < 100; ++i)
            must(client().put("key", std::string(2000, 'x'), patience));
        EXPECT_TRUE(hash_running_db(data(), must(client().put("the end", "", patience))));
        const auto segment = data() / "member/wal/0000000000000000-0000000000000000.wal";
        return {segment, 50 * 2048};
    }
    void expect_etcds_hash(Revision at) {
        const auto of_file = hash_running_db(data(), at);
        ASSERT_TRUE(of_file) << of_file.error().what;
        const ContentHash of_etcd = must(client().hash(at, patience));
        EXPECT_EQ(of_file->compact_revision, of_etcd.compact_revision);
        EXPECT_EQ(of_file->hash, of_etcd.hash) << "at revision " << at.value;
    }

    etcd::test::Cluster cluster{{}};
    std::minstd_rand dice{7};
};

TEST_F(RunningMember, HasEtcdsHashBeforeAndAfterACompactionAndADefragmentation) {
    expect_etcds_hash(write(1, dice));
    const Revision earlier = write(300, dice);
    const Revision later = write(300, dice);
    expect_etcds_hash(earlier);
    must(client().compact(Revision{earlier.value - 20}, patience));
    expect_etcds_hash(earlier);
    must(client().defragment(patience));
    expect_etcds_hash(later);
}

TEST_F(RunningMember, HasEtcdsHashWhileClientsWrite) {
    const Revision at = write(800, dice);
    const std::uint32_t expected = must(client().hash(at, patience)).hash;
    const std::jthread writer([&](const std::stop_token& stop) {
        for (std::minstd_rand random{8}; !stop.stop_requested();)
            write(5, random);
    });
    for (int i = 0; i < 40; ++i)
        ASSERT_EQ(hash_running_db(data(), at).value().hash, expected);
}

TEST_F(RunningMember, AScrubFindsNoFaultTwiceWhileClientsWrite) {
    const std::jthread writer([&](const std::stop_token& stop) {
        for (std::minstd_rand random{8}; !stop.stop_requested();)
            write(5, random);
    });
    std::string last;
    for (int i = 0; i < 20; ++i) {
        const std::string fault = scrubbed();
        ASSERT_TRUE(fault.empty() || fault != std::exchange(last, fault)) << fault;
        write(1, dice);
    }
}

TEST_F(RunningMember, AScrubFindsAFlippedBitInTheLog) {
    const auto [segment, offset] = middle_of_log();
    EXPECT_EQ(scrubbed(), "");
    disk::flip_bit(segment, offset);
    EXPECT_NE(scrubbed().find(segment.string()), std::string::npos) << scrubbed();
}

TEST_F(RunningMember, AScrubFindsASectorOfZerosThatLooksLikeATornTail) {
    const auto [segment, offset] = middle_of_log();
    disk::overwrite(segment, offset, std::string(512, '\0'));
    EXPECT_NE(scrubbed().find("the WAL ends at"), std::string::npos) << scrubbed();
}

TEST_F(RunningMember, AScrubFindsPagesOfTheDbThatAreOverwritten) {
    middle_of_log();
    disk::overwrite(data() / "member/snap/db", 100 << 10, std::string(64 << 10, '\0'));
    EXPECT_NE(scrubbed().find("the db is damaged"), std::string::npos) << scrubbed();
}

// Keys are put and deleted again, and compactions remove both records while the file is read.
TEST_F(RunningMember, HasEtcdsHashWhileItIsCompacted) {
    const Revision at = write(1500, dice);
    std::map<Revision, std::uint32_t> of_etcd{{{-1}, must(client().hash(at, patience)).hash}};
    std::vector<ContentHash> of_file;
    std::atomic<bool> has_read = false;
    {
        const std::jthread reader([&](const std::stop_token& stop) {
            while (!stop.stop_requested())
                if (const auto hash = hash_running_db(data(), at)) {
                    of_file.push_back(*hash);
                    has_read = true;
                }
        });
        for (Revision first{50}; first < at; first.value += 50) {
            must(client().compact(first, patience));
            of_etcd[first] = must(client().hash(at, patience)).hash;
            // On a busy machine, compactions without a pause would overtake every reading.
            if (first.value % 250 != 0) continue;
            has_read = false;
            ASSERT_TRUE(quorate::test::eventually([&] { return has_read.load(); }));
        }
    }
    for (const ContentHash& one : of_file)
        ASSERT_EQ(one.hash, of_etcd.at(one.compact_revision)) << one.compact_revision.value;
}

TEST_F(RunningMember, HasNoHashOfACompactedRevision) {
    const Revision earlier = write(10, dice);
    must(client().compact(write(10, dice), patience));
    EXPECT_FALSE(hash_running_db(data(), earlier));
}

TEST_F(RunningMember, HasNoHashOfAFileThatItDoesNotServe) {
    const Revision at = write(10, dice);
    ASSERT_TRUE(hash_running_db(data(), at));
    const std::filesystem::path db = data() / "member" / "snap" / "db";
    std::filesystem::copy_file(db, data() / "copy");
    std::filesystem::rename(data() / "copy", db);
    EXPECT_FALSE(hash_running_db(data(), at));
}

TEST_F(RunningMember, CountsNeitherHistoryNorDeletedKeysAsLiveData) {
    for (const char* key : {"kept", "kept", "deleted", "kept"})
        must(client().put(key, std::string(100'000, 'x'), patience));
    ASSERT_TRUE(hash_running_db(data(), must(client().erase("deleted", patience))));
    EXPECT_NEAR(static_cast<double>(measure_running_db(data()).value().size.value), 100'000, 100);
}

}  // namespace
}  // namespace quorate::revisions
