// quorate run --config FILE [-- COMMAND ...]: runs the agent of one pod of a StatefulSet, and the
// control plane that COMMAND starts. The names of pod, namespace and service come from the pod's
// environment, everything else from FILE.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

// Prints an error for invalid input before it starts anything. When the API server does not answer,
// it waits only if it can do nothing without it. `command` may be in the file instead; in both
// places it is refused. The agent runs in a child process, which the caller starts again when it
// ends (tools/quorate/container/first_process.hpp).
Exit run_in_pod(const std::filesystem::path& config, const std::vector<std::string>& command);

// In a pod: writes the newest authority of the Secret to `dir`.
Result<void> take_ca_in_pod(const std::filesystem::path& dir);

// The path of a control plane's program; a name without a directory is looked for in PATH.
Result<std::filesystem::path> program_in_image(const std::string& name);

}  // namespace quorate::cli
