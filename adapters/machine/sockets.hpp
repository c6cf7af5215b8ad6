// The place for unix sockets when the path of a directory D is too long for them. A server
// creates a directory in $XDG_RUNTIME_DIR if only this user can change that, else in /tmp. The link
// D/cluster/sockets leads there, so that every process finds the same one, whatever its
// environment.
#pragma once

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"

namespace quorate::machine {

// Does nothing when sockets fit into D, and keeps an existing directory.
Result<void> ensure_socket_directory(const Layout& layout);

// Refused when another user could put a socket there: the directory belongs to another
// user, is a link, or has another mode than 0700.
Result<void> check_socket_directory(const Layout& layout);

}  // namespace quorate::machine
