// The database of kine, in which k3s and vCluster keep a small control plane, as a snapshot of
// etcd: each row is a revision, with the same number.
#pragma once

#include <filesystem>
#include <limits>

#include "adapters/base/result.hpp"
#include "adapters/revisions/import/kine_log.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::revisions {

// `database`: of SQLite, with its -wal beside it. It is only read, and kine may run. Leases have
// their full time again, because kine does not store when they end. Refused: it is damaged, or no
// database of kine, or its rows have more than `size_max`.
Result<void> read_kine(const std::filesystem::path& database, const std::filesystem::path& to,
                       Bytes size_max = Bytes{std::numeric_limits<std::uint64_t>::max()});

// Renames the database to NAME.migrated, so that no kine serves it again. Its log keeps a name that
// belongs to it, so it can still be opened.
Result<void> rename_migrated_kine(const std::string& database);

// Unless something has the name `database`, gives it to a small file that is no database. kine then
// fails to start, where it would have begun an empty store.
Result<void> block_kine(const std::filesystem::path& database);
// Whether something other than that small file has this name.
bool kine_database_is_present(const std::filesystem::path& database);

// The same as read_kine() from an open connection, in one or more passes.
class KineCopy {
  public:
    explicit KineCopy(SnapshotWriter& writer) : writer_(writer) {}

    // Adds the rows after those of the last pass. `database` must see the table as of one moment;
    // `newest` is the last id that was handed out until then. Adds nothing if kine has compacted
    // rows that no pass has read.
    Result<void> add_rows(sql::Connection& database, Revision newest);
    Revision reached() const { return reached_; }

    // Adds what ends the snapshot. Returns the log, which goes on with the rows after reached().
    KineLog end() &&;

  private:
    SnapshotWriter& writer_;
    KineLog log_;
    Revision reached_;
    Revision written_;  // of the last row that changed a key
};

}  // namespace quorate::revisions
