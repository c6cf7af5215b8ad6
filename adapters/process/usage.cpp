#include "adapters/process/usage.hpp"

#include <sys/resource.h>

#include <fstream>
#include <string>

#include "adapters/base/files.hpp"

namespace quorate::process {
namespace {

// Without a limit, cgroup v1 shows nearly 2^63, and v2 the word "max".
constexpr std::uint64_t kNoMemoryLimit = std::uint64_t{1} << 62;

Bytes bytes_named_in(const std::filesystem::path& file) {
    Bytes number;
    std::ifstream(file) >> number.value;
    return number;
}

std::filesystem::path descriptors_of(pid_t pid) { return "/proc/" + std::to_string(pid) + "/fd"; }

}  // namespace

MemoryGroup::MemoryGroup(const std::filesystem::path& root) {
    std::filesystem::path group;
    std::ifstream lines(root / "proc/self/cgroup");
    for (std::string line; !is_v1_ && std::getline(lines, line);) {
        is_v1_ = line.find(":memory:/") != std::string::npos;
        if (is_v1_ || line.starts_with("0::/")) group = line.substr(line.find('/') + 1);
    }
    const auto mount = root / (is_v1_ ? "sys/fs/cgroup/memory" : "sys/fs/cgroup");
    // A container may see the host's name of its group, while the group itself is the mount.
    for (; group.has_relative_path(); group = group.parent_path())
        if (present(mount / group)) folders_.push_back(mount / group);
    if (present(mount)) folders_.push_back(mount);
}

std::uint64_t MemoryGroup::oom_kills() const {
    for (const std::filesystem::path& folder : folders_) {
        std::ifstream counters(folder / (is_v1_ ? "memory.oom_control" : "memory.events"));
        std::uint64_t count = 0;
        for (std::string name; counters >> name >> count;)
            if (name == "oom_kill") return count;
    }
    return 0;
}

std::optional<MemoryLimit> MemoryGroup::limit() const {
    std::optional<MemoryLimit> lowest;
    for (const std::filesystem::path& folder : folders_) {
        const auto file = folder / (is_v1_ ? "memory.limit_in_bytes" : "memory.max");
        const Bytes allowed = bytes_named_in(file);
        if (allowed.value == 0 || allowed.value >= kNoMemoryLimit) continue;
        if (lowest && lowest->allowed.value <= allowed.value) continue;
        const auto peak = folder / (is_v1_ ? "memory.max_usage_in_bytes" : "memory.peak");
        lowest = MemoryLimit{allowed, bytes_named_in(peak), file};
    }
    return lowest;
}

OpenFiles open_files_of(pid_t pid) {
    const auto open = names_in(descriptors_of(pid));
    rlimit limit{};
    if (!open || ::prlimit(pid, RLIMIT_NOFILE, nullptr, &limit) != 0) return {};
    return {open->size(), limit.rlim_cur};
}

std::filesystem::path deleted_but_open(pid_t pid, const std::filesystem::path& name) {
    const auto open = names_in(descriptors_of(pid));
    if (!open) return {};
    for (const std::string& number : *open) {
        std::error_code closed;
        const auto link = descriptors_of(pid) / number;
        if (std::filesystem::read_symlink(link, closed).filename() == name.string() + " (deleted)")
            return link;
    }
    return {};
}

}  // namespace quorate::process
