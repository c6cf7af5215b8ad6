#include "adapters/backup/retention.hpp"

#include <charconv>
#include <utility>
#include <vector>

#include "adapters/backup/stored_retention.hpp"
#include "adapters/base/stored_spelling.hpp"
#include "adapters/base/typed_text.hpp"
#include "adapters/base/units.hpp"

namespace quorate::backup {
namespace {

constexpr std::pair<const char*, std::uint32_t Retention::*> counts[] = {
    {"last", &Retention::last},
    {"hourly", &Retention::hourly},
    {"daily", &Retention::daily},
    {"weekly", &Retention::weekly},
    {"monthly", &Retention::monthly}};

Result<void> set(Retention& keep, std::string_view name, std::string_view value) {
    if (name == "within") {
        const auto span = parse_span(value);
        if (!span || span->us <= 0) return refused("needs a duration, as in within=30d", "within");
        keep.within = *span;
        return {};
    }
    for (const auto& [word, field] : counts) {
        if (name != word) continue;
        std::uint32_t& count = keep.*field;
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

// The name in lower case, and the value.
std::vector<std::pair<std::string, std::string>> rules_in(std::string_view text) {
    std::vector<std::string> typed = words_between(trimmed(text), ',');
    if (!typed.empty() && typed.back().empty()) typed.pop_back();
    std::vector<std::pair<std::string, std::string>> rules;
    for (const std::string_view one : typed) {
        const std::size_t equals = std::min(one.find('='), one.size());
        rules.emplace_back(lower_case(trimmed(one.substr(0, equals))),
                           trimmed(one.substr(std::min(equals + 1, one.size()))));
    }
    return rules;
}

}  // namespace

Result<Retention> parse_retention(std::string_view text) {
    Retention keep;
    const auto rules = rules_in(text);
    if (rules.empty()) return refused("needs at least one rule, such as last=3", "retention");
    for (const auto& [name, value] : rules)
        QUORATE_TRY(set(keep, name, value));
    return keep;
}

std::string stored_retention(const std::string& text) {
    if (!parse_retention(text)) return text;
    std::string stored;
    for (const auto& [name, value] : rules_in(text))
        stored += (stored.empty() ? "" : ",") + name + "=" + in_stored_spelling(value);
    return stored;
}

}  // namespace quorate::backup
