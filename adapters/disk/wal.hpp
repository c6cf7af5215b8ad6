// Reads etcd's write-ahead log as etcd would at its start, without changing it: all segments in
// order, with the chained checksum. Format: docs/etcd-facts.md#log-file; the rules of what is
// repairable are those of etcd's server/wal/{wal,decoder,repair}.go.
//
// A torn tail (of the last segment only) is reported as a fact: etcd truncates it and continues.
// Anything else that cannot be read is a Failure of kind `refused` that names file and offset.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/disk/membership.hpp"
#include "core/base/ids.hpp"

namespace quorate::disk {

// Where the next record belongs: behind the last sound one.
struct WalEnd {
    std::string segment;  // file name
    std::uint64_t offset = 0;
    std::uint32_t crc = 0;  // chained over all records before
};

struct WalFacts {
    MemberId member_id;
    ClusterId cluster_id;
    LogIndex first_index;  // first of the unbroken run of entries up to the last; 0: no entry
    LogPosition last;      // of the entry written last: an entry drops those at and after its index
    LogIndex commit;       // of the last HardState, the only one that counts
    Term term;             // the same
    MemberId vote;         // the same
    std::vector<LogPosition> snapshots;  // records above index 0, oldest first
    std::uint64_t writes = 0;  // entries that can have changed a key: normal ones with data
    std::vector<ConfChange> conf_changes;  // in the order of the log
    bool conf_changes_unread = false;      // one does not parse, or there are too many
    std::vector<LogIndex> v2_requests;     // entries that are requests of API v2, ascending
    std::string torn;                      // where the tail is torn; empty when it is not
    WalEnd end;
};

// Maximum number of snapshot records kept, the newest ones. They are only compared with the .snap
// files, and etcd keeps five of those (--max-snapshots).
constexpr std::size_t wal_snapshots_max = 1024;

// Names of the segments in this directory, in order; none when the directory is missing.
Result<std::vector<std::string>> wal_segments(const std::filesystem::path& directory);

// Gets each entry in the order in which it was written, also one that a later one replaces.
// `request` is empty for a change of the members.
using SeeEntry = std::function<void(LogIndex index, std::string_view request)>;

// Refused when there is no segment.
Result<WalFacts> read_wal(const std::filesystem::path& directory, const SeeEntry& see = nullptr);

}  // namespace quorate::disk
