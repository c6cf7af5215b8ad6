// Converts /etc/quorate from format 1 to format 2.
//
//     format 1   the user of the service owns /etc/quorate, with server.json and the link `data`
//     format 2   root owns /etc/quorate and that link; server.json is in /etc/quorate/service
//
// The service can only move its file. Root does the rest, and the two may run in either order.
// Former files are kept in /etc/quorate, with the ending .format-1.
#pragma once

#include <filesystem>
#include <vector>

#include "adapters/base/result.hpp"

namespace quorate::formats {

// The part of the service. Returns the directory to use in place of `given`, which is its
// --config-dir: a server that was started in format 1 passes /etc/quorate on at each reload.
Result<std::filesystem::path> convert_config_of_service(const std::filesystem::path& given);

// The part of root, for a unit file or a drop-in that starts Quorate. True: that file was of
// format 1 and is replaced, so systemd must read it again.
Result<bool> convert_installation(const std::filesystem::path& unit_file);

// To be deleted with the service. One of them holds the cluster's token.
std::vector<std::filesystem::path> former_config_files();

}  // namespace quorate::formats
