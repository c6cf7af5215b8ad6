// The exit codes of the program; docs/reference/commands.md has the same table. An error is one
// line on stderr that names the problem and the next step.
#pragma once

#include <string>

#include "adapters/base/result.hpp"

namespace quorate::cli {

enum class Exit {
    ok = 0,
    failed = 1,       // something was tried and did not work
    usage = 2,        // bad input; nothing was changed
    unreachable = 3,  // nothing runs there, or no agent answers
    timed_out = 4,    // the expected state was not reached in time
    refused = 5,      // parked, or the cluster refused
    journal = 6,      // a journal cannot be used, is damaged, or does not replay
    snapshot = 7,     // a snapshot is damaged, or etcd does not restore it
    cancelled = 8,    // a person has cancelled the operation that the command was watching
};

Exit fail(Exit exit, const std::string& line);
Exit fail(Exit exit, const Failure& failure);
void warn(const std::string& line);

std::string text_of(const Failure& failure);

}  // namespace quorate::cli
