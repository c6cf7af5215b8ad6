#include "core/rules/backup/merging.hpp"

#include <cstdint>

namespace quorate {
namespace {

struct MergePeriod {
    Instant end;
    bool is_over = false;
    bool operator==(const MergePeriod&) const = default;
};

MergePeriod merge_period_of(Instant at, Instant now, const MergeRules& rules) {
    const auto of_length = [&](Span length) {
        const Instant end{(at.us / length.us + 1) * length.us};
        return MergePeriod{end, now >= end + rules.delay};
    };
    const MergePeriod longer = of_length(rules.long_period);
    return longer.is_over ? longer : of_length(rules.short_period);
}

// To merge a large file again would save few requests for many bytes.
bool is_worth_merging(const ChangeFile& file, const MergeRules& rules) {
    return file.can_be_merged && file.size.value <= rules.size_max.value / 2;
}

}  // namespace

std::vector<FileRange> plan_merges(std::span<const ChangeFile> chain, Instant now,
                                   const MergeRules& rules) {
    std::vector<FileRange> merges;
    for (std::size_t begin = 0, end = 1; begin < chain.size(); begin = end++) {
        if (!is_worth_merging(chain[begin], rules)) continue;
        const MergePeriod period = merge_period_of(chain[begin].saved_at, now, rules);
        const auto follows = [&](std::size_t next) {
            return next < chain.size() && is_worth_merging(chain[next], rules) &&
                   chain[next].first.value - 1 == chain[next - 1].last.value &&
                   merge_period_of(chain[next].saved_at, now, rules) == period;
        };
        std::uint64_t size = chain[begin].size.value;
        while (follows(end) && size + chain[end].size.value <= rules.size_max.value)
            size += chain[end++].size.value;
        const bool is_full = follows(end);
        if (end - begin > 1 && (period.is_over || is_full)) merges.push_back({begin, end});
    }
    return merges;
}

}  // namespace quorate
