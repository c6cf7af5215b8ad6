// The last part of `quorate up`: keeps a process of `quorate server` running for each directory of
// a server, and has the servers agree on the count that `quorate scale` has written.
//
// To stop or to pause, it first has all servers end their agents. An agent's last write to the
// record needs a majority of the servers.
#pragma once

#include "adapters/machine/file_lock.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/up/plan.hpp"

namespace quorate::cli {

// In this process, with a live view of the cluster.
Result<void> supervise_attached(const UpPlan& plan);
// In a child without a terminal. In the parent it returns once the first servers answer.
Result<void> supervise_detached(const UpPlan& plan, const machine::FileLock& lock);

}  // namespace quorate::cli
