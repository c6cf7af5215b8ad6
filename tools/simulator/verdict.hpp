// The first line of output, for one life and for many: PASS, GAP or FAIL, the class, and the
// promise that broke, then key=value pairs to copy into an issue. Pure, except that it reads the
// commit.
#pragma once

#include <string>

#include "sim/run/run.hpp"
#include "tools/simulator/swarm.hpp"

namespace quorate::cli {

// New cells are those that no earlier life of this invocation reached. For a single life, these are
// all that it reached.
std::string verdict_line(const sim::RunVerdict& verdict, double seconds, std::size_t new_cells);
std::string verdict_line(const SwarmReport& report, double seconds);

// The lines below the first: how the life went, why it ended, and every violation.
std::string details_of(const sim::RunVerdict& verdict);

// Printed while a swarm runs.
std::string progress_line(const SwarmReport& so_far, double seconds, std::size_t new_cells);

}  // namespace quorate::cli
