// How the help orders the verbs of each program, and the examples that it shows.
#pragma once

#include "tools/cli/syntax.hpp"

namespace quorate::cli {

Guide guide_to_quorate();
Guide guide_to_plugin();

}  // namespace quorate::cli
