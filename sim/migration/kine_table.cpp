#include "sim/migration/kine_table.hpp"

#include <algorithm>

namespace quorate::sim {

void KineTable::apply(const Row& row, LiveKeys& keys) {
    if (row.deletes)
        keys.erase(row.key);
    else
        keys[row.key] = row.id;
}

void KineTable::begin(std::uint64_t key, bool deletes) {
    if (std::none_of(open_.begin(), open_.end(), [&](const Row& row) { return row.key == key; }))
        open_.push_back({++newest_, key, deletes});
}

void KineTable::end(std::uint64_t which, bool commits) {
    const auto row = open_.begin() + static_cast<std::ptrdiff_t>(which % open_.size());
    if (commits) {
        rows_.emplace(row->id, *row);
        apply(*row, acknowledged_);
    }
    open_.erase(row);
}

void KineTable::await_writers() {
    while (has_writers())
        end(0, true);
}

void KineTable::compact() {
    await_writers();
    compacted_ = newest_;
    std::erase_if(rows_, [&](const auto& entry) {
        const auto live = acknowledged_.find(entry.second.key);
        return live == acknowledged_.end() || live->second != entry.first;
    });
}

std::int64_t KineTable::read(std::int64_t after, LiveKeys& into) const {
    std::int64_t count = 0;
    for (auto row = rows_.upper_bound(after); row != rows_.end(); ++row, ++count)
        apply(row->second, into);
    return count;
}

}  // namespace quorate::sim
