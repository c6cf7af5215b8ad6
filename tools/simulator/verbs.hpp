// The verbs of `quorate sim`.
#pragma once

#include "tools/cli/command_line.hpp"

namespace quorate::cli {

void add_sim_verbs(const Verb& program);
void add_swarm_verbs(const Verb& program);
void add_migrations(const Verb& program);
void add_lock_outs(const Verb& program);
void add_kubeadm_lives(const Verb& program);
void add_backups(const Verb& program);
void add_xv(const Verb& program);

}  // namespace quorate::cli
