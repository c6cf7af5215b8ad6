// When a schedule comes next. The times around a change of clocks are what robfig/cron gives, by
// which Kubernetes starts its CronJobs.
#include "adapters/backup/schedule.hpp"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "adapters/base/utc_stamp.hpp"

namespace quorate::backup {
namespace {

using Times = std::vector<std::string>;

// The next times after this one, in UTC.
Times next(const std::string& text, const std::string& after, std::size_t count = 1) {
    const auto schedule = parse_schedule(text);
    if (!schedule) return {schedule.error().where + ": " + schedule.error().what};
    use_zone(*schedule);
    Times times;
    for (Instant at = *parse_utc(after); times.size() < count;) {
        at = next_time(*schedule, at);
        times.push_back(utc_text(at));
    }
    return times;
}

TEST(Schedule, IsASpanOrTheFieldsOfCron) {
    const char* const now = "2026-12-22T14:07:30Z";  // a Tuesday
    EXPECT_EQ(next("6h", now), Times{"2026-12-22T20:07:30Z"});
    EXPECT_EQ(next("@hourly", now, 2), (Times{"2026-12-22T15:00:00Z", "2026-12-22T16:00:00Z"}));
    EXPECT_EQ(next("@daily", now), Times{"2026-12-23T00:00:00Z"});
    EXPECT_EQ(next("@weekly", now), Times{"2026-12-27T00:00:00Z"});
    EXPECT_EQ(next("@monthly", now), Times{"2027-01-01T00:00:00Z"});
    EXPECT_EQ(next("30 3 * * *", now), Times{"2026-12-23T03:30:00Z"});
    EXPECT_EQ(next("7 14 * * *", now), Times{"2026-12-23T14:07:00Z"}) << "this minute has begun";
    EXPECT_EQ(next("5/20 */12 * * *", now, 3),
              (Times{"2026-12-23T00:05:00Z", "2026-12-23T00:25:00Z", "2026-12-23T00:45:00Z"}));
    EXPECT_EQ(next("0 9 * Jan-Mar MON,5", now, 2),
              (Times{"2027-01-01T09:00:00Z", "2027-01-04T09:00:00Z"}));
    EXPECT_EQ(next("0 0 29 2 *", now), Times{"2028-02-29T00:00:00Z"});
}

TEST(Schedule, TakesADayOfTheMonthOrAWeekdayWhenBothAreNamed) {
    const char* const now = "2026-12-22T14:07:30Z";
    EXPECT_EQ(next("0 0 1 * sun", now, 2), (Times{"2026-12-27T00:00:00Z", "2027-01-01T00:00:00Z"}));
    EXPECT_EQ(next("0 0 31 2 sun", now), Times{"2027-02-07T00:00:00Z"});
}

TEST(Schedule, FollowsTheClockOfItsZone) {
    EXPECT_EQ(next("CRON_TZ=Europe/Berlin 0 3 * * *", "2026-03-27T12:00:00Z", 3),
              (Times{"2026-03-28T02:00:00Z", "2026-03-29T01:00:00Z", "2026-03-30T01:00:00Z"}));
    const std::string new_york = "CRON_TZ=America/New_York ";
    // On 2012-03-11 no clock there shows 2:00, and on 2012-11-04 all show 1:00 twice.
    EXPECT_EQ(next(new_york + "0 2 * * *", "2012-03-11T05:00:00Z"), Times{"2012-03-12T06:00:00Z"});
    EXPECT_EQ(next(new_york + "0 * * * *", "2012-03-11T06:00:00Z", 2),
              (Times{"2012-03-11T07:00:00Z", "2012-03-11T08:00:00Z"}));
    EXPECT_EQ(next(new_york + "0 1 * * *", "2012-11-04T04:00:00Z", 3),
              (Times{"2012-11-04T05:00:00Z", "2012-11-04T06:00:00Z", "2012-11-05T06:00:00Z"}));
    EXPECT_EQ(next(new_york + "30 2 4 Nov ?", "2012-11-04T04:00:00Z"),
              Times{"2012-11-04T07:30:00Z"});
}

TEST(Schedule, ARefusalNamesTheField) {
    const auto refusal = [](const char* text) {
        const auto schedule = parse_schedule(text);
        return schedule ? "none" : schedule.error().where + " " + schedule.error().what;
    };
    EXPECT_EQ(refusal("0 24 * * *"),
              "hour \"24\" must be from 0 to 23, or a pattern such as 1-5, 1,3 or */2");
    EXPECT_TRUE(refusal("0 0 * * 7").starts_with("weekday \"7\""));
    EXPECT_EQ(refusal("CRON_TZ=Europe/Bonn 0 0 * * *"),
              "Europe/Bonn is not a time zone in /usr/share/zoneinfo (Debian package tzdata)");
    EXPECT_EQ(refusal("0 0 30 2 *"), "\"0 0 30 2 *\" never matches any date");
    EXPECT_EQ(refusal("0 0 31 4,6,9,11 *"), "\"0 0 31 4,6,9,11 *\" never matches any date");
    for (const char* wrong : {"",
                              "0s",
                              "soon",
                              "@often",
                              "* * * *",
                              "* * * * * *",
                              "CRON_TZ=UTC",
                              "CRON_TZ= 0 0 * * *",
                              "CRON_TZ=../zoneinfo 0 0 * * *",
                              ", * * * *",
                              "1, * * * *",
                              "0 0 * */jan *",
                              "5-1 * * * *",
                              "*/0 * * * *",
                              "1-2-3 * * * *",
                              "-1 * * * *",
                              "x * * * *",
                              "0 0 0 * *",
                              "0 0 * 13 *",
                              "0 0 * ebm *"})
        EXPECT_NE(refusal(wrong), "none") << wrong;
}

// Always the same, or a snapshot might come twice or be left out.
TEST(Schedule, SpreadsClustersOverAFewMinutes) {
    const Schedule fixed = *parse_schedule("@daily");
    std::set<std::int64_t> delays;
    for (int i = 0; i < 100; ++i)
        delays.insert(delay_of(fixed, Lineage{std::to_string(i)}).us);
    EXPECT_GT(delays.size(), 50U);
    EXPECT_GE(*delays.begin(), 0);
    EXPECT_LT(*delays.rbegin(), minutes(5).us);
    EXPECT_EQ(delay_of(*parse_schedule("6h"), Lineage{"1"}).us, 0);
}

}  // namespace
}  // namespace quorate::backup
