// When a backup counts as failing or behind.
#include <gtest/gtest.h>

#include "core/rules/backup/health.hpp"

namespace quorate::test::health_of_backup {

constexpr Instant noon = Instant{} + hours(1000);

BackupHealth continuous(Span age, Span running_for = hours(1)) {
    return backup_health({.running_for = running_for, .now = noon, .stored_until = noon - age});
}

BackupHealth scheduled(Instant due) {
    return backup_health({.continuous = false,
                          .running_for = hours(100),
                          .now = noon,
                          .stored_until = noon - hours(72),
                          .next_snapshot = due});
}

TEST(BackupHealth, AContinuousBackupIsBehindAfterFiveMinutes) {
    EXPECT_EQ(continuous(minutes(5)), BackupHealth::current);
    EXPECT_EQ(continuous(minutes(6)), BackupHealth::behind);
}

TEST(BackupHealth, ABackupThatJustStartedMayCatchUp) {
    EXPECT_EQ(continuous(hours(9), seconds(30)), BackupHealth::starting);
    EXPECT_EQ(continuous(hours(9), seconds(61)), BackupHealth::behind);
}

TEST(BackupHealth, AScheduleIsJudgedByWhenItsSnapshotIsDue) {
    EXPECT_EQ(scheduled(noon + hours(1)), BackupHealth::current);
    EXPECT_EQ(scheduled(noon - minutes(29)), BackupHealth::current);
    EXPECT_EQ(scheduled(noon - minutes(31)), BackupHealth::behind);
}

TEST(BackupHealth, SilenceIsNeverCurrent) {
    EXPECT_EQ(backup_health({.running_for = minutes(4), .now = noon}), BackupHealth::starting);
    EXPECT_EQ(backup_health({.running_for = minutes(6), .now = noon}), BackupHealth::behind);
    EXPECT_EQ(scheduled(Instant{}), BackupHealth::behind);
}

TEST(BackupHealth, OnlyAFailureThatLastsCounts) {
    BackupFacts facts{.failing_for = seconds(9), .now = noon, .stored_until = noon};
    EXPECT_EQ(backup_health(facts), BackupHealth::current);
    facts.failing_for = seconds(10);
    EXPECT_EQ(backup_health(facts), BackupHealth::failing);
}

TEST(BackupHealth, AFailedDrillNeedsAttentionAlthoughNothingIsMissing) {
    EXPECT_TRUE(
        needs_attention(backup_health({.drill_failed = true, .now = noon, .stored_until = noon})));
}

}  // namespace quorate::test::health_of_backup
