// quorate migrate plan, and what `apply` and `abort` share with it.
#pragma once

#include "tools/cli/command_line.hpp"
#include "tools/quorate/migration_state.hpp"

namespace quorate::cli {

void add_migrate_plan(const Verb& migrate);

// The argument that names a source, and its options.
Option add_source(const Verb& verb, MigrationSource& source);

// Prints a refusal for a closed source: another cluster has taken it over.
Exit must_take_writes(migration::Source& source, const MigrationSource& place);

}  // namespace quorate::cli
