#include "adapters/backup/schedule.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <optional>
#include <sstream>
#include <vector>

#include "adapters/base/units.hpp"
#include "adapters/disk/checksum.hpp"

namespace quorate::backup {
namespace {

struct Shorthand {
    std::string_view name;
    std::string_view fields;
};
constexpr Shorthand shorthands[] = {{"@hourly", "0 * * * *"},
                                    {"@daily", "0 0 * * *"},
                                    {"@weekly", "0 0 * * 0"},
                                    {"@monthly", "0 0 1 * *"},
                                    {"@yearly", "0 0 1 1 *"}};

struct Field {
    const char* name;
    unsigned min;
    unsigned max;
    std::string_view names;  // of three letters each; empty: there are only numbers
    std::uint64_t Schedule::*bits;
};
constexpr Field fields[] = {
    {"minute", 0, 59, "", &Schedule::minutes},
    {"hour", 0, 23, "", &Schedule::hours},
    {"day", 1, 31, "", &Schedule::days},
    {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec", &Schedule::months},
    {"weekday", 0, 6, "sunmontuewedthufrisat", &Schedule::weekdays}};

constexpr std::uint64_t delay_max = 300;  // in seconds

bool is_any(std::string_view field) { return field == "*" || field == "?"; }

std::optional<unsigned> number_of(const Field& field, std::string text) {
    std::transform(text.begin(), text.end(), text.begin(),
                   [](unsigned char letter) { return static_cast<char>(std::tolower(letter)); });
    const std::size_t at = text.size() == 3 ? field.names.find(text) : std::string_view::npos;
    if (at != std::string_view::npos && at % 3 == 0)
        return field.min + static_cast<unsigned>(at / 3);
    unsigned number = 0;
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
    return number;
}

// One of "*", "5", "1-5", "*/15", "1-5/2" and "5/15".
std::optional<std::uint64_t> bits_of(const Field& field, const std::string& text) {
    const std::size_t slash = text.find('/');
    const std::string range = text.substr(0, slash);
    const std::size_t dash = range.find('-');
    std::optional<unsigned> first = field.min;
    std::optional<unsigned> last = field.max;
    std::optional<unsigned> step = 1;
    if (slash != std::string::npos) step = number_of({}, text.substr(slash + 1));
    if (!is_any(range)) first = number_of(field, range.substr(0, dash));
    if (dash != std::string::npos)
        last = number_of(field, range.substr(dash + 1));
    else if (!is_any(range) && slash == std::string::npos)
        last = first;
    if (!first || !last || !step || *step == 0 || *first < field.min || *last > field.max ||
        *first > *last)
        return std::nullopt;
    std::uint64_t bits = 0;
    for (std::uint64_t number = *first; number <= *last; number += *step)
        bits |= std::uint64_t{1} << number;
    return bits;
}

Result<void> set(Schedule& schedule, const Field& field, const std::string& text) {
    std::istringstream parts(text + ",");
    for (std::string part; std::getline(parts, part, ',');) {
        const auto bits = bits_of(field, part);
        if (!bits)
            return refused("must be from " + std::to_string(field.min) + " to " +
                               std::to_string(field.max) + ", or a pattern such as 1-5, 1,3 or */2",
                           std::string(field.name) + " \"" + text + "\"");
        schedule.*field.bits |= *bits;
    }
    return {};
}

bool has(std::uint64_t bits, int number) { return (bits >> number & 1) != 0; }

bool ever_comes(const Schedule& schedule) {
    constexpr std::uint64_t with_31 = 0b1'0101'1010'1010;
    constexpr std::uint64_t february = 1 << 2;
    return schedule.is_either_day || schedule.days % (1 << 30) != 0 ||
           (has(schedule.days, 30) && schedule.months != february) ||
           (schedule.months & with_31) != 0;
}

bool names(const Schedule& schedule, const std::tm& time) {
    const bool day = has(schedule.days, time.tm_mday);
    const bool weekday = has(schedule.weekdays, time.tm_wday);
    return has(schedule.minutes, time.tm_min) && has(schedule.hours, time.tm_hour) &&
           has(schedule.months, time.tm_mon + 1) &&
           (schedule.is_either_day ? day || weekday : day && weekday);
}

}  // namespace

Result<Schedule> parse_schedule(std::string_view text) {
    Schedule schedule;
    if (const auto span = parse_span(text)) {
        if (span->us <= 0) return refused("must be greater than zero", std::string(text));
        schedule.every = *span;
        return schedule;
    }
    constexpr std::string_view zone = "CRON_TZ=";
    if (text.starts_with(zone)) {
        const std::size_t space = std::min(text.find(' '), text.size());
        schedule.zone = text.substr(zone.size(), space - zone.size());
        text.remove_prefix(std::min(space + 1, text.size()));
        std::error_code error;
        const std::filesystem::path all = "/usr/share/zoneinfo";
        if (!std::filesystem::is_regular_file(all / schedule.zone, error))
            return refused("is not a time zone in " + all.string() + " (Debian package tzdata)",
                           schedule.zone);
    }
    for (const Shorthand& one : shorthands)
        if (text == one.name) text = one.fields;
    std::istringstream stream{std::string(text)};
    std::vector<std::string> words;
    for (std::string word; stream >> word;)
        words.push_back(word);
    if (words.size() != std::size(fields))
        return refused(
            "is not a schedule; use 6h, @daily, or a cron expression (minute, hour, day, month, "
            "weekday)",
            "\"" + std::string(text) + "\"");
    for (std::size_t i = 0; i < words.size(); ++i)
        QUORATE_TRY(set(schedule, fields[i], words[i]));
    schedule.is_either_day = !is_any(words[2]) && !is_any(words[4]);
    if (!ever_comes(schedule))
        return refused("never matches any date", "\"" + std::string(text) + "\"");
    return schedule;
}

void use_zone(const Schedule& schedule) {
    ::setenv("TZ", schedule.zone.c_str(), 1);
    ::tzset();
}

Instant next_time(const Schedule& schedule, Instant after) {
    if (schedule.every.us > 0) return after + schedule.every;
    // Minute by minute, so that it is right when clocks change; a year takes a tenth of a second.
    std::time_t minute = after.us / minutes(1).us * 60;
    std::tm time{};
    do {
        minute += 60;
        ::localtime_r(&minute, &time);
    } while (!names(schedule, time));
    return Instant{} + seconds(minute);
}

Span delay_of(const Schedule& schedule, const Lineage& cluster) {
    if (schedule.every.us > 0) return {};
    return seconds(static_cast<std::int64_t>(disk::fnv1a64(cluster.value) % delay_max));
}

}  // namespace quorate::backup
