// Carries out plan_for_slow_disks() (core/rules/slow_disks.hpp). A server runs this by itself while
// its member leads from a slow disk.
#pragma once

#include "adapters/machine/layout.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {

// Prints nothing if there is nothing to do. `timeout`: how long to watch each restart.
Result<void> tune_for_slow_disks(const machine::Layout& layout, Span timeout);

}  // namespace quorate::cli
