// How many simulated lives a test takes.
#pragma once

#include <cstdint>

#include "tests/support/environment.hpp"

namespace quorate::test {

// tools/test sets this only for the build with sanitizers.
inline bool is_sanitized() { return !variable("QUORATE_LAW_CASES").empty(); }

// With sanitizers a life costs about as much as twenty, and the plain build runs all of them too.
inline std::uint64_t life_count(std::uint64_t in_short_run, std::uint64_t in_long_run) {
    if (variable("QUORATE_LONG").empty()) return in_short_run;
    return is_sanitized() ? in_long_run / 20 : in_long_run;
}

}  // namespace quorate::test
