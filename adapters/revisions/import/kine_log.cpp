#include "adapters/revisions/import/kine_log.hpp"

#include <algorithm>
#include <charconv>

#include "adapters/revisions/record.hpp"

namespace quorate::revisions {
namespace {

struct KineRow {
    std::int64_t id = 0;
    std::string_view name;
    bool created = false;
    bool deleted = false;
    std::int64_t create_revision = 0;
    std::int64_t lease = 0;  // in seconds; 0: none
    std::string_view value;
};

KineRow read_row(const sql::Row& row) {
    return {row.number(0), row.bytes(1),  row.number(2) != 0, row.number(3) != 0,
            row.number(4), row.number(5), row.bytes(6)};
}

// kine fills an id that a failed write has left with such a row. Other names may be a client's.
bool fills_a_gap(const KineRow& row) {
    return row.deleted && row.name == "gap-" + std::to_string(row.id);
}

// kine keeps the API server's own key of this name under another one, with its version before the
// value: "2|2456". Returns that version; 0: this is no such row.
std::int64_t undo_renaming(KineRow& row) {
    if (row.name != kine_renamed_row) return 0;
    row.name = kine_compact_row;
    const std::size_t bar = row.value.find('|');
    if (bar == std::string_view::npos) return 0;
    std::int64_t version = 0;
    std::from_chars(row.value.data(), row.value.data() + bar, version);
    row.value.remove_prefix(bar + 1);
    return version;
}

}  // namespace

std::string kine_rows(Revision after, Revision last) {
    return "SELECT id, name, created, deleted, create_revision, lease, value FROM kine WHERE id "
           "> " +
           std::to_string(after.value) + " AND id <= " + std::to_string(last.value) +
           " ORDER BY id";
}

Result<Revision> compacted_by_kine(sql::Connection& database) {
    Revision compacted;
    // MySQL also finds names that differ in their case.
    QUORATE_TRY(database.run("SELECT name, prev_revision FROM kine WHERE name = 'compact_rev_key'",
                             [&](const sql::Row& row) {
                                 if (row.bytes(0) == kine_compact_row)
                                     compacted = std::max(compacted, Revision{row.number(1)});
                             }));
    return compacted;
}

void KineLog::reserve(Revision newest) {
    constexpr std::int64_t keys_max = 400'000;  // 12 MB; most ids of an old table were compacted
    versions_.reserve(
        static_cast<std::size_t>(std::clamp<std::int64_t>(newest.value, 0, keys_max)));
}

std::int64_t& KineLog::version_of(std::string_view key) {
    if (const auto known = versions_.find(key); known != versions_.end()) return known->second;
    auto* name = static_cast<char*>(names_->allocate(key.size(), 1));
    return versions_[std::string_view(name, key.copy(name, key.size()))];
}

std::optional<KineLog::Change> KineLog::take(const sql::Row& of_table) {
    KineRow row = read_row(of_table);
    newest_ = Revision{row.id};
    newest_name_ = row.name;
    newest_value_ = row.value;
    if (row.name == kine_compact_row || fills_a_gap(row)) return std::nullopt;
    const std::int64_t version = undo_renaming(row);
    Change change;
    change.change.revision = newest_;
    change.change.key = row.name;
    change.change.deletes = row.deleted;
    if (row.deleted) {
        // etcd has no deletion of a key that it does not know.
        if (versions_.erase(row.name) == 0) return std::nullopt;
        change.change.record = record_of({.key = row.name});
        return change;
    }
    std::int64_t& known = version_of(row.name);
    known = row.created ? 1 : std::max<std::int64_t>(known + 1, 2);
    if (row.lease > 0) {
        change.change.lease = std::int64_t{0x4000'0000'0000'0000} | row.id;
        change.lease_time = seconds(row.lease);
    }
    change.change.record = record_of({.key = row.name,
                                      .value = row.value,
                                      .created = row.created ? row.id : row.create_revision,
                                      .modified = row.id,
                                      .version = version == 0 ? known : version,
                                      .lease = change.change.lease});
    return change;
}

Result<bool> KineLog::continues(sql::Connection& database, Revision last) const {
    const auto compacted = QUORATE_TRY(compacted_by_kine(database));
    bool is_there = newest_ <= compacted;  // then it may be gone
    bool has_others = false;
    QUORATE_TRY(database.run(kine_rows(Revision{newest_.value - 1}, last), [&](const sql::Row& of) {
        const KineRow row = read_row(of);
        if (row.id == newest_.value)
            is_there = row.name == newest_name_ && row.value == newest_value_;
        else
            has_others |= !fills_a_gap(row);
    }));
    return is_there && !has_others;
}

}  // namespace quorate::revisions
