// quorate snapshot follow: a continuous backup. After a snapshot every change is written to the
// store within seconds, so that the cluster can go back to any moment.
#pragma once

#include "tools/cli/command_line.hpp"

namespace quorate::cli {

void add_follow(const Verb& snapshot);

}  // namespace quorate::cli
