// quorate migrate plan, and what `abort` shares with it.
#pragma once

#include "adapters/migration/state.hpp"
#include "tools/cli/command_line.hpp"

namespace quorate::cli {

void add_migrate_plan(const Verb& migrate);

// The argument that names a source, and its options.
Option add_source(const Verb& verb, migration::MigrationSource& source);

}  // namespace quorate::cli
