// The last part of `quorate up`: runs the supervisor of the agents until the cluster is stopped.
#pragma once

#include "adapters/machine/file_lock.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/up/plan.hpp"

namespace quorate::cli {

// In this process, with a live view of the cluster.
Result<void> supervise_attached(const UpPlan& plan);
// In a child without a terminal. In the parent it returns once the first agents have started.
Result<void> supervise_detached(const UpPlan& plan, const machine::FileLock& lock);

// Takes the lock that an `up` or a server holds until it ends. It waits for other commands, which
// hold that lock for a moment to see whether one runs.
Result<machine::FileLock> lock_for_up(const machine::Layout& layout);
// Writes the pid of this process to the lock file of `up`, where `quorate down` looks for it.
void note_pid(const machine::FileLock& lock);

}  // namespace quorate::cli
