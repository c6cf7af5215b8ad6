// The verbs that only Kubernetes has. All others are in tools/quorate/verbs/verbs.hpp.
#pragma once

#include "tools/cli/command_line.hpp"

namespace quorate::cli::kubectl {

void add_adopt(const Verb& program);
void add_members(const Verb& program);
void add_migrate(const Verb& program);
void add_policy(const Verb& program);
void add_pause(const Verb& program);  // and resume
void add_resize(const Verb& program);

}  // namespace quorate::cli::kubectl
