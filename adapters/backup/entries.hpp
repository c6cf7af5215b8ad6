// The content of a piece (tail.hpp), once it is decrypted and decompressed. It is a row of entries,
// each: kind (1 byte), two numbers (8 bytes each, little-endian), the length of a text (4 bytes)
// and the text.
//
// A merged piece has the entries of several pieces, and before those of each a mark with its last
// revision and its time. A mark is an entry of the lease 0, which does not exist, with these two
// numbers as its text. So a release that knows no marks still restores every revision.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "core/rules/backup/stored_backup.hpp"

namespace quorate::backup {

std::string change_entry(const etcd::Change& change);
std::string lease_entry(std::int64_t id, Span granted);
std::string mark_entry(const SavedChanges& saved);
std::string end_entry(std::size_t entries_before);

// The bytes before the text of an entry.
std::string entry_header(char kind, std::int64_t first, std::int64_t second, std::size_t size);

// A failure of one of these ends the reading.
struct SeeEntries {
    std::function<Result<void>(const etcd::Change&)> change;
    std::function<Result<void>(std::int64_t id, Span granted)> lease;
    std::function<Result<void>(const SavedChanges&)> mark;
};

// Splits a stream of bytes into entries.
class EntryReader {
  public:
    // `object`: for messages.
    EntryReader(std::string object, SeeEntries see);

    // Refused: the bytes are damaged.
    Result<void> take(std::string_view bytes);
    // Refused: the end is missing.
    Result<void> finish() const;

  private:
    Result<void> see(std::string_view header, std::string_view text);
    Result<void> see_mark(std::string_view text) const;

    std::string object_;
    SeeEntries see_;
    std::string rest_;
    etcd::Change change_;  // is used again, with the memory of its strings
    std::int64_t count_ = 0;
    bool ended_ = false;
};

}  // namespace quorate::backup
