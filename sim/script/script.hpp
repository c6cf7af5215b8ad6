// Scenarios: text that says what happens in a world and what must follow. The first line is the
// claim. The invariants must hold after every line. The golden block has the milestones of the
// life. The grammar is in script.cpp, one line for each command.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/tape/golden.hpp"

namespace quorate::sim {

class Onlooker;

struct ScriptOutcome {
    std::string claim;
    bool good = false;
    std::string failure;  // "line 7: expect steady within 60s: replica 2 does not serve"
    std::string ending;   // "PASS", for a tape "PASS converged"; for a failure its signature
    std::uint64_t digest = 0;
    int exit_code = 11;  // of a failure: docs/reference/commands.md#exit-codes
};

ScriptOutcome run_script(const std::string& text, Onlooker* onlooker = nullptr);

struct LivedScript {
    ScriptOutcome outcome;
    Lines transcript;     // the right golden block: the milestones and the ending
    std::string differs;  // the difference from its golden block; empty: none, or there is no block
};
LivedScript live_script(const std::string& text, Onlooker* onlooker = nullptr);

}  // namespace quorate::sim
