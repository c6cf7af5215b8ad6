// Runs one simulated life and prints it: the verdict on the first line, then what led to it.
#pragma once

#include <string>

#include "sim/tape/tape.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {

// What follows the verdict: nothing; lanes, a line for each transition; or every decision in words.
enum class Detail { verdict, lanes, story };

enum class Lives { once, twice };  // sim/run/twice.hpp

// Returns the exit code of the life (docs/reference/commands.md#exit-codes).
// `report`: the file for its incident page; empty: none.
Result<int> live(const sim::Tape& tape, Detail detail, Lives lives, const std::string& report);

// The same for the text of a scenario file. When its claim holds but its golden block differs, the
// exit code is 15 (docs/reference/commands.md#exit-codes).
Result<int> live_scenario(const std::string& text, Detail detail, const std::string& report);

// Rewrites the golden block of this file. When the claim does not hold, the file stays as it is.
Result<int> rewrite_scenario(const std::string& file, const std::string& text);

}  // namespace quorate::cli
