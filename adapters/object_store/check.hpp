// Tries on a store what backups, restores and retention do, so that a missing permission shows
// before the first night.
#pragma once

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

enum class StoreUse {
    continuous_backup,  // writing, and listing and reading to find its snapshot
    everything,         // also deletion, for retention
};

// Writes a small object and one of several parts, both named quorate-check-*; lists them, reads
// them from the start and from the middle, and deletes them. The failure names each step that
// `use` needs and that failed, with the store's reason. If the store refuses to delete, only the
// small object stays.
Result<void> check_store(ObjectStore& store, StoreUse use = StoreUse::everything);

}  // namespace quorate::store
