// Backups of other tools, recognized by their content. One may wrap another:
//     a snapshot of etcdctl or etcdutl, and the db of a member that has stopped
//     the database of kine, with its -wal beside it or in the same archive
//     what gzip, zlib, zstd or age made of it
//     a tar or zip archive that holds it among other files (k3s, k0s, vCluster with embedded etcd)
//     a tar archive with one file for each key (vCluster with another store)
// Only the log of a member is found by its name.
#pragma once

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>

#include "adapters/base/result.hpp"
#include "adapters/disk/member_log.hpp"
#include "core/base/ids.hpp"

namespace quorate::revisions {

// For a cluster with this quota: at least the largest one that etcd advises [etcd v3.6.11
// server/storage/quota.go MaxQuotaBytes]. A full database exceeds its quota, and may have a log.
constexpr Bytes backup_size_max(Bytes quota = {}) {
    constexpr std::uint64_t gib = 1 << 30;
    return Bytes{std::clamp(quota.value, 8 * gib, gib << 20) + gib};
}

struct Unpacking {
    std::filesystem::path folder;            // is made for the other files; the caller deletes it
    std::filesystem::path private_key = {};  // of an age or SSH identity, for an encrypted backup
    Bytes size_max = backup_size_max();      // of all that is written
};

struct Unpacked {
    // It is the database of a member, whose log may have more. nullopt: there is nothing else.
    std::optional<disk::MemberFiles> member = {};
};

// Writes the snapshot of etcd that a file holds, with its SHA-256 at the end. Refused: the file
// holds no snapshot, or several, or it is damaged or too large. Unavailable: the disk would be left
// with less room than running members need. After a failure `to` does not exist.
Result<Unpacked> unpack_backup(const std::filesystem::path& backup, const std::filesystem::path& to,
                               const Unpacking& how);

// The same where no log can be replayed. Also refused: it is the database of a member.
Result<void> unpack_snapshot(const std::filesystem::path& backup, const std::filesystem::path& to,
                             const std::filesystem::path& private_key = {});

}  // namespace quorate::revisions
