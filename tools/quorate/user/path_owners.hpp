// Which users can change what a path leads to. Only names and owners are looked at; no file is
// opened.
#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <optional>
#include <vector>

namespace quorate::cli {

struct SystemUser {
    uid_t user = 0;
    gid_t group = 0;
};

// The user that has run sudo. nullopt: there is none, or it is root.
std::optional<SystemUser> caller_of_sudo();

// The directories and links that the kernel passes for a path, and the file at its end.
struct PathWalk {
    std::vector<struct stat> entries;
    std::optional<std::filesystem::path> end;  // without links; nullopt: the path does not exist
};
PathWalk walk_path(const std::filesystem::path& path);

// The user may replace one of the directories or links, or add an entry to one of them that is not
// sticky.
bool can_redirect(SystemUser user, const PathWalk& walk);

}  // namespace quorate::cli
