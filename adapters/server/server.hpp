// The process of `quorate server` on a machine that belongs to a cluster. It takes part in the
// consensus, keeps the copies of the shared state and the hosts file current, and runs the agent.
// core/server decides all of that.
//
//     quorate server ┬─ quorate run (the agent) ── etcd
//                    └─ quorate migrate run, during a migration that was begun here
//
// etcd outlives all. The agent starts only once a majority of the servers has confirmed the state:
// the copy on a disk that was rolled back would confirm that disk.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/surroundings.hpp"

namespace quorate::servers {

enum class ServerEnd {
    stopped,  // by SIGTERM or SIGINT, with its etcd
    reload,   // by SIGHUP; etcd keeps running
    removed,  // the directory is marked (directory.hpp), and the agent has ended
};

// The caller holds the directory's lock, and has called use_as_hosts_file(), or for an adopted
// member prepare_adopted_volume(). `release`: of this program. To be called on the main thread.
Result<ServerEnd> run_server(const machine::Layout& layout, const Surroundings& surroundings,
                             const std::string& release,
                             const std::function<void(const std::string&)>& print_line);

// The address at which the other servers and clients are to reach this one.
std::string own_address(const LocalServer& server);

// The URLs given with --server, and the URLs of all other servers that this one has met.
std::vector<std::string> known_doors(const LocalServer& server);

// Writes what this server needs to join again, if it has a directory for that.
Result<void> remember_membership(const machine::Layout& layout, const LocalServer& server);

}  // namespace quorate::servers
