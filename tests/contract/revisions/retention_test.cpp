// The rules of a retention as a person writes them.
#include "adapters/backup/retention.hpp"

#include <gtest/gtest.h>

namespace quorate::backup {
namespace {

TEST(Retention, ReadsEachRule) {
    const Retention keep = *parse_retention("last=1,hourly=2,daily=3,weekly=4,monthly=5,within=6h");
    EXPECT_EQ((std::vector{keep.last, keep.hourly, keep.daily, keep.weekly, keep.monthly}),
              (std::vector<std::uint32_t>{1, 2, 3, 4, 5}));
    EXPECT_EQ(keep.within, hours(6));
}

TEST(Retention, RefusesWhatItDoesNotKnow) {
    for (const char* wrong : {"", "last", "last=", "last=0", "last=-1", "last=3x", "yearly=1", "=3",
                              "within=0s", "within=soon", "last=1,,daily=2"})
        EXPECT_FALSE(parse_retention(wrong)) << wrong;
}

}  // namespace
}  // namespace quorate::backup
