// quorate migrate plan, and what `abort` shares with it.
#pragma once

#include "tools/cli/command_line.hpp"
#include "tools/quorate/migration/state.hpp"

namespace quorate::cli {

void add_migrate_plan(const Verb& migrate);

// The argument that names a source, and its options.
Option add_source(const Verb& verb, MigrationSource& source);

}  // namespace quorate::cli
