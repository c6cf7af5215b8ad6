// Moves the start of a restored member's raft log, which etcd's restore tool always puts at
// index 1. core/rules/first_log_index.hpp says why, and where to.
#pragma once

#include <filesystem>

#include "adapters/base/result.hpp"
#include "adapters/disk/volume.hpp"
#include "core/base/ids.hpp"

namespace quorate::agent {

// The highest index that the volume's log and identity show. Its etcd may run. A file that cannot
// be read shows nothing, because a restore must also replace a damaged volume.
LogIndex index_reached_on(const disk::Volume& volume);

// `data`: a data directory of one member as the restore tool left it. Afterwards its files are like
// those of a follower that has received a snapshot at `index`. The database is written anew, so the
// keys should be added later. After a failure or a crash the directory is of no use.
Result<void> start_log_at(const std::filesystem::path& data, LogIndex index);

}  // namespace quorate::agent
