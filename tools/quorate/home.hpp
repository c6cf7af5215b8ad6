// The directory that a command is given with --dir, and the checks of it that commands share.
#pragma once

#include <sys/types.h>

#include <string>

#include "adapters/base/result.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/machine/home.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

using machine::home_at;
using machine::is_held;

// quorate-data; in a pod, the directory of its agent.
std::string default_dir();

// Refused when there is no cluster in the directory.
Result<void> must_be_home(const machine::Layout& layout);
// ... and unavailable when no `up` runs there.
Result<pid_t> must_run(const machine::Layout& layout);
// For verbs that write to the directory. Its files are private, so what one user writes, root
// included, locks any other user out. Also refused when that has already happened.
Result<void> must_own(const machine::Layout& layout);
// Refused in a pod, where Kubernetes does this: `instead` names the command for it.
Result<void> must_not_be_in_a_pod(const machine::Layout& layout, const std::string& instead);
// Prints the failure of must_run and returns the exit code.
Exit not_running(const Failure& failure);

}  // namespace quorate::cli
