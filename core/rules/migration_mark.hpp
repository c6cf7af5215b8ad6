// The member id for which a migration raises the CORRUPT alarm, to stop all writes to an old etcd.
// etcd takes an alarm for any id (docs/etcd-facts.md#corrupt-alarm). This one distinguishes it from
// damage, which the agents of that etcd would repair, and so reopen it.
#pragma once

#include <algorithm>
#include <vector>

#include "core/base/ids.hpp"

namespace quorate {

// "migrated" in ASCII. Other releases of Quorate read it, so it never changes.
inline constexpr MemberId migration_mark{0x6d69677261746564};

// `accused`: the ids that CORRUPT alarms name.
inline bool has_migration_mark(const std::vector<MemberId>& accused) {
    return std::ranges::count(accused, migration_mark) > 0;
}

}  // namespace quorate
