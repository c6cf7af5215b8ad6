// The lines of `status` about the local backup.
#pragma once

#include <string>

#include "adapters/status/merge.hpp"

namespace quorate::cli {

// Empty if no agent reports one.
std::string render_local_backup(const agent::ClusterStatus& status);

}  // namespace quorate::cli
