// Reads what is left of a damaged write-ahead log, without changing it. Where etcd and read_wal()
// stop at the first bad record, this reader looks for the next sound one and goes on.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::disk {

struct LogEntry {
    LogPosition position;
    std::string request;  // empty for a change of membership and for a new leader's first entry
};

struct SalvagedLog {
    // The entries that follow the given index without a hole, up to the first one that is damaged
    // or missing.
    std::vector<LogEntry> entries;
    LogIndex committed;  // the given index, or the last of `entries` that is known to be committed
    // Whether `entries` begin with the first entry of a cluster that was founded empty, so that no
    // database is needed.
    bool begins_empty = false;

    // Of all readable records, whatever index was given. Zero: there is no such record.
    MemberId member_id;
    ClusterId cluster_id;
    LogPosition last;
    LogIndex commit;
};

// `after`: the last index that a database has applied. Each entry was verified by its checksum. The
// entries and one segment are kept in memory. A missing directory is an empty log, and a block that
// gives an I/O error is damage. Unavailable: a file cannot be opened.
Result<SalvagedLog> salvage_log(const std::filesystem::path& directory, LogIndex after);

}  // namespace quorate::disk
