#include "adapters/revisions/merge.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/snapshot_writer.hpp"

namespace quorate::revisions {

Result<void> merge_into_snapshot(const Merge& merge) {
    const bool is_compacted = merge.changes.is_compacted();
    SnapshotWriter writer(merge.snapshot);
    std::set<std::int64_t> leases_of_keys;
    const auto add = [&](std::string_view key, std::string_view record) {
        leases_of_keys.insert(lease_of(record));
        writer.add(key, record);
    };
    // Changes do not show the end of a lease, so after them only a key proves that one lives.
    std::vector<GrantedLease> leases;
    QUORATE_TRY(disk::walk_db(merge.snapshot, [&](const disk::DbRecord& record) {
        if (record.bucket == "lease" && is_compacted)
            leases.push_back(granted_lease(record.value));
        else if (record.bucket != "key")
            writer.keep(record);
        else if (!is_compacted || !merge.changes.replaces(user_key(record.value)))
            add(record.key, record.value);
    }));
    // The disk then holds no more than two copies of the database.
    std::error_code ignored;
    std::filesystem::remove(merge.snapshot, ignored);
    QUORATE_TRY(merge.changes.read([&](const RecordKey& key, std::string_view record) {
        if (!is_compacted || !key.deletes) add(key.bytes(), record);
    }));
    for (const auto& [id, granted] : merge.leases)
        leases.push_back({id, granted});
    for (const auto& [id, granted] : leases)
        if (!is_compacted || leases_of_keys.contains(id)) writer.grant(id, granted);
    if (is_compacted) writer.compact(merge.revision);
    return writer.finish();
}

Result<void> write_changes_alone(const Merge& merge, const std::filesystem::path& to) {
    SnapshotWriter writer(to);
    QUORATE_TRY(merge.changes.read(
        [&](const RecordKey& key, std::string_view record) { writer.add(key.bytes(), record); }));
    for (const auto& [id, granted] : merge.leases)
        writer.grant(id, granted);
    if (merge.changes.is_compacted()) writer.compact(merge.revision);
    return writer.finish_database();
}

Result<bool> rewind_snapshot(const std::filesystem::path& snapshot, Revision to) {
    if (QUORATE_TRY(compacted_revision(snapshot)) > to) return false;
    SnapshotWriter writer(snapshot);
    std::set<std::int64_t> leases;
    QUORATE_TRY(disk::walk_db(snapshot, [&](const disk::DbRecord& record) {
        if (record.bucket != "key") return writer.keep(record);
        if (RecordKey(record.key).place.main > to.value) return;
        leases.insert(lease_of(record.value));
        writer.add(record.key, record.value);
    }));
    // A lease may have ended before the snapshot, and without it its keys would never expire. etcd
    // raises this time to its own minimum.
    leases.erase(0);
    for (const std::int64_t lease : leases)
        writer.grant(lease, seconds(1));
    QUORATE_TRY(writer.finish());
    return true;
}

Result<Revision> compacted_revision(const std::filesystem::path& db) {
    Revision compacted;
    QUORATE_TRY(disk::walk_db_without(db, "key", [&](const disk::DbRecord& record) {
        if (is_compact_revision(record))
            compacted.value = std::max(compacted.value, RecordKey(record.value).place.main);
    }));
    return compacted;
}

}  // namespace quorate::revisions
