#include "adapters/revisions/retention.hpp"

#include <charconv>
#include <chrono>
#include <functional>
#include <optional>

#include "adapters/base/units.hpp"

namespace quorate::revisions {
namespace {

namespace time = std::chrono;

time::sys_days day_of(Instant at) {
    return time::floor<time::days>(time::sys_time<time::microseconds>(time::microseconds{at.us}));
}

// The number of the period that an instant lies in; equal for two in the same one.
std::int64_t hour_of(Instant at) { return at.us / hours(1).us; }
std::int64_t date_of(Instant at) { return day_of(at).time_since_epoch().count(); }
std::int64_t week_of(Instant at) {
    constexpr std::int64_t from_monday = 3;  // the Unix epoch began on a Thursday
    return (date_of(at) + from_monday) / 7;
}
std::int64_t month_of(Instant at) {
    const time::year_month_day date{day_of(at)};
    return std::int64_t{static_cast<int>(date.year())} * 12 + static_cast<unsigned>(date.month());
}

struct Rule {
    const char* name;
    std::uint32_t Retention::*count;
    std::int64_t (*period)(Instant at);  // nullptr: each snapshot is one of its own
};
constexpr Rule rules[] = {{"last", &Retention::last, nullptr},
                          {"hourly", &Retention::hourly, hour_of},
                          {"daily", &Retention::daily, date_of},
                          {"weekly", &Retention::weekly, week_of},
                          {"monthly", &Retention::monthly, month_of}};

void add(std::string& reasons, const char* reason) {
    reasons += (reasons.empty() ? "" : ", ") + std::string(reason);
}

void apply(const Rule& rule, const std::vector<Taken>& all, std::uint32_t count,
           std::vector<std::string>& reasons) {
    std::optional<std::int64_t> before;
    for (std::size_t i = all.size(); i-- > 0 && count > 0;) {
        const auto period = rule.period != nullptr ? rule.period(all[i].at) : -std::int64_t(i) - 1;
        if (before == period) continue;
        before = period;
        add(reasons[i], rule.name);
        --count;
    }
}

Result<void> set(Retention& keep, std::string_view name, std::string_view value) {
    if (name == "within") {
        const auto span = parse_span(value);
        if (!span || span->us <= 0) return refused("needs a duration, as in within=30d", "within");
        keep.within = *span;
        return {};
    }
    for (const Rule& rule : rules) {
        if (name != rule.name) continue;
        std::uint32_t& count = keep.*rule.count;
        const char* const end = value.data() + value.size();
        const auto read = std::from_chars(value.data(), end, count);
        if (read.ec != std::errc() || read.ptr != end || count == 0)
            return refused("needs a number of at least 1, as in " + std::string(name) + "=3",
                           std::string(name));
        return {};
    }
    return refused(
        "is not a rule; the rules are last, hourly, daily, weekly, monthly and within, as in "
        "last=3,daily=7",
        std::string(name));
}

}  // namespace

Result<Retention> parse_retention(std::string_view text) {
    Retention keep;
    if (text.empty()) return refused("needs at least one rule, such as last=3", "retention");
    while (!text.empty()) {
        const std::string_view one = text.substr(0, text.find(','));
        text.remove_prefix(std::min(one.size() + 1, text.size()));
        const std::size_t equals = std::min(one.find('='), one.size());
        const std::string_view value = one.substr(std::min(equals + 1, one.size()));
        if (auto done = set(keep, one.substr(0, equals), value); !done)
            return tl::unexpected(done.error());
    }
    return keep;
}

std::vector<std::string> reasons_to_keep(const std::vector<Taken>& all, const Retention& keep,
                                         Instant now) {
    std::vector<std::string> reasons(all.size());
    for (const Rule& rule : rules)
        apply(rule, all, keep.*rule.count, reasons);
    for (std::size_t i = 0; i < all.size(); ++i)
        if (keep.within.us > 0 && all[i].at + keep.within >= now) add(reasons[i], "within");
    const auto keep_newest = [&](bool Taken::*is, const char* reason) {
        for (std::size_t i = all.size(); i-- > 0;)
            if (all[i].*is) return add(reasons[i], reason);
    };
    keep_newest(&Taken::proven, "newest verified");
    keep_newest(&Taken::drilled, "newest to pass a restore drill");
    return reasons;
}

}  // namespace quorate::revisions
