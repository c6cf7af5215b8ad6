#include "adapters/disk/owners_disks.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <set>
#include <sstream>
#include <tuple>

#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/disk/in_memory.hpp"

namespace quorate::disk {
namespace {

namespace fs = std::filesystem;

using MountPoints = std::set<fs::path>;

fs::path note_of(const fs::path& link) { return link.string() + ".mounts"; }

// Empty: it is no link.
fs::path target_of(const fs::path& link) {
    std::error_code none;
    return fs::read_symlink(link, none);
}

// By devices rather than by the table of mounts, to which a sandbox adds entries of its own.
bool begins_a_file_system(const fs::path& folder) {
    struct stat own {};
    struct stat above {};
    return ::stat(folder.c_str(), &own) == 0 && ::stat((folder / "..").c_str(), &above) == 0 &&
           own.st_dev != above.st_dev;
}

// The way may lead through links on several disks. No data waits on a file system in memory.
MountPoints mount_points_towards(const fs::path& folder) {
    MountPoints found;
    for (fs::path named = folder; named.has_relative_path(); named = named.parent_path())
        for (fs::path real = without_links(named); real.has_relative_path();
             real = real.parent_path())
            if (begins_a_file_system(real) && !is_in_memory(real)) found.insert(real);
    return found;
}

// A note has the link's target, and then each mount point, a line each. nullopt: there is no note
// for the present target.
Result<std::optional<MountPoints>> noted_mount_points(const fs::path& link) {
    std::istringstream text(QUORATE_TRY(read_file(note_of(link))).value_or(""));
    std::string line;
    if (!std::getline(text, line) || line != target_of(link).string()) return std::nullopt;
    MountPoints noted;
    while (std::getline(text, line))
        noted.insert(line);
    return noted;
}

Result<void> check_mounted(const fs::path& link, const MountPoints& noted) {
    const auto missing = std::ranges::find_if_not(noted, begins_a_file_system);
    if (missing == noted.end()) return {};
    return unavailable("needs the disk at " + missing->string() +
                           ", which is not mounted; mount it. Only if the member is to go on "
                           "without that disk, run on its machine: sudo rm " +
                           as_word(note_of(link)),
                       target_of(link).string());
}

Result<void> note_mount_points(const fs::path& link) {
    const fs::path target = target_of(link);
    if (target.empty()) return {};
    const auto noted = QUORATE_TRY(noted_mount_points(link));
    const MountPoints now = mount_points_towards(target);
    if (noted && (*noted == now || !check_mounted(link, *noted))) return {};
    std::string text = target.string() + "\n";
    for (const fs::path& point : now)
        text += point.string() + "\n";
    return replace_file(note_of(link), text);
}

}  // namespace

Result<void> note_owners_disks(const Volume& volume) {
    std::error_code unreadable;
    if (fs::exists(volume.root / "etcd", unreadable))
        QUORATE_TRY(note_mount_points(volume.root / "etcd"));
    return note_mount_points(volume.root / "wal");
}

Result<void> check_owners_disks(const Volume& volume) {
    const fs::path data = volume.root / "etcd";
    bool is_known = false;
    for (const fs::path& link : {data, volume.root / "wal"}) {
        if (target_of(link).empty()) continue;
        const auto noted = QUORATE_TRY(noted_mount_points(link));
        if (noted) QUORATE_TRY(check_mounted(link, *noted));
        is_known |= noted && link == data;
    }
    // After a failure the link stays broken, and the caller names the command that mends it.
    if (is_known && !present(target_of(data))) std::ignore = make_directory(target_of(data));
    return {};
}

}  // namespace quorate::disk
