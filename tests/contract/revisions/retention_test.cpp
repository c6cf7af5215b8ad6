// Which snapshots a retention keeps, one taken every six hours for a year.
#include "adapters/revisions/retention.hpp"

#include <gtest/gtest.h>

#include <map>

#include "adapters/base/utc_stamp.hpp"

namespace quorate::revisions {
namespace {

constexpr Instant now{1'766'361'600'000'000};  // 2025-12-22T00:00:00Z, a Monday

std::vector<Taken> year() {
    std::vector<Taken> all;
    for (int i = 365 * 4; i >= 0; --i)
        all.push_back({Instant{now.us - hours(6).us * i}, true});
    return all;
}

// The dates of those that stay for `reason`, newest first.
std::vector<std::string> kept(const char* words, const std::string& reason) {
    const auto all = year();
    const auto reasons = reasons_to_keep(all, *parse_retention(words), now);
    std::vector<std::string> dates;
    for (std::size_t i = all.size(); i-- > 0;)
        if (reasons[i].find(reason) != std::string::npos)
            dates.push_back(utc_stamp(all[i].at).substr(0, 11));
    return dates;
}

using Dates = std::vector<std::string>;

TEST(Retention, KeepsTheNewestOfEachPeriod) {
    EXPECT_EQ(kept("last=3", "last"), (Dates{"20251222T00", "20251221T18", "20251221T12"}));
    EXPECT_EQ(kept("hourly=2", "hourly"), (Dates{"20251222T00", "20251221T18"}));
    EXPECT_EQ(kept("daily=3", "daily"), (Dates{"20251222T00", "20251221T18", "20251220T18"}));
    EXPECT_EQ(kept("weekly=3", "weekly"), (Dates{"20251222T00", "20251221T18", "20251214T18"}));
    EXPECT_EQ(kept("monthly=3", "monthly"), (Dates{"20251222T00", "20251130T18", "20251031T18"}));
    EXPECT_EQ(kept("within=12h", "within"), (Dates{"20251222T00", "20251221T18", "20251221T12"}));
}

TEST(Retention, RulesAddUp) {
    const auto all = year();
    const auto reasons = reasons_to_keep(all, *parse_retention("last=1,daily=2,monthly=12"), now);
    std::map<std::string, int> count;
    for (const std::string& reason : reasons)
        ++count[reason];
    EXPECT_EQ(count["last, daily, monthly, newest verified"], 1);
    EXPECT_EQ(count["daily"], 1);
    EXPECT_EQ(count["monthly"], 11);
    EXPECT_EQ(count[""], static_cast<int>(all.size()) - 13);
}

// Newer snapshots that were not proven may all be of a damaged member.
TEST(Retention, NeverLetsTheNewestProvenOneGo) {
    std::vector<Taken> all = year();
    for (std::size_t i = 1; i < all.size(); ++i)
        all[i].proven = false;
    const auto reasons = reasons_to_keep(all, *parse_retention("last=1"), now);
    EXPECT_EQ(reasons.front(), "newest verified");
    EXPECT_EQ(reasons.back(), "last");
}

TEST(Retention, NeverLetsTheNewestOneGoThatADrillRestored) {
    std::vector<Taken> all = year();
    all[0].drilled = all[1].drilled = true;
    const auto reasons = reasons_to_keep(all, *parse_retention("last=1"), now);
    EXPECT_EQ(reasons[0], "");
    EXPECT_EQ(reasons[1], "newest to pass a restore drill");
}

TEST(Retention, RefusesWhatItDoesNotKnow) {
    for (const char* wrong : {"", "last", "last=", "last=0", "last=-1", "last=3x", "yearly=1", "=3",
                              "within=0s", "within=soon", "last=1,,daily=2"})
        EXPECT_FALSE(parse_retention(wrong)) << wrong;
}

}  // namespace
}  // namespace quorate::revisions
