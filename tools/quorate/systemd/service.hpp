// What the commands share that put a server under systemd. Each function takes the rights of root
// for itself, so none may get a program or a path from a directory of the service.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/server/directory.hpp"
#include "tools/quorate/user/acting_user.hpp"

namespace quorate::cli {

using servers::service_config_dir;
inline constexpr const char* service_unit_file = "/etc/systemd/system/quorate.service";

// The program prints its own errors.
Result<void> run_tool(std::vector<std::string> command);

// Refused: a unit cannot name this path, or its sandbox may hide it.
Result<void> check_service_can_use(const std::filesystem::path& path);

// Refused: another user than root could put something else in the place of this directory.
Result<void> check_place_is_roots(const machine::Layout& layout);

// From here on the command acts as that user. Refused: it has found files of another user, and acts
// as that one.
Result<void> act_as_service(const machine::Layout& layout, SystemUser user);

// Each creates the directory if it is missing, and gives it to the user if it is root's.
Result<void> give_data_directory(const machine::Layout& layout, SystemUser user);
Result<void> give_config_directory(SystemUser user);
// Both of those and act_as_service(). Also makes the directory the default of all commands on this
// machine.
Result<void> give_to_service(const machine::Layout& layout, SystemUser user);
// Does nothing unless it is empty.
void remove_data_directory(const machine::Layout& layout);
// Removes what that and the server have put into /etc/quorate.
Result<void> forget_service();

// Writes a file of a unit, and has systemd read it.
Result<void> write_unit_file(const std::filesystem::path& file, const std::string& text);

}  // namespace quorate::cli
