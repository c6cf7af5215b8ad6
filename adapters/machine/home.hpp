// The directory D of a cluster: how it is named, and whether an `up` runs there.
#pragma once

#include <sys/types.h>
#include <filesystem>
#include <optional>
#include <string>
#include "adapters/machine/layout.hpp"

namespace quorate::machine {

// Whether the directory is that of a pod's agent.
bool is_pod(const Layout& layout);

// Absolute and without "..", so that it is valid in any working directory.
Layout home_at(const std::string& dir);

// " --dir D", to end a command that a person is to type.
std::string in_dir(const Layout& layout);

// Whether a process holds this lock file (adapters/machine/file_lock.hpp).
bool is_held(const std::filesystem::path& lock);

// The pid of the `up` that runs there.
std::optional<pid_t> running_up(const Layout& layout);

// HOST:DIRECTORY, as the backups of the cluster in this directory name it.
std::string cluster_name(const Layout& layout);

}  // namespace quorate::machine
