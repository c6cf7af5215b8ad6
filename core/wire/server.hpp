// The entries of a server's journal, as bytes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/server/journal.hpp"

namespace quorate::wire {

std::string encode(const server::JournalEntry& entry);
// Skips the fields of a newer release. nullopt: the bytes are no entry that this release can read.
std::optional<server::JournalEntry> decode_server_entry(std::string_view bytes);

}  // namespace quorate::wire
