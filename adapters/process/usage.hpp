// What the kernel knows about the memory and the open files of processes.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "core/base/ids.hpp"

namespace quorate::process {

struct MemoryLimit {
    Bytes allowed;
    Bytes peak;                  // 0: unknown, as with cgroup v2 before Linux 5.19
    std::filesystem::path file;  // sets the limit
};

// The memory cgroup of this process and of its children, version 1 or 2.
class MemoryGroup {
  public:
    explicit MemoryGroup(const std::filesystem::path& root = "/");

    // How many of its processes the kernel has killed for lack of memory.
    std::uint64_t oom_kills() const;
    // The lowest limit of the group and its parents.
    std::optional<MemoryLimit> limit() const;
    // The group's own folder first, then its parents. Empty: cgroups are not mounted.
    const std::vector<std::filesystem::path>& folders() const { return folders_; }

  private:
    std::vector<std::filesystem::path> folders_;
    bool is_v1_ = false;
};

struct OpenFiles {
    std::uint64_t used = 0;
    std::uint64_t allowed = 0;
};
OpenFiles open_files_of(pid_t pid);

// The path in /proc that still leads to a deleted file which the process has open; empty: none.
std::filesystem::path deleted_but_open(pid_t pid, const std::filesystem::path& name);

}  // namespace quorate::process
