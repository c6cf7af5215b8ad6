// The option --output json|text, the same for every verb that prints a result.
#pragma once

#include <string>

#include "tools/cli/command_line.hpp"

namespace quorate::cli {

inline void add_output(const Verb& verb, std::string& output) {
    verb.add_option("-o,--output", output, "text or json").one_of({"text", "json"}).show_default();
}

}  // namespace quorate::cli
