// Sets data aside: moves it, never copies it, to a folder whose name says when and why, such as
// "20261121T074657Z-wal-damaged". After a crash at any point the old data is either whole in its
// place or out of the way. A program never continues on a mixture.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// The directory that a program works in. A mount point or a link stays in place: its contents are
// moved to its own folder `set-aside`, and the program continues on the same disk.
struct WorkDirectory {
    std::filesystem::path path;
    std::filesystem::path former;  // the folder that former directories are moved to
    std::string prefix;            // of the folder names in `former`
    std::string first;  // moved first: without this entry the program finds no data there
};

// Former data, as its folder name describes it. The caller fills in `bytes` and `epoch` if it knows
// them.
struct Kept {
    std::filesystem::path path;
    std::string reason;
    Instant at;
    Bytes bytes = {};
    std::optional<Epoch> epoch = {};
};

// Returns the new path; empty: there was no data. `reason`: 1 to 64 of a-z, 0-9, "-" and "_"; a
// number is appended when the name is taken. A Failure of kind `unknown`: the data is out of the
// way, but not all of it may be durable.
Result<std::filesystem::path> set_aside(const WorkDirectory& directory, const std::string& reason,
                                        Instant at);

// Creates the folder that the next set_aside() needs, so that it also works on a full disk.
Result<void> prepare_set_aside(const WorkDirectory& directory);

// The folder for former data inside a directory that cannot be moved itself.
std::filesystem::path folder_inside(const WorkDirectory& directory);

// A name for a folder that says when and why, not taken yet in `directory`.
Result<std::string> free_name(const std::filesystem::path& directory, const std::string& prefix,
                              const std::string& reason, Instant at);

// The former data in a folder, newest first. Entries with other names are ignored.
Result<std::vector<Kept>> kept_in(const std::filesystem::path& folder,
                                  const std::string& prefix = {});
bool is_newer(const Kept& one, const Kept& other);

// Deletes it. If a crash interrupts this, kept_in() no longer lists it, and finish_deletions()
// deletes the rest. Both succeed when another process deletes the same data at the same time.
Result<void> delete_kept(const std::filesystem::path& path);
Result<void> finish_deletions(const std::filesystem::path& folder, const std::string& prefix = {});

}  // namespace quorate
