// The journal of a server's own standing (core/server/journal.hpp): one file of frames
// (core/wire/frame.hpp) with the newest entries. A standing changes a few times in the life of a
// process, so each entry replaces the whole file, and a crash leaves the former one.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/server/journal.hpp"

namespace quorate::journal {

// `folder`: machine::Layout::cluster().
std::filesystem::path server_journal_in(const std::filesystem::path& folder);

struct ServerJournal {
    std::vector<server::JournalEntry> entries;  // oldest first
    std::string unreadable;                     // why they end early; empty: they do not
};
// A file that is missing has no entries.
Result<ServerJournal> read_server_journal(const std::filesystem::path& file);

// The entry is on the disk when this returns. A damaged file is kept as FILE.damaged, and the
// journal goes on after the entries that could be read.
Result<void> append_server_entry(const std::filesystem::path& file,
                                 const server::JournalEntry& entry);

}  // namespace quorate::journal
