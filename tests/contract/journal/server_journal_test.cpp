// The file in which a server journals the changes of its standing.
#include "adapters/journal/server_journal.hpp"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/temp_dir.hpp"

namespace quorate::journal {
namespace {

struct ServerJournalFile : testing::Test {
    void append(std::int64_t second, std::size_t size = 10) const {
        server::JournalEntry entry;
        entry.wall = Instant{} + seconds(second);
        entry.release = std::string(size, 'r');
        ASSERT_TRUE(append_server_entry(file, entry));
    }
    ServerJournal read() const { return read_server_journal(file).value(); }

    test::TempDir dir;
    std::filesystem::path file = server_journal_in(dir.path());
};

TEST_F(ServerJournalFile, KeepsTheNewestEntriesWithinItsLimit) {
    for (std::int64_t second = 1; second <= 40; ++second)
        append(second, 10'000);
    EXPECT_LE(std::filesystem::file_size(file), 256U << 10U);
    EXPECT_EQ(read().unreadable, "");
    EXPECT_EQ(read().entries.back().wall, Instant{} + seconds(40));
}

TEST_F(ServerJournalFile, GoesOnAfterDamageAndKeepsTheDamagedFile) {
    append(1);
    append(2);
    std::fstream(file).seekp(-12, std::ios::end) << "damage";
    EXPECT_NE(read().unreadable, "");
    append(3);
    EXPECT_EQ(read().entries.size(), 2U);
    EXPECT_TRUE(std::filesystem::exists(file.string() + ".damaged"));
}

}  // namespace
}  // namespace quorate::journal
