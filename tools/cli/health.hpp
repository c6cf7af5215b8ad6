// What `status --check` reports by its exit code (docs/reference/commands.md#exit-codes).
#pragma once

namespace quorate::cli {

enum class ClusterHealth { healthy, degraded, down };

// It is defined in failure.cpp, with all other exit codes.
int exit_code_of(ClusterHealth health);

}  // namespace quorate::cli
