// The rule for every command that root starts: before it reads anything in the directory of another
// user, it becomes that user.
//
// That user may be the service, whose etcd faces the network. It writes the files that name etcd's
// program, the paths of keys and the variables of a store, and it can put a link in the place of
// any file. None of that may give it more than it has.
#pragma once

#include "adapters/base/result.hpp"
#include "tools/cli/command_line.hpp"

namespace quorate::cli {

// main() has this called before any verb runs.
Result<void> become_directory_owner(const Invocation& command);

}  // namespace quorate::cli
