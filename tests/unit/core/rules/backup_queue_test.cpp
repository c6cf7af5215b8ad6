// When a replica that no longer runs the backup sends its queue.
#include <gtest/gtest.h>

#include "core/rules/backup/queue.hpp"

namespace quorate {
namespace {

TEST(LeftQueue, IsSentByAReplicaThatDoesNotRunTheBackup) {
    EXPECT_TRUE(sends_left_queue({.has_queue = true, .reaches_store = true}));
    EXPECT_FALSE(sends_left_queue({.has_queue = true, .runs_backup = true, .reaches_store = true}));
    EXPECT_FALSE(sends_left_queue({.has_queue = true}));
    EXPECT_FALSE(sends_left_queue({.reaches_store = true}));
}

TEST(LeftQueue, WaitsWhileTheWriterMayStoreOtherChangesForItsRevisions) {
    EXPECT_FALSE(may_send_left_queue({.queued_until = {42}, .stored_until = {41}}));
    EXPECT_TRUE(may_send_left_queue({.queued_until = {42}, .stored_until = {42}}));
    EXPECT_TRUE(may_send_left_queue(
        {.queued_until = {42}, .stored_until = {9}, .has_later_snapshot = true}));
}

TEST(LeftQueue, ReachesAStoreWithinHalfAMinuteOfItsReturn) {
    EXPECT_EQ(pause_of_left_queue(1, false), seconds(1));
    EXPECT_EQ(pause_of_left_queue(1'000, false), seconds(30));
    EXPECT_EQ(pause_of_left_queue(1'000, true), minutes(5));
}

}  // namespace
}  // namespace quorate
