// The directory D of a cluster: how it is named, and whether an `up` runs there.
#pragma once

#include <sys/types.h>
#include <filesystem>
#include <optional>
#include <string>
#include "adapters/machine/layout.hpp"

namespace quorate::machine {

// Whether the directory belongs to the agent in a pod.
bool is_pod(const Layout& layout);

// Whether the directory belongs to a server.
bool is_server(const Layout& layout);

// Absolute and without "..", so that it is valid in any working directory.
Layout home_at(const std::string& dir);

// " --dir D", to end a command that a person is to type.
std::string in_dir(const Layout& layout);

// Whether a process holds this lock file (adapters/machine/file_lock.hpp).
bool is_held(const std::filesystem::path& lock);

// The pid of the `up` or the server that runs there.
std::optional<pid_t> running_up(const Layout& layout);

// As its backups name the cluster of this directory: HOST:DIRECTORY, or the name that its servers
// share.
std::string cluster_name(const Layout& layout);

}  // namespace quorate::machine
