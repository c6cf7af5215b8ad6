// What turns the changes that a watch delivers into records of etcd's database.
#pragma once

#include <cstdint>
#include <map>

#include "adapters/etcd/client.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {

// The key under which the database keeps this change.
inline RecordKey key_of(const etcd::Change& change) {
    return {{change.revision.value, change.number}, change.deletes};
}

// The time that each lease was granted with, by its id. A change names only the id.
using LeaseTimes = std::map<std::int64_t, Span>;

}  // namespace quorate::revisions
