#include "adapters/revisions/compact.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "adapters/base/files.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/record.hpp"
#include "adapters/revisions/snapshot_writer.hpp"

namespace quorate::revisions {
namespace {

// Of the cluster that the snapshot was taken from. An alarm would refuse every write, and a release
// before 3.7 does not start with the storageVersion of 3.7.
bool is_of_former_cluster(const disk::DbRecord& record) {
    return record.bucket == "alarm" || record.bucket == "cluster" || record.bucket == "members" ||
           record.bucket == "members_removed" || record.bucket == ancestry_bucket ||
           record.key == "storageVersion";
}

}  // namespace

Result<void> leave_former_cluster(const std::filesystem::path& snapshot) {
    SnapshotWriter writer(snapshot);
    QUORATE_TRY(disk::walk_db(snapshot, [&](const disk::DbRecord& record) {
        if (record.bucket == "key")
            writer.add(record.key, record.value);
        else if (!is_of_former_cluster(record))
            writer.keep(record);
    }));
    return writer.finish();
}

Result<void> Compaction::walk(const disk::SeeRecord& see) const {
    auto walked = disk::walk_db(from_.snapshot, see);
    if (walked && present(from_.changes)) walked = disk::walk_db(from_.changes, see);
    return walked ? Result<void>() : std::unexpected(walked.error());
}

Result<void> Compaction::write_without_keys(const std::filesystem::path& to) {
    SnapshotWriter writer(to);
    std::unordered_map<std::string, std::size_t> newest;  // the record of each key that exists
    Revision last = from_.served;
    QUORATE_TRY(walk([&](const disk::DbRecord& record) {
        if (record.bucket != "key") {
            if (!is_of_former_cluster(record)) writer.keep(record);
            if (is_compact_revision(record))
                last.value = std::max(last.value, RecordKey(record.value).place.main);
            return;
        }
        const RecordKey key(record.key);
        last.value = std::max(last.value, key.place.main);
        const auto [known, is_new] =
            newest.try_emplace(std::string(user_key(record.value)), kept_.size());
        if (!is_new) kept_[known->second] = false;
        known->second = kept_.size();
        kept_.push_back(!key.deletes);
        if (key.deletes) newest.erase(known);
    }));
    if (!from_.ancestry.empty()) writer.keep({ancestry_bucket, ancestry_key, from_.ancestry});
    writer.compact(Revision{last.value + from_.beyond});
    return writer.finish();
}

Result<void> Compaction::add_keys(const std::filesystem::path& db) const {
    SnapshotWriter writer(db, disk::Sync::follows);
    std::set<std::int64_t> leases;  // of what stays
    std::size_t number = 0;
    QUORATE_TRY(walk([&](const disk::DbRecord& record) {
        if (record.bucket != "key" || !kept_[number++]) return;
        leases.insert(lease_of(record.value));
        writer.add(record.key, record.value);
    }));
    // Changes do not show the end of a lease, so after them only a key proves that one lives.
    const bool has_changes = present(from_.changes);
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        const bool is_of_no_key =
            record.bucket == "lease" &&
            (record.key.size() != 8 ||
             !leases.contains(static_cast<std::int64_t>(disk::load_be64(record.key))));
        if (!has_changes || !is_of_no_key) writer.keep(record);
    }));
    return writer.finish_database();
}

}  // namespace quorate::revisions
