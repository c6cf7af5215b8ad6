#include "adapters/revisions/merge.hpp"

#include <limits>
#include <string>
#include <utility>

#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/change.hpp"

namespace quorate::revisions {

Merge::Merge(std::filesystem::path snapshot, Revision from, Revision to)
    : snapshot_(std::move(snapshot)),
      to_(to),
      reached_(from),
      number_(std::numeric_limits<std::int64_t>::max()),
      writer_(snapshot_) {}

Result<void> Merge::begin() {
    is_whole_ = true;
    QUORATE_TRY(disk::walk_db(snapshot_, [&](const disk::DbRecord& record) {
        if (record.bucket == "key")
            writer_.add(record.key, record.value);
        else
            writer_.keep(record);
    }));
    return {};
}

void Merge::add(const etcd::Change& change) {
    if (change.revision > to_ || change.revision < reached_) return;
    if (change.revision == reached_ && change.number <= number_) return;
    // Over all keys revisions are dense: a missing number is a lost change.
    gap_ |= change.revision.value > reached_.value + 1;
    reached_ = change.revision;
    number_ = change.number;
    writer_.add(key_of(change).bytes(), change.record);
}

Result<void> Merge::finish(const std::map<std::int64_t, Span>& leases) {
    if (gap_ || reached_ != to_)
        return refused("changes before revision " + std::to_string(to_.value) + " are missing",
                       snapshot_);
    for (const auto& [id, granted] : leases)
        writer_.grant(id, granted);
    return is_whole_ ? writer_.finish() : writer_.finish_database();
}

}  // namespace quorate::revisions
