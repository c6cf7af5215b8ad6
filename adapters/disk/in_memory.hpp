// Whether a directory is on a file system whose content a boot deletes.
#pragma once

#include <linux/magic.h>
#include <sys/vfs.h>

#include <filesystem>

namespace quorate::disk {

inline bool is_in_memory(const std::filesystem::path& directory) {
    struct statfs found {};
    return ::statfs(directory.c_str(), &found) == 0 &&
           (found.f_type == TMPFS_MAGIC || found.f_type == RAMFS_MAGIC);
}

}  // namespace quorate::disk
