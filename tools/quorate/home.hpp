// The directory D of a cluster: where it is, and whether an `up` runs there.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/places/machine/layout.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

// The directory of the socket of a pod's agent. It is deleted with the container.
inline constexpr const char* pod_run_dir = "/run/quorate";
inline constexpr const char* pod_data_dir = "/data";  // the volume of the pod, as in vCluster
// Its journal, on the volume of the pod (agent::paths_in_pod). A pod cannot read the journals of
// other replicas.
inline constexpr const char* pod_journal_dir = "/data/journal";
inline constexpr const char* pod_pki_dir = "/data/pki/etcd";             // on the volume
inline constexpr const char* pod_etcd_log = "/data/log/etcd.log";        // on the volume
inline constexpr const char* pod_client_url = "https://127.0.0.1:2379";  // of its own etcd
// The port where the agent of every pod serves its HTTP pages (agent::network_in_pod).
inline constexpr std::uint16_t pod_pages_port = 2381;

// quorate-data; in a pod, the directory of its agent.
std::string default_dir();

// Whether the directory is that of a pod's agent.
bool is_pod(const machine::Layout& layout);

// Absolute and without "..", so that it is valid in any working directory.
machine::Layout home_at(const std::string& dir);

// " --dir D", to end a command that a person is to type.
std::string in_dir(const machine::Layout& layout);

// Whether a process holds this lock file (adapters/places/machine/file_lock.hpp).
bool is_held(const std::filesystem::path& lock);

// Of this process, for a child that needs the credentials of a store.
std::vector<std::string> whole_environment();

// The pid of the `up` that runs there.
std::optional<pid_t> running_up(const machine::Layout& layout);

// Refused when there is no cluster in the directory.
Result<void> must_be_home(const machine::Layout& layout);
// ... and unavailable when no `up` runs there.
Result<pid_t> must_run(const machine::Layout& layout);
// For verbs that write to the directory. Its files are private, so what one user writes, root
// included, locks any other user out. Also refused when that has already happened.
Result<void> must_own(const machine::Layout& layout);
// Refused in a pod, where Kubernetes does this: `instead` names the command for it.
Result<void> must_not_be_in_a_pod(const machine::Layout& layout, const std::string& instead);
// Prints the failure of must_run and returns the exit code.
Exit not_running(const Failure& failure);

}  // namespace quorate::cli
