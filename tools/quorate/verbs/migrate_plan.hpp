// quorate migrate plan, and what `apply` and `abort` share with it.
#pragma once

#include "adapters/migration/state.hpp"
#include "adapters/status/merge.hpp"
#include "tools/cli/command_line.hpp"

namespace quorate::cli {

void add_migrate_plan(const Verb& migrate);

// Of all members, with commas, as an API server takes them.
std::string endpoints_of(const agent::ClusterStatus& status);

// The argument that names a source, and its options.
Option add_source(const Verb& verb, migration::MigrationSource& source);

}  // namespace quorate::cli
