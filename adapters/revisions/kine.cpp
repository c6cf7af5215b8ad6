#include "adapters/revisions/kine.hpp"

#include <algorithm>
#include <future>
#include <string>
#include <vector>

#include "adapters/revisions/record.hpp"
#include "adapters/revisions/snapshot_writer.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

// Its deletion is the only record of the last revision when that row is gone.
constexpr std::string_view high_water = "quorate-highwater";

// A state.db-wal of another moment gives a database that can be read, and lacks rows.
Result<void> check_whole(sql::Connection& database, const fs::path& file) {
    std::string found;
    auto done = database.run("PRAGMA integrity_check(1)",
                             [&](const sql::Row& row) { found = row.bytes(0); });
    if (!done) return done;
    if (found == "ok") return {};
    return refused(
        "the file is damaged, or its state.db-wal was copied at a different time: " + found, file);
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

Result<KineLog> add_rows(sql::Connection& database, Revision newest, SnapshotWriter& writer) {
    const auto compacted = compacted_by_kine(database);
    if (!compacted) return tl::unexpected(compacted.error());
    KineLog log;
    Revision written;
    BatchWriter batches(writer);
    auto read = database.run(kine_rows(Revision{}, newest), [&](const sql::Row& row) {
        auto taken = log.take(row);
        if (!taken) return;
        written = taken->change.revision;
        batches.add(std::move(*taken));
    });
    batches.finish();
    if (!read) return tl::unexpected(read.error());
    if (newest > written)
        writer.add(RecordKey({newest.value, 0}, true).bytes(), record_of({.key = high_water}));
    if (*compacted != Revision{}) writer.compact(*compacted);
    return log;
}

// All is read at one moment, also while kine writes.
Result<void> read_rows(sql::Connection& database, const fs::path& file, const fs::path& to) {
    if (auto begun = database.run(database.dialect().begin); !begun) return begun;
    if (auto whole = check_whole(database, file); !whole) return whole;
    const auto newest = database.number(database.dialect().newest_id);
    if (!newest) return tl::unexpected(newest.error());
    SnapshotWriter writer(to, disk::Sync::follows);
    const auto read = add_rows(database, Revision{*newest}, writer);
    return read ? writer.finish() : tl::unexpected(read.error());
}

}  // namespace

Result<KineLog> read_kine(sql::Connection& database, Revision newest, const fs::path& to) {
    SnapshotWriter writer(to, disk::Sync::follows);
    auto log = add_rows(database, newest, writer);
    if (!log) return log;
    if (auto written = writer.finish_database(); !written) return tl::unexpected(written.error());
    return log;
}

Result<void> read_kine(const fs::path& file, const fs::path& to) {
    auto database = sql::open_sqlite(file, sql::Access::read);
    if (!database) return tl::unexpected(database.error());
    auto read = read_rows(**database, file, to);
    if (!read && read.error().where == file)
        return refused("cannot be read as a kine database: " + read.error().what, file);
    return read;
}

}  // namespace quorate::revisions
