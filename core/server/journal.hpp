// One entry of a server's journal: a change of its standing, with all that the table has read for
// it. So each entry can be decided again by itself, and a server whose standing stays as it is
// writes nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/server/standing.hpp"

namespace quorate::server {

// core/wire/server.hpp writes this struct as protobuf, so fields are only ever appended.
struct JournalEntry {
    OwnStanding before;
    Facts facts;
    // The Agreement without the shared files, which hold the cluster's secrets.
    std::optional<consensus::SharedState> state;
    std::optional<consensus::Acceptor> acceptor;
    bool has_majority = false;

    OwnStanding after;
    std::vector<std::string> rules;  // by name, so that an older release can print them
    std::vector<std::string> commands;

    // The adapter adds these two.
    Instant wall = {};
    std::string release = {};
};

JournalEntry journal_entry(const OwnStanding& before, const Facts& facts,
                           const Agreement& agreement, const Verdict& verdict);

// Whether the table decides as the entry says.
bool replays(const JournalEntry& entry);

// nullptr: this release has no such rule.
const RowText* row_named(const std::string& rule);

}  // namespace quorate::server
