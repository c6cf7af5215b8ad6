// The directory of a server as a whole: what it holds, and how it is filled and emptied. After a
// crash at any point it holds a whole server, or else nothing that a server would start with.
#pragma once

#include <filesystem>
#include <functional>

#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/layout.hpp"
#include "core/consensus/joining.hpp"

namespace quorate::servers {

// The --config-dir of a server that systemd runs. It belongs to the user of the service.
inline constexpr const char* service_config_dir = "/etc/quorate/service";

// For messages of a machine that remembers a cluster, and so founds no other.
inline constexpr const char* all_disks_lost_step =
    "If all servers have lost their data, run quorate server uninstall --alone on each, and then "
    "quorate server install --cluster-init --from STORE on one";

struct DirectorySurvey {
    consensus::DirectoryContent content = consensus::DirectoryContent::nothing;
    std::string stranger = {};  // for `other`: an entry that does not belong there
};
Result<DirectorySurvey> survey_directory(const machine::Layout& layout);

// Has one folder with all files of each server that was removed from this directory.
std::filesystem::path former_servers(const machine::Layout& layout);

// The files of the server that was removed from this directory, wherever they are by now.
std::filesystem::path files_of_removed_server(const machine::Layout& layout);

// Where a server keeps its hosts file unless a person names another.
std::filesystem::path own_hosts_file(const machine::Layout& layout);

using WriteDirectory = std::function<Result<void>(const machine::Layout&)>;
// `fill` writes the files of a new server to a temporary directory. They are then moved in place.
Result<void> fill_directory(const machine::Layout& layout, const WriteDirectory& fill);

// Notes that other servers go on with the cluster, and have its secrets. From then on this server's
// copies are erased when its data is set aside. Without this note they may be the only ones.
Result<void> confirm_removal(const machine::Layout& layout);
// Whether a folder of former_servers() has secrets.
bool keeps_former_secrets(const machine::Layout& layout);

// From now on no server starts here unless a person asks for that. A running one stops.
Result<void> mark_as_removed(const machine::Layout& layout);
bool is_marked_as_removed(const machine::Layout& layout);
Result<void> unmark(const machine::Layout& layout);

// Stops the etcd of a directory that is marked, and sets all its data aside. Returns the
// folder; empty: that was done before. `lock`: Layout::run_lock(), which a server holds.
Result<std::filesystem::path> set_server_aside(const machine::Layout& layout,
                                               const machine::FileLock& lock);
// The same for a server that does not run, and so cannot do it. Refused: it runs.
Result<std::filesystem::path> set_stopped_server_aside(const machine::Layout& layout);

// Kills an agent that has outlived its server. Its etcd keeps running.
Result<void> end_leftover_agents(const machine::Layout& layout);
// The same, and stops that etcd. True: one was running.
Result<bool> end_leftovers(const machine::Layout& layout);

}  // namespace quorate::servers
