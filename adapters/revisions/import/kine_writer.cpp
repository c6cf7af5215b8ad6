#include "adapters/revisions/import/kine_writer.hpp"

#include <unordered_map>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/disk/proto_reader.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/kine.hpp"
#include "adapters/revisions/import/kine_log.hpp"
#include "adapters/revisions/record.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::revisions {
namespace {

// kine adds the indexes when it starts [kine v0.16.4 pkg/drivers/sqlite/sqlite.go].
constexpr const char* kine_table =
    "CREATE TABLE kine (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, created INTEGER, deleted "
    "INTEGER, create_revision INTEGER, prev_revision INTEGER, lease INTEGER, value BLOB, old_value "
    "BLOB)";

class KineWriter {
  public:
    explicit KineWriter(sql::Connection& database) : database_(database) {}

    Result<KineContent> write(const std::filesystem::path& snapshot) {
        const auto content = QUORATE_TRY(read_content(snapshot));
        written_.revision = content.revision;
        newest_id_ = content.revision.value;
        auto done = disk::walk_db(snapshot, [&](const disk::DbRecord& record) { look_at(record); });
        if (!done) return std::unexpected(done.error());
        run(kine_table);
        run("BEGIN");
        // Watches can go on from the newest revision. This row holds it also when it was a
        // deletion.
        insert({.id = ++newest_id_, .name = kine_compact_row, .before = written_.revision.value});
        done = disk::walk_db(snapshot, [&](const disk::DbRecord& record) { take(record); });
        if (!done) return std::unexpected(done.error());
        run("COMMIT");
        if (!result_) return std::unexpected(result_.error());
        return std::move(written_);
    }

  private:
    struct KineRow {
        std::int64_t id = 0;
        std::string_view name;
        std::int64_t created = 0;  // the revision; 0: this one
        std::int64_t before = 0;   // kine's prev_revision
        std::int64_t lease = 0;    // in seconds
        std::string_view value = {};
    };

    void run(const std::string& statement) {
        if (result_) result_ = database_.run(statement);
    }

    void insert(const KineRow& row) {
        const auto number = [](std::int64_t value) { return std::to_string(value) + ", "; };
        run("INSERT INTO kine VALUES (" + number(row.id) + "CAST(x'" + hex_of(row.name) +
            "' AS TEXT), " + number(row.created == 0 ? 1 : 0) + number(0) + number(row.created) +
            number(row.before) + number(row.lease) + "x'" + hex_of(row.value) + "', NULL)");
    }

    // Finds the newest record of each key, and the leases.
    void look_at(const disk::DbRecord& record) {
        if (record.bucket == "key") {
            const RecordKey key(record.key);
            const std::string name(user_key(record.value));
            if (key.deletes)
                newest_.erase(name);
            else
                newest_[name] = key.place;
        } else if (record.bucket == "lease") {
            std::int64_t id = 0;
            disk::ProtoReader reader(record.value);  // etcd's leasepb.Lease
            for (disk::ProtoField field; reader.next(field);) {
                if (field.number == 1) id = static_cast<std::int64_t>(field.value);
                if (field.number == 2) lease_times_[id] = static_cast<std::int64_t>(field.value);
            }
        }
    }

    void take(const disk::DbRecord& record) {
        if (record.bucket != "key") return;
        const RecordKey key(record.key);
        const std::string_view name = user_key(record.value);
        const auto newest = newest_.find(std::string(name));
        if (newest == newest_.end() || newest->second != key.place) return;
        KineRow row{.id = key.place.main, .name = name, .value = user_value(record.value)};
        if (row.id == last_id_) {
            row.id = ++newest_id_;
            written_.renumbered.emplace_back(name);
        } else {
            last_id_ = row.id;
        }
        std::int64_t version = 0;
        disk::ProtoReader reader(record.value);
        for (disk::ProtoField field; reader.next(field);) {
            if (field.number == 2) row.created = static_cast<std::int64_t>(field.value);
            if (field.number == 4) version = static_cast<std::int64_t>(field.value);
        }
        if (row.created == row.id) row.created = 0;
        if (const std::int64_t lease = lease_of(record.value); lease != 0)
            row.lease = lease_times_[lease];
        std::string renamed;
        if (name == kine_compact_row) {
            renamed = std::to_string(version) + "|" + std::string(row.value);
            row.name = kine_renamed_row;
            row.value = renamed;
        }
        ++written_.keys;
        insert(row);
    }

    sql::Connection& database_;
    Result<void> result_;  // the first that failed
    KineContent written_;
    std::unordered_map<std::string, Place> newest_;
    std::unordered_map<std::int64_t, std::int64_t> lease_times_;  // in seconds
    std::int64_t last_id_ = 0;
    std::int64_t newest_id_ = 0;
};

}  // namespace

Result<KineContent> write_kine(const std::filesystem::path& snapshot,
                               const std::filesystem::path& to) {
    if (kine_database_is_present(to)) return refused("already exists; specify a new file", to);
    const Scratch unfinished(to.string() + ".unfinished");
    QUORATE_TRY(replace_file(unfinished.path(), ""));
    Result<KineContent> written;
    {
        auto database = QUORATE_TRY(sql::open_sqlite(unfinished.path(), sql::Access::write));
        written = KineWriter(*database).write(snapshot);
    }
    if (!written) return written;
    QUORATE_TRY(move_durably(unfinished.path(), to));
    return written;
}

}  // namespace quorate::revisions
