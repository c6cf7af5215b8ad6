// Reads etcd's data directory into a report: the part of examine() that knows etcd.
#pragma once

#include <filesystem>

#include "adapters/base/result.hpp"
#include "core/model/disk.hpp"

namespace quorate::disk {

// Fills what concerns etcd: shape, fault, ids and positions, in_use. `wal`: etcd's --wal-dir.
Result<void> examine_etcd(const std::filesystem::path& data_directory, DiskReport& report,
                          const std::filesystem::path& wal = {});

// Only the positions of the log, also while etcd runs. Refused: it is damaged.
Result<DiskReport> examine_log(const std::filesystem::path& data_directory,
                               const std::filesystem::path& wal);

// Why etcd could not start again from its log and its snapshots, of which the db has applied the
// entries up to `applied`. Empty: it could. The files are read from the disk, not from the page
// cache. While etcd writes them, only a fault that is found twice is real.
Result<std::string> fault_of_running_log(const std::filesystem::path& data_directory,
                                         const std::filesystem::path& wal, LogIndex applied);

// Whether a process holds bbolt's lock on the db. False when there is no db.
Result<bool> db_in_use(const std::filesystem::path& data_directory);

}  // namespace quorate::disk
