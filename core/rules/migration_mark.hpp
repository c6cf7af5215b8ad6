// The member id for which a migration raises the CORRUPT alarm, to stop all writes to an etcd.
// etcd takes an alarm for any id (docs/etcd-facts.md#corrupt-alarm). This one distinguishes it from
// damage, which the agents of that etcd would repair, and so reopen it.
#pragma once

#include <algorithm>
#include <vector>

#include "core/base/ids.hpp"

namespace quorate {

// "migrated" in ASCII. Other releases of Quorate read it, so it never changes.
inline constexpr MemberId migration_mark{0x6d69677261746564};

// When a cluster of Quorate closes itself, a second alarm with one of these ids says why. Each id
// is its first word in ASCII.
inline constexpr MemberId outdated_mark{
    0x6f75746461746564};  // the copy of a migration that stopped
inline constexpr MemberId reverted_mark{0x7265766572746564};  // by an abort after the switch
inline constexpr MemberId exported_mark{0x6578706f72746564};  // by `migrate back`

constexpr bool is_mark_of_migration(MemberId id) {
    return id == migration_mark || id == outdated_mark || id == reverted_mark ||
           id == exported_mark;
}

// `accused`: the ids that CORRUPT alarms name.
inline bool has_migration_mark(const std::vector<MemberId>& accused) {
    return std::ranges::count(accused, migration_mark) > 0;
}

}  // namespace quorate
