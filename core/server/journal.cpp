#include "core/server/journal.hpp"

#include <algorithm>

#include "core/base/names.hpp"

namespace quorate::server {
namespace {

template <class Enum>
std::vector<std::string> names_of(const std::vector<Enum>& values) {
    std::vector<std::string> names;
    names.reserve(values.size());
    for (const Enum value : values)
        names.emplace_back(name_of_enumerator(value));
    return names;
}

}  // namespace

JournalEntry journal_entry(const OwnStanding& before, const Facts& facts,
                           const Agreement& agreement, const Verdict& verdict) {
    JournalEntry entry{before,
                       facts,
                       {},
                       {},
                       agreement.has_majority,
                       verdict.standing,
                       names_of(verdict.rules),
                       names_of(verdict.commands)};
    if (agreement.state != nullptr) entry.state.emplace(*agreement.state).files.clear();
    if (agreement.acceptor != nullptr) entry.acceptor = *agreement.acceptor;
    if (entry.acceptor && entry.acceptor->accepted) entry.acceptor->accepted->state.files.clear();
    return entry;
}

bool replays(const JournalEntry& entry) {
    const Agreement agreement{entry.state ? &*entry.state : nullptr,
                              entry.acceptor ? &*entry.acceptor : nullptr, entry.has_majority};
    const Verdict again = judge_standing(entry.before, entry.facts, agreement);
    return again.standing == entry.after && names_of(again.rules) == entry.rules &&
           names_of(again.commands) == entry.commands;
}

const RowText* row_named(const std::string& rule) {
    for (const RowText& row : standing_table())
        if (name_of_enumerator(row.rule) == rule) return &row;
    return nullptr;
}

}  // namespace quorate::server
