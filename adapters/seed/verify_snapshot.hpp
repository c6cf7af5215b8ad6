// Proves that a snapshot in a store and the changes after it can be restored: compares the snapshot
// with its manifest, makes a data directory from all of it, and compares what etcd serves on that.
#pragma once

#include <filesystem>

#include "adapters/backup/snapshot.hpp"
#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::agent {

struct Verification {
    std::filesystem::path etcd;
    Version etcd_version;
    std::filesystem::path workplace;         // a directory with room for twice the database
    std::filesystem::path private_key = {};  // for a snapshot that is encrypted
};

// Returns what etcd served. Refused: the snapshot or a change after it is damaged or missing, or
// etcd does not restore them. Leaves nothing behind.
Result<revisions::Content> verify_snapshot(store::ObjectStore& store,
                                           const backup::Manifest& snapshot,
                                           const Verification& how);

}  // namespace quorate::agent
