// quorate restore prepare: the child process in which an agent prepares the data of a restore
// (adapters/seed/restorer.hpp).
#pragma once

#include "tools/cli/command_line.hpp"

namespace quorate::cli {

void add_restore_prepare(const Verb& restore);

}  // namespace quorate::cli
