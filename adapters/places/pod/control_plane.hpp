// The control plane that the agent of a pod runs beside etcd.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>
#include "adapters/config/agent_config.hpp"
#include "adapters/config/vcluster/config.hpp"

namespace quorate::pod {

// The path of a control plane's program; a name without a directory is looked for in PATH.
Result<std::filesystem::path> program_in_image(const std::string& name);

// Of the command in `configured`, which was read from `file`, or of the one `given` after "--".
// nullopt: none is wanted. Refused: there are both. The environment is not set.
Result<std::optional<process::KeptProgram>> control_plane_of(const vcluster::Config& configured,
                                                             const std::filesystem::path& file,
                                                             const std::vector<std::string>& given);

// How the control plane reaches etcd, and what it may know of this pod, as NAME=value. It gets none
// of the other variables.
std::vector<std::string> environment_of(const vcluster::Config& configured,
                                        const agent::AgentConfig& agent);

}  // namespace quorate::pod
