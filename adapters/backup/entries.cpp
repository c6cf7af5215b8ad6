#include "adapters/backup/entries.hpp"

#include <utility>

#include "adapters/disk/bytes.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::backup {
namespace {

constexpr char put_kind = 'p';    // revision, number within it, record
constexpr char erase_kind = 'd';  // the same
constexpr char lease_kind = 'l';  // id, granted seconds
constexpr char end_kind = 'e';    // count of the entries before it

constexpr std::size_t entry_header_size = 1 + 8 + 8 + 4;
constexpr std::size_t mark_size = 8 + 8;
constexpr std::uint32_t entry_text_max = 64 << 20;
constexpr std::int64_t lease_seconds_max = 9'000'000'000;  // etcd v3.6 lessor.go MaxLeaseTTL
// In the year 9999, so that no sum of a time and a span overflows.
constexpr std::int64_t mark_time_max = 253'402'300'799'000'000;

void append_number(std::string& bytes, std::int64_t number, std::size_t size = 8) {
    for (std::size_t i = 0; i < size; ++i)
        bytes += static_cast<char>(static_cast<std::uint64_t>(number) >> (8 * i));
}

std::int64_t number_at(std::string_view bytes, std::size_t offset) {
    return static_cast<std::int64_t>(disk::load_le64(bytes.substr(offset)));
}

}  // namespace

std::string entry_header(char kind, std::int64_t first, std::int64_t second, std::size_t size) {
    std::string bytes(1, kind);
    append_number(bytes, first);
    append_number(bytes, second);
    append_number(bytes, static_cast<std::int64_t>(size), 4);
    return bytes;
}

std::string change_entry(const etcd::Change& change) {
    return entry_header(change.deletes ? erase_kind : put_kind, change.revision.value,
                        change.number, change.record.size()) +
           change.record;
}

std::string lease_entry(std::int64_t id, Span granted) {
    return entry_header(lease_kind, id, granted.us / 1'000'000, 0);
}

std::string mark_entry(const SavedChanges& saved) {
    std::string bytes = entry_header(lease_kind, 0, 0, mark_size);
    append_number(bytes, saved.until.value);
    append_number(bytes, saved.at.us);
    return bytes;
}

std::string end_entry(std::size_t entries_before) {
    return entry_header(end_kind, static_cast<std::int64_t>(entries_before), 0, 0);
}

EntryReader::EntryReader(std::string object, SeeEntries see)
    : object_(std::move(object)), see_(std::move(see)) {}

Result<void> EntryReader::take(std::string_view bytes) {
    rest_ += bytes;
    std::string_view unread = rest_;
    while (unread.size() >= entry_header_size) {
        const auto size = static_cast<std::uint32_t>(disk::load_le32(unread.substr(17)));
        if (size > entry_text_max || ended_) return refused("is damaged", object_);
        if (unread.size() < entry_header_size + size) break;
        QUORATE_TRY(see(unread, unread.substr(entry_header_size, size)));
        unread.remove_prefix(entry_header_size + size);
    }
    rest_.erase(0, rest_.size() - unread.size());
    return {};
}

Result<void> EntryReader::finish() const {
    if (!ended_ || !rest_.empty()) return refused("is truncated", object_);
    return {};
}

Result<void> EntryReader::see(std::string_view header, std::string_view text) {
    const std::int64_t first = number_at(header, 1);
    const std::int64_t second = number_at(header, 9);
    const char kind = header.front();
    if (kind == end_kind) {
        if (first != count_) return refused("is damaged: entries are missing", object_);
        ended_ = true;
        return {};
    }
    ++count_;
    if (kind == lease_kind) {
        if (second < 0 || second > lease_seconds_max) return refused("is damaged", object_);
        return first == 0 ? see_mark(text) : see_.lease(first, seconds(second));
    }
    if (kind != put_kind && kind != erase_kind)
        return refused("was written by a newer release of quorate", object_);
    change_.revision = Revision{first};
    change_.number = second;
    change_.deletes = kind == erase_kind;
    change_.key = revisions::user_key(text);
    change_.lease = revisions::lease_of(text);
    change_.record = text;
    return see_.change(change_);
}

Result<void> EntryReader::see_mark(std::string_view text) const {
    if (text.size() < mark_size) return refused("is damaged", object_);
    const SavedChanges saved{Revision{number_at(text, 0)}, Instant{number_at(text, 8)}};
    if (saved.at < Instant{} || saved.at.us > mark_time_max) return refused("is damaged", object_);
    return see_.mark(saved);
}

}  // namespace quorate::backup
