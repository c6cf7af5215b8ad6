// The seed of a test that draws random numbers. Without --long it is always the same one, so that
// its verdict depends on the code alone. A long run (QUORATE_LONG) takes a fresh one and prints it;
// QUORATE_SEED repeats that.
#pragma once

#include <cstdint>
#include <iostream>
#include <random>
#include <string>

#include "tests/support/environment.hpp"

namespace quorate::test {

inline std::uint32_t seed() {
    if (const std::string given = variable("QUORATE_SEED"); !given.empty())
        return static_cast<std::uint32_t>(std::stoul(given));
    if (variable("QUORATE_LONG").empty()) return 1;
    const std::uint32_t fresh = std::random_device{}();
    std::cout << "QUORATE_SEED=" << fresh << std::endl;
    return fresh;
}

}  // namespace quorate::test
