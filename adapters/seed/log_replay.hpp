// Makes a snapshot from a database of etcd and the entries of a log that follow it. Only etcd knows
// what each request does, so a private etcd applies them, on a copy.
#pragma once

#include <filesystem>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/disk/wal_salvage.hpp"
#include "adapters/process/etcd_binary.hpp"

namespace quorate::agent {

struct LogReplay {
    std::filesystem::path db;             // is only read; empty: a new store
    std::vector<disk::LogEntry> entries;  // may be empty; then no etcd runs
    process::EtcdBinary etcd;
    std::filesystem::path scratch;  // a private folder with room for three copies of the database
};

// Writes a plain snapshot with keys, leases, users and roles, and without members, alarms and the
// keys of API v2. Refused: the database is damaged, or etcd does not apply the entries.
Result<void> write_replayed_snapshot(LogReplay replay, const std::filesystem::path& to);

}  // namespace quorate::agent
