// What `quorate set` does, for `quorate server install` on a machine that is a server already.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/outcome.hpp"

namespace quorate::cli {

// `settings`: KEY=VALUE; not empty. Returns when they are in force on all servers.
Result<Outcome> apply_settings(const std::string& dir, const std::vector<std::string>& settings,
                               const Duration& timeout);

}  // namespace quorate::cli
