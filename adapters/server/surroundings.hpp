// What a server shares with other programs on its machine. The command that starts the server
// passes these values, so the server need not know whether it is installed or runs under `up`.
#pragma once

#include <filesystem>

namespace quorate::servers {

struct Surroundings {
    // Empty: the members are known by their addresses, or by the names that their owner gave them.
    std::filesystem::path hosts_file = {};
    // While this file exists, the server runs no agent and no etcd. Empty: it is never paused.
    std::filesystem::path pause_file = {};
    // Other servers write client.env too, and the first of them that runs keeps it current.
    bool shares_client_env = false;
};

}  // namespace quorate::servers
