#include "core/rules/backup/merging.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace quorate {
namespace {

constexpr Instant midnight = Instant{} + hours(24 * 20'000);
using Merges = std::vector<FileRange>;

// One file of one revision for each time.
std::vector<ChangeFile> files_at(const std::vector<Span>& times, std::uint64_t size = 1000) {
    std::vector<ChangeFile> files;
    for (const Span time : times) {
        const Revision revision{std::ssize(files) + 2};
        files.push_back({revision, revision, midnight + time, Bytes{size}});
    }
    return files;
}

TEST(Merging, WaitsUntilAPeriodHasBeenOverForAWhile) {
    const auto files = files_at({minutes(1), minutes(9), minutes(11), minutes(12)});
    EXPECT_EQ(plan_merges(files, midnight + minutes(14), {}), Merges{});
    EXPECT_EQ(plan_merges(files, midnight + minutes(15), {}), (Merges{{0, 2}}));
}

TEST(Merging, JoinsShortPeriodsOnceTheLongOneIsOver) {
    const auto files = files_at({minutes(5), minutes(15), hours(3), hours(5)});
    EXPECT_EQ(plan_merges(files, midnight + hours(4), {}), Merges{});
    EXPECT_EQ(plan_merges(files, midnight + hours(6), {}), (Merges{{0, 3}}));
}

TEST(Merging, DoesNotWaitWithFilesThatFillAMergedOne) {
    const auto files = files_at({seconds(1), seconds(2), seconds(3), seconds(4)}, 1'300'000);
    EXPECT_EQ(plan_merges(files, midnight + seconds(5), {}), (Merges{{0, 3}}));
}

TEST(Merging, LeavesALargeFileAsItIs) {
    auto files = files_at({seconds(1), seconds(2), seconds(3), seconds(4)});
    files[1].size = Bytes{3 << 20};
    EXPECT_EQ(plan_merges(files, midnight + hours(24), {}), (Merges{{2, 4}}));
}

TEST(Merging, NeverJoinsFilesThatOverlap) {
    auto files = files_at({seconds(1), seconds(2), seconds(3), seconds(4)});
    files[2].first = files[1].first;
    EXPECT_EQ(plan_merges(files, midnight + hours(24), {}), (Merges{{0, 2}, {2, 4}}));
}

TEST(Merging, GoesAroundAFileThatCannotBeMerged) {
    auto files = files_at({seconds(1), seconds(2), seconds(3), seconds(4), seconds(5)});
    files[2].can_be_merged = false;
    EXPECT_EQ(plan_merges(files, midnight + hours(24), {}), (Merges{{0, 2}, {3, 5}}));
}

TEST(Merging, LeavesAFiftiethOfTheFilesOfABusyWeek) {
    std::vector<ChangeFile> chain;
    std::int64_t written = 0;
    std::size_t most = 0;
    for (Instant now = midnight; now < midnight + hours(7 * 24); now = now + seconds(5)) {
        ++written;
        chain.push_back({Revision{written}, Revision{written}, now, Bytes{20'000}});
        most = std::max(most, chain.size());
        if (written % 60 != 0) continue;
        const Merges merges = plan_merges(chain, now, {});
        for (auto merge = merges.rbegin(); merge != merges.rend(); ++merge) {
            const auto first = chain.begin() + static_cast<std::ptrdiff_t>(merge->begin);
            const auto last = chain.begin() + static_cast<std::ptrdiff_t>(merge->end) - 1;
            for (auto one = first; one != last; ++one)
                last->size.value += one->size.value;
            last->first = first->first;
            chain.erase(first, last);
        }
    }
    EXPECT_LT(most, written / 50);
}

}  // namespace
}  // namespace quorate
