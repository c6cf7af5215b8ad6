// When a life crashes the program (a failed assertion of the core, a bad access), the verdict with
// the seed is still the first line of stdout, and the exit code is 12
// (docs/reference/commands.md#exit-codes).
#pragma once

#include <cstdint>

namespace quorate::cli {

// From here on, a crash of this thread reports this seed.
void expect_crash_of(std::uint64_t seed);

}  // namespace quorate::cli
