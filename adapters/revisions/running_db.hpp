// The content of a member that runs, read from its database file. etcd applies no write while it
// hashes its content (docs/etcd-facts.md#content-hashes), but does not notice a reader of the file.
//
// Each call reads the whole file on a thread of low priority, and takes about 48 bytes of memory
// for each key meanwhile. `data`: etcd's --data-dir. Unavailable: no etcd has that file open, or
// `stop` was requested. Refused: the file is damaged.
#pragma once

#include <filesystem>
#include <stop_token>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"
#include "core/model/members.hpp"

namespace quorate::revisions {

// What HashKV would answer for revision `at`, which the member must have applied; without the
// member's id. Also unavailable: `at` is compacted, the file does not reach it within seconds, or
// no key exists.
Result<ContentHash> hash_running_db(const std::filesystem::path& data, Revision at,
                                    const std::stop_token& stop = {});

// For a member that is about to start: its revision, and its hash for that. Unavailable: etcd would
// begin with another file.
Result<Revision> revision_before_start(const std::filesystem::path& data);
Result<ContentHash> hash_before_start(const std::filesystem::path& data,
                                      const std::stop_token& stop);

struct LiveData {
    Revision revision;
    Bytes size;  // StorageStatus::live
};
Result<LiveData> measure_running_db(const std::filesystem::path& data,
                                    const std::stop_token& stop = {});

// Reads all that the next start needs: each bucket of the db, and the log in `wal`. Gives the fault
// that would stop that start; empty: there is none. Only a fault that is found twice is real.
Result<std::string> scrub_running_member(const std::filesystem::path& data,
                                         const std::filesystem::path& wal,
                                         const std::stop_token& stop = {});

}  // namespace quorate::revisions
