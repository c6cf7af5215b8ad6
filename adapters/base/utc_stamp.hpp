// The time in the name of data that was set aside: "20261121T074657Z". Names with the same prefix
// sort by time.
#pragma once

#include <array>
#include <chrono>
#include <cstdio>
#include <optional>
#include <string>

#include "core/base/instant.hpp"

namespace quorate {

// `wall`: since the Unix epoch.
inline std::string utc_stamp(Instant wall) {
    namespace time = std::chrono;
    const time::sys_seconds at{time::floor<time::seconds>(time::microseconds{wall.us})};
    const auto midnight = time::floor<time::days>(at);
    const time::year_month_day date{midnight};
    const time::hh_mm_ss clock{at - midnight};
    std::array<char, 64> text{};
    std::snprintf(text.data(), text.size(), "%04d%02u%02uT%02d%02d%02dZ",
                  static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                  static_cast<unsigned>(date.day()), static_cast<int>(clock.hours().count()),
                  static_cast<int>(clock.minutes().count()),
                  static_cast<int>(clock.seconds().count()));
    return text.data();
}

// The same with milliseconds: "20261221T224956.153Z".
inline std::string utc_stamp_ms(Instant wall) {
    const std::string whole = utc_stamp(wall);
    const std::string part = std::to_string(1000 + wall.us / 1000 % 1000).substr(1);
    return whole.substr(0, whole.size() - 1) + "." + part + "Z";
}

// For people: "2026-11-21T07:46:57Z".
inline std::string utc_text(Instant wall) {
    const std::string stamp = utc_stamp(wall);
    return stamp.substr(0, 4) + "-" + stamp.substr(4, 2) + "-" + stamp.substr(6, 5) + ":" +
           stamp.substr(11, 2) + ":" + stamp.substr(13);
}

// What the functions above make, "20261221T224956.153Z" or "2026-11-21T07:46:57Z"; nullopt: it is
// something else.
inline std::optional<Instant> parse_utc(std::string text) {
    std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
    int year = 0;
    unsigned month = 0;
    unsigned day = 0;
    int hour = 0;
    int minute = 0;
    int second = 0;
    int milli = 0;
    int end = 0;
    const int whole = std::sscanf(text.c_str(), "%4d%2u%2uT%2d%2d%2d%n", &year, &month, &day, &hour,
                                  &minute, &second, &end);
    if (whole != 6 || end != 15) return std::nullopt;
    std::string rest = text.substr(15);
    if (rest.size() == 5 && std::sscanf(rest.c_str(), ".%3d", &milli) == 1) rest.erase(0, 4);
    namespace time = std::chrono;
    const time::year_month_day date{time::year{year}, time::month{month}, time::day{day}};
    if (rest != "Z" || !date.ok() || hour > 23 || minute > 59 || second > 59) return std::nullopt;
    const time::sys_time<time::microseconds> at = time::sys_days{date} + time::hours{hour} +
                                                  time::minutes{minute} + time::seconds{second} +
                                                  time::milliseconds{milli};
    return Instant{at.time_since_epoch().count()};
}

// Any time of RFC 3339, such as "2026-11-21T08:46:57.5+01:00", and what parse_utc reads.
inline std::optional<Instant> parse_rfc3339(std::string text) {
    for (char& c : text)
        c = c == 't' || c == ' ' ? 'T' : c == 'z' ? 'Z' : c;
    Span offset;
    const std::size_t zone = text.find_first_of("+-", text.find('T'));
    if (zone != std::string::npos) {
        unsigned hour = 0;
        unsigned minute = 0;
        int end = 0;
        if (std::sscanf(text.c_str() + zone + 1, "%2u:%2u%n", &hour, &minute, &end) != 2 ||
            end != 5 || text.size() != zone + 6 || hour > 23 || minute > 59)
            return std::nullopt;
        offset = minutes(hour * 60 + minute) * (text[zone] == '-' ? -1 : 1);
        text = text.substr(0, zone) + "Z";
    }
    if (const std::size_t dot = text.find('.'); dot != std::string::npos && text.back() == 'Z') {
        const std::string digits = text.substr(dot + 1, text.size() - dot - 2);
        if (digits.empty() || digits.find_first_not_of("0123456789") != std::string::npos)
            return std::nullopt;
        text = text.substr(0, dot + 1) + (digits + "00").substr(0, 3) + "Z";
    }
    const auto local = parse_utc(text);
    return local ? std::optional(*local - offset) : std::nullopt;
}

}  // namespace quorate
