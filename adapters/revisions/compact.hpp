// Restores a snapshot for a store that goes on: what etcd would delete at its next compaction goes,
// and the next revision is a later one. So the restored store never gives a client a revision that
// it has seen before with other content: watches that continue from an old revision are cancelled
// as compacted, and clients list again.
//
// Only etcd's own tool knows how each release begins a member. It copies, hashes and syncs all that
// it gets, so it gets a snapshot without keys, and they are added to the database that it made.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/disk/bbolt.hpp"
#include "core/base/ids.hpp"

namespace quorate::revisions {

struct ToCompact {
    std::filesystem::path snapshot;      // as etcd writes it
    Revision served;                     // the newest that clients may have seen
    std::int64_t beyond = 0;             // the store begins so far after that and its own newest
    std::filesystem::path changes = {};  // after the snapshot, by fetch_point(); it may be missing
    std::string ancestry = {};           // the record for the new timeline (backup/manifest.hpp)
};

// Any release restores the result (measured from 3.4.23 to 3.7.3). Keeps all keys in memory.
class Compaction {
  public:
    explicit Compaction(ToCompact from) : from_(std::move(from)) {}

    // First writes a snapshot of everything but the keys. Refused: a file is damaged.
    Result<void> write_without_keys(const std::filesystem::path& to);
    // Then adds the keys to the database that was restored from it, and does not sync it.
    Result<void> add_keys(const std::filesystem::path& db) const;

  private:
    Result<void> walk(const disk::SeeRecord& see) const;

    ToCompact from_;
    std::vector<bool> kept_;  // of all records of keys, those that stay
};

// Prepares a snapshot for a cluster that goes on where another one stops: all revisions and leases
// stay, and only what belongs to the members of that one goes.
Result<void> leave_former_cluster(const std::filesystem::path& snapshot);

}  // namespace quorate::revisions
