// What the commands do about the formats of the directories that they are given (adapters/formats).
#pragma once

#include "tools/cli/command_line.hpp"

namespace quorate::cli {

// main() has this called before any verb runs. It makes the command the owner of its directory
// (user/directory_owner.hpp), and refuses a newer format there. For a verb that changes the
// service, it first converts /etc/quorate.
Result<void> enter_directory(const Invocation& command);

// The two internal verbs with which the package's script prepares the reload of a server.
void add_verbs_of_package(const Verb& program);

}  // namespace quorate::cli
