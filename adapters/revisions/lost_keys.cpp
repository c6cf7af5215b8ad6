#include "adapters/revisions/lost_keys.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {
namespace {

struct HashedRecord {
    Place place;
    std::uint64_t hash = 0;
};

struct HashedRecords {
    std::vector<HashedRecord> all;  // by place
    Revision compacted;
};

Result<HashedRecords> hash_records(const std::filesystem::path& db) {
    HashedRecords records;
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket == "key")
            records.all.push_back({RecordKey(record.key).place, disk::fnv1a64(record.value)});
        else if (is_compact_revision(record))
            records.compacted =
                std::max(records.compacted, Revision{RecordKey(record.value).place.main});
    }));
    return records;
}

// Both histories may have the same write at a later revision by chance, so the search ends with the
// first place at which they differ.
Result<Revision> last_shared_revision(const std::filesystem::path& left,
                                      const std::vector<HashedRecord>& today) {
    Revision shared;
    bool has_differed = false;
    QUORATE_TRY(disk::walk_db(left, [&](const disk::DbRecord& record) {
        if (record.bucket != "key" || has_differed) return;
        const Place place = RecordKey(record.key).place;
        const auto same = std::ranges::lower_bound(today, place, {}, &HashedRecord::place);
        if (same == today.end() || same->place != place) return;
        has_differed = same->hash != disk::fnv1a64(record.value);
        shared.value = has_differed ? std::min(shared.value, place.main - 1) : place.main;
    }));
    return shared;
}

void set_membership(LostKeys::Names& names, std::string_view key, bool is_member) {
    if (is_member)
        names.emplace(key);
    else if (const auto found = names.find(key); found != names.end())
        names.erase(found);
}

}  // namespace

Result<LostKeys> find_lost_keys(const std::filesystem::path& left,
                                const std::filesystem::path& today) {
    const HashedRecords current = QUORATE_TRY(hash_records(today));
    LostKeys lost{QUORATE_TRY(last_shared_revision(left, current.all))};
    lost.may_share_more = current.compacted.value > lost.shared.value + 1;
    LostKeys::Names deleted;
    QUORATE_TRY(disk::walk_db(left, [&](const disk::DbRecord& record) {
        if (record.bucket != "key") return;
        const RecordKey at(record.key);
        if (at.place.main <= lost.shared.value) return;
        set_membership(lost.written, user_key(record.value), !at.deletes);
        set_membership(deleted, user_key(record.value), at.deletes);
    }));
    if (deleted.empty()) return lost;
    QUORATE_TRY(disk::walk_db(today, [&](const disk::DbRecord& record) {
        if (record.bucket != "key" || !deleted.contains(user_key(record.value))) return;
        const RecordKey at(record.key);
        set_membership(lost.deleted, user_key(record.value),
                       !at.deletes && at.place.main <= lost.shared.value);
    }));
    return lost;
}

}  // namespace quorate::revisions
