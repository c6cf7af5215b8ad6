// What the commands share that put a server under systemd. They run as root.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/places/server/directory.hpp"

namespace quorate::cli {

using servers::service_config_dir;

struct ServiceUser {
    uid_t user = 0;
    gid_t group = 0;
};

// The program prints its own errors.
Result<void> run_tool(std::vector<std::string> command);

// Refused: a unit cannot name this path, or its sandbox may hide it.
Result<void> check_service_can_use(const std::filesystem::path& path);

// Gives the user the directory of the server and service_config_dir, and makes that directory the
// default of all commands on this machine.
Result<void> give_to_service(const machine::Layout& layout, ServiceUser user);
// Removes what that and the server have put into service_config_dir.
Result<void> forget_service();

// Writes a file of a unit, and has systemd read it.
Result<void> write_unit_file(const std::filesystem::path& file, const std::string& text);

}  // namespace quorate::cli
