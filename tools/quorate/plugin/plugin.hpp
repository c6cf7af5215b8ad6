// kubectl quorate: this program under the name that kubectl looks for, kubectl-quorate.
#pragma once

#include "tools/cli/command_line.hpp"

namespace quorate::cli::kubectl {

// Whether the program was started under that name.
bool is_plugin(const char* program);
// kubectl calls the program under a third name to complete a command line of the plugin.
bool is_plugins_completion(const char* program);

void add_verbs(const Verb& program);

}  // namespace quorate::cli::kubectl
