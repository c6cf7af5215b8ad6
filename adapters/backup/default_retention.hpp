// The retention of a backup for which a person has chosen none. It never begins to prune snapshots
// that a cluster has written without it, since their owner may count on all of them.
#pragma once

#include "adapters/backup/snapshot.hpp"

namespace quorate::backup {

// Without retention a store grows until it is full. This deletes nothing younger than a week.
inline constexpr const char* default_retention = "within=7d,weekly=5,monthly=12";

// For a writer whose settings cannot say whether its backup is new, as those of a chart. If `taken`
// is the cluster's first snapshot in the store, this notes there that the default applies for good.
Result<bool> default_retention_applies(store::ObjectStore& store, const Manifest& taken);

}  // namespace quorate::backup
