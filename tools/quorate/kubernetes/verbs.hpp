// Verbs of kubectl quorate. Those that it shares with quorate are in ../verbs.hpp.
#pragma once

#include "tools/cli/command_line.hpp"

namespace quorate::cli::kubectl {

void add_members(const Verb& program);
void add_policy(const Verb& program);
void add_pause(const Verb& program);  // and resume
void add_snapshot(const Verb& program);
void add_restore(const Verb& program);
void add_resize(const Verb& program);

}  // namespace quorate::cli::kubectl
