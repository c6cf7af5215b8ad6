// A snapshot of etcd becomes a snapshot of another revision. The records are put one behind the
// other, as etcd would have written them; no etcd runs.
#pragma once

#include <filesystem>

#include "adapters/base/result.hpp"
#include "adapters/revisions/change.hpp"
#include "adapters/revisions/newest_changes.hpp"
#include "core/base/ids.hpp"

namespace quorate::revisions {

struct Merge {
    std::filesystem::path snapshot;
    const NewestChanges& changes;
    const LeaseTimes& leases;  // what the leases of the changes were granted with
    Revision revision;         // that the changes lead to
};

// Replaces the snapshot by one of the later revision. If the changes are compacted, it counts as
// compacted up to that revision. After a failure the snapshot may be gone.
Result<void> merge_into_snapshot(const Merge& merge);

// Leaves the snapshot as it is, and writes a database of the changes alone (compact.hpp takes
// both).
Result<void> write_changes_alone(const Merge& merge, const std::filesystem::path& to);

// Replaces the snapshot by one of an earlier revision, from the history in it. Users stay as they
// are. False: etcd had compacted that revision, and nothing was changed.
Result<bool> rewind_snapshot(const std::filesystem::path& snapshot, Revision to);

// The revision up to which etcd had compacted, or had begun to; 0: it never had.
Result<Revision> compacted_revision(const std::filesystem::path& db);

}  // namespace quorate::revisions
