// What is read from a damaged log, record by record. Logs of real etcd: tests/e2e/salvage_test.cpp.
#include "adapters/disk/wal_salvage.hpp"

#include <gmock/gmock.h>

#include <random>

#include "tests/contract/disk/files.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::disk {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct WalSalvage : testing::Test {
    WalSalvage() { record(1, number(1, 70) + number(2, 7)); }

    void record(std::uint64_t type, const std::string& data) {
        last_record = bytes.size();
        bytes += framed_record(type, data, crc);
    }
    // Each request is "TERM.INDEX".
    void entries(std::uint64_t term, std::uint64_t from, std::uint64_t to) {
        for (std::uint64_t index = from; index <= to; ++index)
            record(2, number(2, term) + number(3, index) +
                          text(4, std::to_string(term) + "." + std::to_string(index)));
    }
    void commit(std::uint64_t index) { record(3, number(1, 2) + number(3, index)); }
    void snapshot(std::uint64_t term, std::uint64_t index) {
        record(5, number(1, index) + number(2, term));
    }
    // The record after it cannot be verified either, because its checksum is chained.
    void erase_last_record() {
        std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(last_record), bytes.end(), '\0');
    }
    void flip_bit_in_last_record() { bytes[bytes.find_last_not_of('\0')] ^= 0x40; }

    SalvagedLog read(std::uint64_t after) const {
        write_bytes(dir / "0000000000000000-0000000000000000.wal", bytes);
        return salvage_log(dir.path(), LogIndex{after}).value();
    }
    std::vector<std::string> requests_after(std::uint64_t index) const {
        std::vector<std::string> requests;
        for (const LogEntry& entry : read(index).entries)
            requests.push_back(entry.request);
        return requests;
    }

    test::TempDir dir;
    std::string bytes;
    std::size_t last_record = 0;
    std::uint32_t crc = 0;
};

TEST_F(WalSalvage, DamageBeforeTheDatabasesIndexCostsNothing) {
    entries(2, 1, 3);
    erase_last_record();
    entries(2, 4, 7);
    EXPECT_THAT(requests_after(5), ElementsAre("2.6", "2.7"));
}

TEST_F(WalSalvage, EntriesEndAtAHoleAndWhatFollowsIsStillCounted) {
    entries(2, 1, 3);
    flip_bit_in_last_record();
    entries(2, 4, 7);
    commit(7);
    EXPECT_THAT(requests_after(1), ElementsAre("2.2"));
    EXPECT_EQ(read(1).committed, LogIndex{1});
    EXPECT_EQ(read(1).last.index, LogIndex{7});
    EXPECT_EQ(read(1).commit, LogIndex{7});
}

TEST_F(WalSalvage, ADamagedHardStateWithinATermIsNoHole) {
    entries(2, 1, 2);
    commit(1);
    flip_bit_in_last_record();
    entries(2, 3, 3);
    EXPECT_THAT(requests_after(0), ElementsAre("2.1", "2.2", "2.3"));
}

TEST_F(WalSalvage, ANewLeaderReplacesTheTail) {
    entries(2, 1, 3);
    entries(3, 2, 2);
    EXPECT_THAT(requests_after(0), ElementsAre("2.1", "3.2"));
}

TEST_F(WalSalvage, EntriesOfTwoLeadersAreNotJoinedAcrossDamage) {
    entries(2, 1, 3);
    entries(3, 2, 2);
    flip_bit_in_last_record();
    entries(3, 3, 4);
    commit(2);
    EXPECT_THAT(requests_after(0), ElementsAre("2.1", "2.2"));
    EXPECT_EQ(read(0).committed, LogIndex{});
}

TEST_F(WalSalvage, ASnapshotOfALaterLeaderEndsAStaleTail) {
    entries(2, 1, 5);
    snapshot(3, 4);
    EXPECT_THAT(requests_after(4), IsEmpty());
}

TEST_F(WalSalvage, TheLogOfAFoundedClusterNeedsNoDatabase) {
    entries(1, 1, 3);
    entries(2, 4, 5);
    EXPECT_TRUE(read(0).begins_empty);
}

TEST_F(WalSalvage, TheLogOfARestoredClusterNeedsItsDatabaseAlsoWhenThatRecordIsLost) {
    entries(1, 1, 1);
    snapshot(1, 1);
    const std::size_t end = bytes.find_last_not_of('\0');
    entries(2, 2, 5);
    EXPECT_FALSE(read(0).begins_empty);
    bytes[end] ^= 0x40;
    EXPECT_FALSE(read(0).begins_empty);
}

TEST_F(WalSalvage, NoDamageInventsAnEntryOrLeavesOneOut) {
    for (std::uint64_t index = 1; index <= 40; ++index) {
        entries(2, index, index);
        commit(index - 1);
    }
    const std::string whole = bytes;
    std::mt19937 random(1);
    for (int round = 0; round < 500; ++round) {
        bytes = whole;
        for (std::size_t at = random() % bytes.size(), left = 1 + random() % 64;
             left > 0 && at < bytes.size(); --left)
            bytes[at++] = static_cast<char>(random());
        std::uint64_t index = random() % 40;
        for (const std::string& request : requests_after(index))
            ASSERT_EQ(request, "2." + std::to_string(++index)) << "round " << round;
    }
}

}  // namespace
}  // namespace quorate::disk
