// A compaction that loses no key (docs/etcd-facts.md#recreated-keys).
#pragma once

#include "adapters/etcd/link.hpp"
#include "core/base/ids.hpp"

namespace quorate::etcd {

// Compacts at `at`, or at the nearest revision before it that has not deleted a key and created it
// again. Refusal::compacted: there is none nearby, so the history is as short as it can safely be.
// If a read fails, nothing is compacted, and the read's failure is returned.
Answer<Done> compact_without_loss(Link& link, Revision at, gpr_timespec until);

}  // namespace quorate::etcd
