#include "adapters/base/typed_time.hpp"

#include <optional>
#include <regex>

#include "adapters/base/typed_text.hpp"
#include "adapters/base/units.hpp"
#include "adapters/base/utc_stamp.hpp"

namespace quorate {
namespace {

struct TypedTime {
    Instant at;  // without a zone, as if it were UTC
    bool has_time_of_day = false;
    bool has_zone = false;
};

std::optional<TypedTime> typed_time_in(const std::string& text) {
    constexpr std::size_t length_max = 80;  // std::regex recurses for each character
    static const std::regex form(R"((?:(?:mon|tue|wed|thu|fri|sat|sun),? )?(\d{4}-\d\d-\d\d|\d{8}))"
                                 R"((?:(?:t| +)(\d\d|\d(?=:)):?(\d\d)(?::?(\d\d(?:[.,]\d+)?))?)?)"
                                 // Go prints the name of the zone after the offset.
                                 R"((?: *(z|utc|gmt)| *([+-]\d\d)(?::?(\d\d))?(?: [a-z]{3,5})?)?)");
    const std::string lowered = lower_case(trimmed(text));
    std::smatch parts;
    if (lowered.size() > length_max || !std::regex_match(lowered, parts, form)) return std::nullopt;
    const auto digits = [&](std::size_t group) {
        std::string found = parts[group].matched ? parts.str(group) : "00";
        std::ranges::replace(found, ',', '.');
        return found.size() == 1 ? "0" + found : found;
    };
    const std::string zone = parts[6].matched ? parts.str(6) + ":" + digits(7) : "Z";
    const auto at =
        parse_rfc3339(parts.str(1) + "T" + digits(2) + ":" + digits(3) + ":" + digits(4) + zone);
    if (!at) return std::nullopt;
    return TypedTime{*at, parts[2].matched, parts[5].matched || parts[6].matched};
}

}  // namespace

Result<Instant> parse_time(const std::string& text) {
    const auto typed = typed_time_in(text);
    if (!typed)
        return failure_of(FailureCause::input,
                          "is not a time such as 10m, or with its zone, 2026-12-22T14:03:00Z or "
                          "2026-12-22T15:03:00+01:00",
                          shortened(text));
    if (typed->has_zone) return typed->at;
    const std::string in_utc = utc_text(typed->at);
    return failure_of(FailureCause::input,
                      "has no time zone; for UTC write " + in_utc + ", or add an offset, as in " +
                          in_utc.substr(0, in_utc.size() - 1) + "+01:00",
                      text);
}

Result<Instant> parse_past_time(const std::string& text, Instant now, const Warn& note) {
    constexpr std::string_view suffix = " ago";
    std::string_view duration = trimmed(text);
    if (lower_case(duration).ends_with(suffix)) duration.remove_suffix(suffix.size());
    if (const auto ago = parse_span(duration)) return now - *ago;
    const auto typed = typed_time_in(text);
    if (!typed || typed->has_time_of_day || typed->has_zone) return parse_time(text);
    note(text + " is read as " + utc_text(typed->at) + ", the beginning of that day in UTC");
    return typed->at;
}

}  // namespace quorate
