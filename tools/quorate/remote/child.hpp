// Runs a program until it ends and keeps its output: the kubectl that kubectl quorate uses.
#pragma once

#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::cli::kubectl {

struct Ran {
    int status = 0;  // 128 + signal when one ended it
    std::string out;
    std::string err;
};

struct Child {
    std::vector<std::string> command;  // the program, looked for in PATH, and its arguments
    std::string input = {};
    // Descriptor that gets its stdout instead of Ran::out; it stays open in the caller.
    int out = -1;
    int in = -1;  // descriptor that it reads instead of `input`; it stays open in the caller
};

// This program's environment at the first call. A key for a store that is set later must not reach
// kubectl, whose credential plugins would log in with it.
const std::vector<std::string>& environment_of_kubectl();

// Runs it with that environment. Refused: it cannot be started. Unavailable: it had not
// ended at the deadline, and was killed. A download gets that time again for as long as the file
// `out` grows. May be called from several threads at once.
Result<Ran> run(const Child& child, Span deadline);

}  // namespace quorate::cli::kubectl
