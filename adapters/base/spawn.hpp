// Starts a helper program, such as age or kubectl, with its streams connected to the caller. A
// program that an agent supervises is started by adapters/process/child.hpp instead.
//
//     const auto pid = spawn({.command = {"age", "--decrypt"}, .input = from, .output = to});
#pragma once

#include <sys/types.h>

#include <expected>
#include <stop_token>
#include <string>
#include <system_error>
#include <vector>

#include "core/base/instant.hpp"

namespace quorate {

struct Spawning {
    std::vector<std::string> command;  // a program without a slash is looked for in PATH
    // File descriptors; -1 leaves the program the stream of this process.
    int input = -1;
    int output = -1;
    int errors = -1;
    int descriptor_9 = -1;  // one more, such as a lock; 9 is the highest that a shell can name
    std::vector<std::string> variables = {};  // NAME=VALUE; they replace those of this process
    bool inherits_variables = true;
};

// The caller must wait for the process. The error is the system's, since only the caller knows what
// a person can do about it.
[[nodiscard]] std::expected<pid_t, std::error_code> spawn(Spawning how);

// Runs the program without input, and returns what it printed on both streams. Empty: it printed
// more than 64 KiB, or was killed after `patience` or at `stop`.
[[nodiscard]] std::expected<std::string, std::error_code> output_of(Spawning how, Span patience,
                                                                    std::stop_token stop = {});

}  // namespace quorate
