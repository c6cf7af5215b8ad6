// /etc/quorate/quorate.yaml: the options of `quorate server install` and the settings of the
// cluster, in a file. Only that command reads it, so no start at boot can found a cluster.
//
//     cluster_init: true
//     server: [https://a:2382, https://b:2382, https://c:2382]
//     token_file: /etc/quorate/token
//     quota: 8GiB
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"

namespace quorate::cli {

inline constexpr const char* server_settings_file = "/etc/quorate/quorate.yaml";

// `words`: a command line without the program. If it is a `server install`, the result also has the
// options that stand for the keys of the file, except those that `words` has itself. So the file
// passes the same checks as a command line. A missing file adds nothing.
Result<std::vector<std::string>> with_settings_file(std::vector<std::string> words,
                                                    const std::filesystem::path& file);

}  // namespace quorate::cli
