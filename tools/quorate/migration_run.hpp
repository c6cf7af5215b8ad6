// One run of `migrate apply` or `migrate abort`: carries out the tasks that the rules of
// core/lifecycles/migration.cpp give, on the real source and the cluster of a directory.
#pragma once

#include "adapters/migration/source.hpp"
#include "adapters/places/machine/layout.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/migration_state.hpp"
#include "tools/quorate/remote/member.hpp"

namespace quorate::cli {

// Prints its decisions and failures. SIGTERM and SIGINT end it after the current task, with the
// source open. `timeout`: of each wait for the cluster.
Exit run_migration_command(const machine::Layout& layout, MigrationState& state, bool aborts,
                           migration::Source& source, Span timeout, const std::string& then);

// Runs the shell command that starts the control plane with its new etcd; empty: none.
Exit run_then(const std::string& command);

// A member that serves. Refused: the cluster holds keys, which a migration would replace.
Result<ServingMember> empty_cluster(const machine::Layout& layout, const nlohmann::json& status);

// Refused: the new cluster of an interrupted migration is in use, for example by an API server that
// restarted with its new configuration.
Result<void> must_have_no_client_writes(const machine::Layout& layout, const MigrationState& state);

// For a migration that was killed right after it was done.
void erase_unused_revision_key(const machine::Layout& layout);

}  // namespace quorate::cli
