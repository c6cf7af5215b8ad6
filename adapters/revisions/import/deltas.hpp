// The backups of etcd-backup-restore (Gardener): Full-00000000-LAST-UNIXTIME is a snapshot of etcd,
// Incr-FIRST-LAST-UNIXTIME has the changes of these revisions as JSON, followed by its SHA-256;
// both may be compressed. The name of a full one may be too old, and changes may be in two files.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/object_store/object_store.hpp"
#include "core/base/ids.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate::revisions {

bool has_deltas(const std::vector<store::Object>& objects);

struct FromDeltas {
    std::string full;   // the object it begins with
    Revision revision;  // that the changes reach
    std::string note;   // what cannot be used; empty: all was
    std::vector<Loss> losses = {};
};

// Writes the plain snapshot of etcd as it would have been taken after the last change that follows
// without a gap. The time of a lease after the full one is not in the backup (lease_times.hpp).
// Refused: no full one can be used.
Result<FromDeltas> fetch_with_deltas(store::ObjectStore& store, const std::filesystem::path& to);

}  // namespace quorate::revisions
