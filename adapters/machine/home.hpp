// The directory that --dir names: what it is, how a person names it, and what runs there.
#pragma once

#include <sys/types.h>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>
#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/layout.hpp"

namespace quorate::machine {

// Whether the directory belongs to the agent in a pod.
bool is_pod(const Layout& layout);

// Whether the directory has a server, which has founded or joined a cluster.
bool has_server(const Layout& layout);

// Absolute and without "..", so that it is valid in any working directory. Opens no file.
std::filesystem::path normal_path(const std::string& path);

// In a directory of `quorate up`, the first server that runs, or else the first one that exists.
Layout layout_at(const std::filesystem::path& dir);
inline Layout home_at(const std::string& dir) { return layout_at(normal_path(dir)); }

// The servers that exist in the directory of `up`, by replica; elsewhere `layout` alone.
std::vector<Layout> servers_beside(const Layout& layout);

// How many servers `up` is to run. Refused: the file is missing, or has no such number.
Result<std::uint32_t> read_replica_count(const Layout& layout);
Result<void> write_replica_count(const Layout& layout, std::uint32_t replicas);
// Whether that number is 0.
bool is_paused(const Layout& layout);

// " --dir D", to end a command that a person is to type.
std::string in_dir(const Layout& layout);

// Whether a process holds this lock file (adapters/machine/file_lock.hpp).
bool is_held(const std::filesystem::path& lock);
// The pid that the holder has noted; nullopt: no process holds it.
std::optional<pid_t> holder_of(const std::filesystem::path& lock);
inline std::optional<pid_t> running_server(const Layout& layout) {
    return holder_of(layout.run_lock());
}
inline std::optional<pid_t> running_up(const Layout& layout) { return holder_of(layout.up_lock()); }

// Takes the lock and notes the pid of this process. It waits for commands, which hold the lock for
// a moment to see whether it is free. Refused: another process keeps it.
Result<FileLock> take_with_pid(const std::filesystem::path& lock);
// For a child that has inherited the lock.
Result<void> note_pid(const FileLock& lock);

// As its backups name the cluster: the name that its servers share, or else HOST:DIRECTORY.
std::string cluster_name(const Layout& layout);

}  // namespace quorate::machine
