// The metrics of an agent and of a backup, as Prometheus reads them.
#include "adapters/metrics/metrics.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapters/metrics/backup.hpp"
#include "tests/support/parked_cases.hpp"

namespace quorate::metrics {
namespace {

using testing::HasSubstr;

std::string members_compared(const State& state) {
    Metrics metrics(Ordinal{0});
    metrics.state_is(state);
    return metrics.text();
}

TEST(Parked, IsOneForEveryCauseToWaitForAPerson) {
    EXPECT_THAT(members_compared(test::state()), HasSubstr("quorate_parked{replica=\"0\"} 0"));
    for (const test::ParkedCase& one : test::parked_cases)
        EXPECT_THAT(members_compared(one.state()), HasSubstr("quorate_parked{replica=\"0\"} 1"))
            << parked(one.state())->reason;
}

// Otherwise the alert on missing replicas would fire for good once a server was replaced.
TEST(DesiredReplicas, LeaveOutVacantOrdinals) {
    State state = test::state();
    state.facts.desired = Desired{.replicas = 4, .vacant = 0b10};
    EXPECT_THAT(members_compared(state), HasSubstr("quorate_desired_replicas{replica=\"0\"} 3"));
}

TEST(Backup, SaysHowFarItIsAndWhenItWasProven) {
    BackupMetrics metrics;
    EXPECT_THAT(metrics.text(), HasSubstr("quorate_backup_stored_timestamp_seconds 0"));
    metrics.snapshot_taken(Instant{1'000'000}, 7);
    metrics.stored_until(Instant{2'500'000});
    metrics.proven(Instant{3'000'000});
    metrics.drilled(Instant{4'000'000}, true);
    metrics.stored(7);
    metrics.stored(5);
    for (const char* line :
         {"quorate_backup_snapshot_timestamp_seconds 1\n", "quorate_backup_snapshot_bytes 7\n",
          "quorate_backup_stored_timestamp_seconds 2.5\n",
          "quorate_backup_proven_timestamp_seconds 3\n",
          "quorate_backup_drill_timestamp_seconds 4\n", "quorate_backup_drill_failed 1\n",
          "quorate_backup_stored_bytes_total 12\n"})
        EXPECT_THAT(metrics.text(), HasSubstr(line));
}

}  // namespace
}  // namespace quorate::metrics
