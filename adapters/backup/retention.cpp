#include "adapters/backup/retention.hpp"

#include <charconv>
#include <utility>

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

}  // namespace

Result<Retention> parse_retention(std::string_view text) {
    Retention keep;
    if (text.empty()) return refused("needs at least one rule, such as last=3", "retention");
    while (!text.empty()) {
        const std::string_view one = text.substr(0, text.find(','));
        text.remove_prefix(std::min(one.size() + 1, text.size()));
        const std::size_t equals = std::min(one.find('='), one.size());
        const std::string_view value = one.substr(std::min(equals + 1, one.size()));
        QUORATE_TRY(set(keep, one.substr(0, equals), value));
    }
    return keep;
}

}  // namespace quorate::backup
