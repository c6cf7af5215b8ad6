// Runs a program in another container of the same pod, with another user and other volumes. The
// agent starts `request` as its child, as it would start the program. `serve` is the first process
// of the other container and starts the program there, once for each request. They connect through
// a unix socket in a directory that both containers mount. Only `request` writes to that directory.
//
// - The request lives as long as the program, and ends as the program ended.
// - Signals to the request reach the program. SIGTERM reaches it once, and only from the
//   request, also when the kubelet stops both containers at the same time.
// - When the request is killed, or its agent ends, the program gets SIGKILL.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/process/classify.hpp"
#include "core/base/instant.hpp"

namespace quorate::process {

struct RequestSpec {
    std::filesystem::path dir;
    // For the program: copied into `dir` under their own names, readable by its group, before the
    // program starts and whenever they have changed.
    std::vector<std::filesystem::path> files;
    Span patience = seconds(10);  // for the other container to answer
    Span period = minutes(1);     // between two looks at the files
};

// How the program ended. Refused when it was never started, or its container ended.
Result<Ending> request(const RequestSpec& spec);

struct ServeSpec {
    std::filesystem::path dir;
    std::filesystem::path program;
    std::vector<std::string> arguments;
    std::vector<std::string> environment;  // NAME=value
};

// Returns after SIGTERM or SIGINT, once the request has ended the program.
void serve(const ServeSpec& spec);

}  // namespace quorate::process
