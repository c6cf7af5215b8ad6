// The database of kine, in which k3s and vCluster keep a small control plane, as a snapshot of
// etcd: each row is a revision, with the same number.
#pragma once

#include <filesystem>

#include "adapters/base/result.hpp"
#include "adapters/revisions/kine_log.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::revisions {

// `database`: of SQLite, with its -wal beside it. It is only read, and kine may run. Leases have
// their full time again, because kine does not store when they end. Refused: it is damaged, or no
// database of kine.
Result<void> read_kine(const std::filesystem::path& database, const std::filesystem::path& to);

// The same from a connection that sees the table as of one moment. `newest`: the last id that was
// handed out until then. Returns the log, which goes on with the rows after it. The file
// has no trailer and is not synced: it is meant to become the database of a member.
Result<KineLog> read_kine(sql::Connection& database, Revision newest,
                          const std::filesystem::path& to);

}  // namespace quorate::revisions
