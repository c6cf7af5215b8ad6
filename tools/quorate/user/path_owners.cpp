#include "tools/quorate/user/path_owners.hpp"

#include <algorithm>
#include <cstdlib>
#include <deque>

#include "adapters/base/number.hpp"

namespace quorate::cli {

std::optional<SystemUser> caller_of_sudo() {
    const auto id_in = [](const char* variable) {
        const char* text = std::getenv(variable);
        return parse_number<uid_t>(text == nullptr ? "" : text);
    };
    const auto user = id_in("SUDO_UID");
    const auto group = id_in("SUDO_GID");
    if (!user || !group || *user == 0) return std::nullopt;
    return SystemUser{*user, *group};
}

PathWalk walk_path(const std::filesystem::path& path) {
    constexpr int links_max = 40;  // path_resolution(7)
    std::error_code error;
    const std::filesystem::path whole = std::filesystem::absolute(path, error);
    std::deque<std::filesystem::path> names(whole.begin(), whole.end());
    std::filesystem::path reached;
    PathWalk walk;
    for (int links = 0; !names.empty();) {
        const std::filesystem::path name = names.front();
        names.pop_front();
        if (name.empty() || name == ".") continue;
        const std::filesystem::path next = name == ".." ? reached.parent_path() : reached / name;
        struct stat entry {};
        if (::lstat(next.c_str(), &entry) != 0) return walk;
        walk.entries.push_back(entry);
        if (!S_ISLNK(entry.st_mode)) {
            reached = next;
            continue;
        }
        const std::filesystem::path target = std::filesystem::read_symlink(next, error);
        if (error || ++links > links_max) return walk;
        names.insert(names.begin(), target.begin(), target.end());
    }
    if (!walk.entries.empty()) walk.end = reached;
    return walk;
}

bool can_redirect(SystemUser user, const PathWalk& walk) {
    return std::ranges::any_of(walk.entries, [&](const struct stat& entry) {
        if (S_ISLNK(entry.st_mode)) return entry.st_uid == user.user;
        if (!S_ISDIR(entry.st_mode)) return false;
        const mode_t rights = S_IWOTH | (entry.st_gid == user.group ? S_IWGRP : 0);
        return entry.st_uid == user.user ||
               ((entry.st_mode & rights) != 0 && (entry.st_mode & S_ISVTX) == 0);
    });
}

}  // namespace quorate::cli
