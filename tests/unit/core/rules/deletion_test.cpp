// Where a deletion began. A history is written as words, one for each revision from 11 on: "+a"
// writes key a, "~a" writes it with a deletion timestamp, "-ab" deletes a and b at once, and "..."
// is a long pause. Keys in capitals have a lease.
#include <gtest/gtest.h>

#include <sstream>

#include "core/rules/backup/deletion.hpp"

namespace quorate {
namespace {

KeyHistory key_history(const std::string& snapshot, const std::string& changes,
                       std::int64_t first = 10) {
    Instant now = Instant{} + seconds(1);
    KeyHistory history{{}, {}, now, Revision{first}};
    const auto read = [&](const std::string& text, std::vector<KeyVersion>& to, int step) {
        std::istringstream words(text);
        for (std::string word; words >> word;) {
            if (word == "...") {
                now = now + deletion_pause_max + seconds(1);
                continue;
            }
            history.last.value += step;
            const KeyState state = word[0] == '+'   ? KeyState::live
                                   : word[0] == '~' ? KeyState::terminating
                                                    : KeyState::absent;
            for (const char key : word.substr(1))
                to.push_back({std::string(1, key), state, history.last, now, 0, key < 'a'});
        }
    };
    read(snapshot, history.snapshot, 0);
    read(changes, history.changes, 1);
    return history;
}

// 0: there is no deletion.
std::int64_t revision_before(const std::string& snapshot, const std::string& changes) {
    const auto runs = deletion_runs({key_history(snapshot, changes)});
    return runs.empty() ? 0 : runs.front().before.revision.value;
}

TEST(Deletion, OfAKeyIsItsLastOne) {
    EXPECT_EQ(revision_before("+a", "+a"), 0);
    EXPECT_EQ(revision_before("+a", "-a"), 10);
    EXPECT_EQ(revision_before("+a", "-a +a"), 10);
    EXPECT_EQ(revision_before("+a", "-a +a -a"), 12);
}

TEST(Deletion, BeginsWithTheDeletionTimestamp) {
    EXPECT_EQ(revision_before("+a", "+a ~a ~a ... -a"), 11);
    EXPECT_EQ(revision_before("+a", "~a"), 10);
    EXPECT_EQ(revision_before("~a", "-a"), 0);
}

TEST(Deletion, OfSeveralKeysBeginsWithTheFirst) {
    EXPECT_EQ(revision_before("+abc", "-a -b -c"), 10);
    EXPECT_EQ(revision_before("+abc", "-a +c -b +c"), 10);
    EXPECT_EQ(revision_before("+abc", "~a ~b -a -c -b"), 10);
}

TEST(Deletion, DoesNotReachBackOverAPause) {
    EXPECT_EQ(revision_before("+abc", "-a ... -b -c"), 11);
}

TEST(Deletion, DoesNotReachBackOverTheLastWriteOfOneOfItsKeys) {
    EXPECT_EQ(revision_before("+abc", "-a +b -bc"), 12);
    EXPECT_EQ(revision_before("+ab", "-a +c -b -c"), 12);
}

TEST(Deletion, IsNotHiddenByLeasesThatExpireLater) {
    EXPECT_EQ(revision_before("+ab", "-ab +L -L"), 10);
    EXPECT_EQ(revision_before("+ab", "+L -L"), 11);
}

TEST(Deletion, BetweenTwoHistoriesFollowsTheEndOfTheOlder) {
    for (const char* later : {"", "~a"}) {
        const auto runs = deletion_runs({key_history("+a", "+a"), key_history(later, "", 20)});
        ASSERT_EQ(runs.size(), 1U);
        EXPECT_EQ(runs[0].before, (RestorePosition{0, Revision{11}}));
        EXPECT_TRUE(runs[0].is_in_gap);
    }
}

TEST(Deletion, MayBeginBeforeTheSnapshotThatItFollowsClosely) {
    EXPECT_TRUE(deletion_runs({key_history("+b", "-b")})[0].may_begin_earlier);
    EXPECT_FALSE(deletion_runs({key_history("+b", "... -b")})[0].may_begin_earlier);
    const auto runs = deletion_runs({key_history("+ab", "-a"), key_history("+b", "-b", 11)});
    EXPECT_EQ(runs[0].before, (RestorePosition{0, Revision{10}}));
}

TEST(Deletion, OfUnknownTimeJoinsAnotherOnlyAtTheNextRevision) {
    KeyHistory history = key_history("+abc", "-a +x -b -c");
    for (KeyVersion& change : history.changes)
        change.at = {};
    EXPECT_EQ(deletion_runs({history}).front().before.revision.value, 12);
}

}  // namespace
}  // namespace quorate
