#include "adapters/revisions/log_hash.hpp"

#include <algorithm>

#include "adapters/disk/checksum.hpp"

namespace quorate::revisions {
namespace {

// Hashes of keys, in one array. A migration computes the log's hash while writes are stopped, so
// there is no time to sort the keys or to allocate a node for each.
class KeySet {
  public:
    explicit KeySet(std::size_t most) : keys_(most + most / 2 + 1), taken_(keys_.size()) {}

    // False: it was there already.
    bool insert(std::uint64_t key) {
        std::size_t at = key % keys_.size();
        for (; taken_[at]; at = (at + 1) % keys_.size())
            if (keys_[at] == key) return false;
        taken_[at] = true;
        keys_[at] = key;
        return true;
    }

  private:
    std::vector<std::uint64_t> keys_;
    std::vector<bool> taken_;
};

}  // namespace

void LogHash::add(const RecordKey& key, std::string_view record) {
    const std::string place = key.bytes();
    records_.push_back({disk::fnv1a64(user_key(record)), key.place.main,
                        wire::crc32c(record, wire::crc32c(place)),
                        static_cast<std::uint32_t>(place.size() + record.size()), key.deletes});
}

void LogHash::append(const LogHash& later) {
    records_.insert(records_.end(), later.records_.begin(), later.records_.end());
}

std::optional<std::uint32_t> LogHash::hash(Revision at, Revision compacted) const {
    if (compacted < forgotten_) return std::nullopt;
    const std::vector<bool> counts = counted(count_until(at), compacted);
    if (counts.empty()) return std::nullopt;
    std::uint32_t sum = wire::crc32c("key");
    for (std::size_t i = 0; i < counts.size(); ++i)
        if (counts[i]) sum = disk::crc32c_of_both(sum, records_[i].checksum, records_[i].size);
    return sum;
}

void LogHash::compacted(Revision at) { forgotten_ = std::max(forgotten_, at); }

void LogHash::forget(Revision at, Revision compacted) {
    const std::vector<bool> counts = counted(count_until(at), compacted);
    std::size_t kept = 0;
    for (std::size_t i = 0; i < records_.size(); ++i)
        if (i >= counts.size() || counts[i]) records_[kept++] = records_[i];
    records_.resize(kept);
    forgotten_ = compacted;
}

std::size_t LogHash::count_until(Revision at) const {
    const auto end = std::partition_point(records_.begin(), records_.end(), [&](const Record& one) {
        return one.revision <= at.value;
    });
    return static_cast<std::size_t>(end - records_.begin());
}

std::vector<bool> LogHash::counted(std::size_t count, Revision compacted) const {
    KeySet seen(count);
    std::vector<bool> counts(count);
    bool any_lives = false;
    for (std::size_t i = count; i-- > 0;) {
        const Record& record = records_[i];
        const bool lives = seen.insert(record.key) && !record.deletes;
        any_lives |= lives;
        counts[i] = lives || record.revision > compacted.value;
    }
    if (!any_lives) counts.clear();
    return counts;
}

}  // namespace quorate::revisions
