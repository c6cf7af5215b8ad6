// A compaction that loses no live key (docs/etcd-facts.md#recreated-keys).
#pragma once

#include "adapters/etcd/link.hpp"
#include "core/base/ids.hpp"

namespace quorate::etcd {

// Compacts at `at`, or at the nearest revision before it that has not deleted a live key and
// created it again. If a read fails, nothing is compacted, and the answer is that of the read.
Answer<Done> compact_without_loss(Link& link, Revision at, gpr_timespec until);

}  // namespace quorate::etcd
