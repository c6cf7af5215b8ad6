// The directory that a command is given with --dir, and the checks of it that commands share.
#pragma once

#include <sys/types.h>

#include <string>

#include "adapters/base/result.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/status/prompt.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {

using machine::home_at;
using machine::is_held;
using machine::normal_path;

inline constexpr const char* working_dir = "quorate-data";
// Belongs to root, as the link in it does.
inline constexpr const char* system_config_dir = "/etc/quorate";
// `quorate server install` makes this link to the directory of the server.
inline constexpr const char* installed_dir_link = "/etc/quorate/data";
// Where that link points. Empty: no server is installed.
std::filesystem::path installed_dir();

inline constexpr const char* unit_directory = "/etc/systemd/system";
// That an adoption adds to the unit of etcd. Drop-ins apply in the order of their names.
inline constexpr const char* drop_in_name = "zz-quorate.conf";
// The units that have this drop-in.
Result<std::vector<std::string>> adopted_units();

// In a pod, the directory of its agent. Otherwise working_dir, unless a server is installed and
// that is missing, or is for root the stopped cluster of another user. It stays the same when the
// command becomes another user.
std::string default_dir();

// For a verb that keeps the rights of root. Unlike with home_at(), no file that the directory's
// owner writes can make it mean another place.
inline machine::Layout directory_for_root(const std::string& dir) {
    return machine::Layout(normal_path(dir));
}

// Fails if a program of another user listens on a port of the installed server.
Result<void> check_ports_are_own(const machine::Layout& layout);

// Refused when there is no cluster in the directory.
Result<void> must_be_home(const machine::Layout& layout);
// The same for a command that needs the server: one that has yet to join again is unreachable.
Result<void> must_have_joined(const machine::Layout& layout);
// ... and unavailable when neither its server nor its `up` runs.
Result<void> must_run(const machine::Layout& layout);
// For verbs that write to the directory. Its files are private, so what one user writes, root
// included, locks any other user out. Also refused when that has already happened.
Result<void> must_own(const machine::Layout& layout);
// Refused in a pod, where Kubernetes does this: `instead` names the command for it.
Result<void> must_not_be_in_a_pod(const machine::Layout& layout, const std::string& instead);
// Refused unless the directory holds a server that people add and remove themselves.
Result<void> must_be_a_server(const machine::Layout& layout);
// Refused, with the command that converts it: the directory has an older format.
Result<void> must_be_converted(const machine::Layout& layout);
// The commands that take the data of the newest volume here to a new directory.
std::string steps_to_new_directory(const machine::Layout& layout);
// Refused in the directory of an adopted member, which its owner's unit runs.
Result<void> must_not_be_adopted(const machine::Layout& layout);

// It is the directory of quorate.service on this machine.
bool is_installed(const machine::Layout& layout);
// It is, and it is empty, as on a new disk. The service then joins its cluster again.
bool awaits_rejoining(const machine::Layout& layout);
// Refused: the sandbox of that service keeps it from writing at this absolute path.
Result<void> check_service_can_write(const machine::Layout& layout, const std::string& path);

// Of the servers on this machine, the spool of the one that ran the backup last.
std::filesystem::path newest_spool(const machine::Layout& layout);

// From now on, output names the replicas by their servers (tools/cli/replica_names.hpp).
void name_servers(const machine::Layout& layout);

// In a pod. Most next steps need kubectl, and it prints what a command in a pod reports.
agent::Prompt prompt_of_pod(const machine::Layout& layout);

// What a person starts and stops here: "this server", or "the cluster" under `up`.
std::string subject_of(const machine::Layout& layout);
// What a person types to start the agents of this directory.
std::string start_command(const machine::Layout& layout);

}  // namespace quorate::cli
