#include "adapters/revisions/import/kine.hpp"

#include <algorithm>
#include <future>
#include <string>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

// Its deletion is the only record of the last revision when that row is gone.
constexpr std::string_view high_water = "quorate-highwater";

// SQLite takes an empty file for an empty database.
constexpr std::string_view blocking_text =
    "This file keeps kine from starting empty. The data is in the etcd that Quorate runs.\n";

// A state.db-wal of another moment gives a database that can be read, and lacks rows.
Result<void> check_whole(sql::Connection& database, const fs::path& file) {
    std::string found;
    QUORATE_TRY(database.run("PRAGMA integrity_check(1)",
                             [&](const sql::Row& row) { found = row.bytes(0); }));
    if (found == "ok") return {};
    return refused(
        "the file is damaged, or its state.db-wal was copied at a different time: " + found, file);
}

// A small file can describe rows without end: by a view, a computed column or a long default.
Result<void> check_size(sql::Connection& database, const fs::path& file, const fs::path& to,
                        Bytes size_max) {
    bool is_computed = false;
    QUORATE_TRY(database.run("PRAGMA table_xinfo(kine)", [&](const sql::Row& column) {
        is_computed |= column.number(6) != 0;
    }));
    if (is_computed) return refused("its table kine has a computed column", file);
    const auto size =
        QUORATE_TRY(database.number("SELECT sum(length(name)) + total(length(value)) FROM kine"));
    if (static_cast<std::uint64_t>(size) > size_max.value)
        return refused("its rows have more than " + std::to_string(size_max.value >> 20) + " MiB",
                       file);
    return check_room(to, static_cast<std::uint64_t>(size));
}

// Writes one batch of changes on another thread while the next one is read.
class BatchWriter {
  public:
    explicit BatchWriter(SnapshotWriter& writer) : writer_(writer) {}

    void add(KineLog::Change change) {
        size_ += change.change.record.size();
        next_.push_back(std::move(change));
        if (size_ >= batch_size) write_next();
    }
    void finish() {
        write_next();
        writing_.get();
    }

  private:
    static constexpr std::size_t batch_size = 1 << 20;  // bytes

    void write_next() {
        if (writing_.valid()) writing_.get();
        current_.swap(next_);
        writing_ = std::async(std::launch::async, [this] {
            for (const auto& [change, lease_time] : current_) {
                writer_.grant(change.lease, lease_time);
                writer_.add(RecordKey({change.revision.value, 0}, change.deletes).bytes(),
                            change.record);
            }
        });
        next_.clear();
        size_ = 0;
    }

    SnapshotWriter& writer_;
    std::vector<KineLog::Change> current_;
    std::vector<KineLog::Change> next_;
    std::size_t size_ = 0;  // of the records in `next_`
    std::future<void> writing_;
};

// All is read at one moment, also while kine writes.
Result<void> read_rows(sql::Connection& database, const fs::path& file, const fs::path& to,
                       Bytes size_max) {
    QUORATE_TRY(database.run(database.dialect().begin));
    QUORATE_TRY(check_whole(database, file));
    QUORATE_TRY(check_size(database, file, to, size_max));
    const auto newest = QUORATE_TRY(database.number(database.dialect().newest_id));
    SnapshotWriter writer(to, disk::Sync::follows);
    KineCopy copy(writer);
    QUORATE_TRY(copy.add_rows(database, Revision{newest}));
    std::move(copy).end();
    return writer.finish();
}

}  // namespace

Result<void> KineCopy::add_rows(sql::Connection& database, Revision newest) {
    const auto compacted = QUORATE_TRY(compacted_by_kine(database));
    // A key that was deleted and compacted since the last pass has left no row.
    if (reached_ != Revision{} && compacted > reached_) return {};
    if (reached_ == Revision{}) {
        log_.reserve(newest);
        if (compacted != Revision{}) writer_.compact(compacted);
    }
    BatchWriter batches(writer_);
    auto read = database.run(kine_rows(reached_, newest), [&](const sql::Row& row) {
        auto taken = log_.take(row);
        if (!taken) return;
        written_ = taken->change.revision;
        batches.add(std::move(*taken));
    });
    batches.finish();
    if (read) reached_ = std::max(reached_, newest);
    return read;
}

KineLog KineCopy::end() && {
    if (reached_ > written_)
        writer_.add(RecordKey({reached_.value, 0}, true).bytes(), record_of({.key = high_water}));
    return std::move(log_);
}

Result<void> read_kine(const fs::path& file, const fs::path& to, Bytes size_max) {
    auto database = QUORATE_TRY(sql::open_sqlite(file, sql::Access::read));
    auto read = read_rows(*database, file, to, size_max);
    if (!read && read.error().where == file)
        return refused("cannot be read as a kine database: " + read.error().what, file);
    return read;
}

Result<void> block_kine(const fs::path& database) {
    return present(database) ? Result<void>() : replace_file(database, blocking_text);
}

bool kine_database_is_present(const fs::path& database) {
    return present(database) &&
           read_file(database, blocking_text.size()).value_or(std::nullopt) != blocking_text;
}

Result<void> rename_migrated_kine(const std::string& database) {
    if (present(database) && !kine_database_is_present(database)) return {};
    for (const char* part : {"", "-wal", "-shm"})
        if (present(database + part))
            QUORATE_TRY(move_durably(database + part, database + ".migrated" + part));
    return {};
}

}  // namespace quorate::revisions
