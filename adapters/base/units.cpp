#include "adapters/base/units.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>

#include "adapters/base/number.hpp"
#include "adapters/base/stored_spelling.hpp"
#include "adapters/base/typed_text.hpp"

namespace quorate {
namespace {

struct Unit {
    std::string_view name;
    std::int64_t size;
    std::string_view other_names = {};  // in lower case, with spaces between
};

// Only these units are written, because earlier releases read no others.
constexpr Unit units_of_time[] = {{"d", 86'400'000'000, "day days"},
                                  {"h", 3'600'000'000, "hr hrs hour hours"},
                                  {"m", 60'000'000, "min mins minute minutes"},
                                  {"s", 1'000'000, "sec secs second seconds"},
                                  {"ms", 1'000, "msec millisecond milliseconds"},
                                  {"us", 1, "\u00b5s \u03bcs usec microsecond microseconds"}};
constexpr Unit units_of_size[] = {{"GiB", 1LL << 30, "gi"},
                                  {"MiB", 1LL << 20, "mi"},
                                  {"KiB", 1LL << 10, "ki"},
                                  {"B", 1, "byte bytes"}};

constexpr Unit further_units_of_time[] = {{"w", 7 * 86'400'000'000, "week weeks"}};
// Without an "i", a unit is a power of 1000, as in Kubernetes.
constexpr Unit further_units_of_size[] = {{"TiB", 1LL << 40, "ti"},
                                          {"TB", 1'000'000'000'000, "t"},
                                          {"GB", 1'000'000'000, "g"},
                                          {"MB", 1'000'000, "m"},
                                          {"kB", 1'000, "k"}};

std::optional<std::int64_t> size_of_unit(std::string_view name, std::span<const Unit> units) {
    const std::string word = lower_case(name);
    for (const Unit& unit : units)
        if (word == lower_case(unit.name) ||
            std::ranges::contains(words_between(unit.other_names, ' '), word))
            return unit.size;
    return std::nullopt;
}

// Removes the first `length` characters from the text, and returns them without margins.
std::string_view take_front(std::string_view& text, std::size_t length) {
    const std::string_view front = text.substr(0, length);
    text.remove_prefix(front.size());
    return trimmed(front);
}

// A fraction is rounded, but not to zero, which switches some settings off.
std::optional<std::int64_t> amount_of(std::string_view number, std::int64_t unit) {
    const auto count = parse_number<long double>(number);
    if (!count) return std::nullopt;
    const long double amount = std::round(*count * static_cast<long double>(unit));
    if (amount >= 0x1p63L || (amount == 0 && *count != 0)) return std::nullopt;
    return static_cast<std::int64_t>(amount);
}

// "1m30s", "1.5 hours": numbers, each with a unit; each unit smaller than the one before.
std::optional<std::int64_t> parse_units(std::string_view text, std::span<const Unit> units,
                                        std::span<const Unit> further_units) {
    constexpr std::string_view digits = "0123456789.";
    constexpr std::int64_t largest = std::numeric_limits<std::int64_t>::max();
    text = trimmed(text);
    if (text.empty()) return std::nullopt;
    std::int64_t total = 0;
    for (std::int64_t last_unit = largest; !text.empty();) {
        const std::string_view number = take_front(text, text.find_first_not_of(digits));
        const std::string_view name = take_front(text, text.find_first_of(digits));
        const auto unit =
            size_of_unit(name, units).or_else([&] { return size_of_unit(name, further_units); });
        if (!unit || *unit >= last_unit) return std::nullopt;
        const auto amount = amount_of(number, *unit);
        if (!amount || *amount > largest - total) return std::nullopt;
        total += *amount;
        last_unit = *unit;
    }
    return total;
}

std::string text_in(std::int64_t value, std::span<const Unit> units) {
    for (const Unit& unit : units)
        if (value != 0 && value % unit.size == 0)
            return std::to_string(value / unit.size) + std::string(unit.name);
    return value == 0 ? "0s" : std::to_string(value) + std::string(units.back().name);
}

}  // namespace

std::optional<Span> parse_span(std::string_view text) {
    if (trimmed(text) == "0") return Span{};
    // In systemd, M is a month, and elsewhere a minute.
    for (std::size_t at = text.find('M'); at != text.npos; at = text.find('M', at + 1))
        if (text.find_first_of("iIsS", at) != at + 1) return std::nullopt;
    const auto us = parse_units(text, units_of_time, further_units_of_time);
    return us ? std::optional(microseconds(*us)) : std::nullopt;
}
std::string to_text(Span span) { return text_in(span.us, units_of_time); }

std::string in_stored_spelling(const std::string& duration) {
    const auto span = parse_span(duration);
    const bool is_plain = duration.find_first_not_of("0123456789dhmsu") == duration.npos;
    return !span || (is_plain && duration != "0") ? duration : to_text(*span);
}

std::optional<Bytes> parse_size(std::string_view text) {
    if (const auto plain = parse_number<std::int64_t>(trimmed(text)); plain >= 0)
        return Bytes{static_cast<std::uint64_t>(*plain)};
    const auto bytes = parse_units(text, units_of_size, further_units_of_size);
    return bytes ? std::optional(Bytes{static_cast<std::uint64_t>(*bytes)}) : std::nullopt;
}
std::string to_text(Bytes size) {
    return text_in(static_cast<std::int64_t>(size.value), units_of_size);
}

}  // namespace quorate
