// The content of a volume, as the disk adapter reads it without the help of etcd. Source of the
// shapes: docs/etcd-facts.md#damaged-files and docs/etcd-facts.md#empty-joiner.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/members.hpp"
#include "core/model/record.hpp"

namespace quorate {

enum class DiskShape {
    empty,           // no member directory, or one without WAL, snapshot and db
    whole,           // WAL readable to its end (a torn tail that etcd repairs counts), db readable
    db_without_wal,  // etcd would start on the old db, without its history
    wal_without_db,  // etcd rebuilds the db from the WAL when the log begins at index 1
    unreadable,      // damaged so that etcd does not repair it; `fault` says how
};

// The small file beside etcd's directory that ties a volume to the cluster record.
struct VolumeIdentity {
    Lineage lineage;
    Epoch epoch;
    Ordinal ordinal;
    Nonce nonce;             // another one at every start of etcd
    bool data_seen = false;  // the volume held data when this was written
    LogPosition high_water;  // the log of this volume reached at least this
    // The cluster record as that start knew it. When the store loses the record or goes back to an
    // older one, an agent without a journal can still put this copy back.
    std::optional<ClusterRecord> record;
    // Of the starts before this one, the latest last; at most limits::former_nonces_max. A record
    // that has one of them is older than this volume.
    std::vector<Nonce> former = {};
    bool operator==(const VolumeIdentity&) const = default;
};

// A member in one of etcd's two membership stores.
struct StoredMember {
    MemberId id;
    bool learner = false;
    bool operator==(const StoredMember&) const = default;
};

// Up to 3.5 etcd takes its members from the v2 store (the newest .snap and the log after it) and
// mirrors them in the db; from 3.6 on it takes them from the db. Both lists are as of the db's last
// applied index and sorted by id.
struct MembershipStores {
    std::vector<StoredMember> v2;
    std::vector<StoredMember> db;
    bool operator==(const MembershipStores&) const = default;
};

struct DiskReport {
    DiskShape shape = DiskShape::empty;
    std::optional<VolumeIdentity> identity;
    bool identity_unreadable = false;  // the identity file exists but is damaged
    MemberId member_id;                // from the WAL's metadata; 0 when there is none
    ClusterId cluster_id;              // from there as well
    LogPosition last;                  // of the last entry in the WAL
    LogIndex first_index;              // first entry that the WAL still holds, 0 when none
    LogIndex snapshot_index;      // the newest snapshot record that has its .snap file; 0: none
    LogIndex commit;              // of the last HardState
    LogIndex consistent_index;    // bucket meta of the db: last applied index
    std::string storage_version;  // bucket meta of the db, "3.6.0"; empty when absent
    bool in_use = false;          // a process holds the lock of the db
    std::string fault;            // one line; empty: nothing is wrong
    Bytes bytes_free;             // of the volume's file system
    Bytes bytes_used;             // by etcd's directory
    std::string cluster_version;  // bucket cluster of the db, "3.5.0"; empty when absent
    LogIndex v2_request;          // the newest API v2 entry that a start replays; 0: none (U09)
    std::optional<MembershipStores> stores;  // up to 3.5, when both could be read
    std::vector<ListedMember> members;       // bucket members of the db, as of its applied index
    // No lower than the revision after all of the log is applied; 0: unknown.
    Revision revision = {};
    std::vector<MemberId> marked_as_removed = {};  // those of `members` in bucket members_removed
    // No entry of the log after this index changes the members, whether it is committed or not.
    LogIndex last_member_change = {};
    bool operator==(const DiskReport&) const = default;
};

enum class FormerDataKind : std::uint8_t { set_aside, upgrade_copy, journal };

// A folder on the volume that no program uses any more.
struct FormerFolder {
    std::string path;
    FormerDataKind kind = FormerDataKind::set_aside;
    Span age;  // by the wall clock
    Bytes size;
    Bytes disk_free;  // of its file system; 0 also when that is out of inodes
    bool operator==(const FormerFolder&) const = default;
};

enum class DeletionCause : std::uint8_t { expired, disk_is_full, later_copies };

}  // namespace quorate
