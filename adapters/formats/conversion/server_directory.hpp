// Converts the directory of a server, or of an adopted member, from format 1 to format 2. In format
// 2 each server has a key of its own, and the agreed list of servers has all those keys.
//
// The volume is not touched, so etcd serves meanwhile. The former files are kept in
// cluster/format-1. Each step may be repeated after a crash, and the earlier program can use the
// directory until the acceptor is replaced, which is one rename.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/server/server.hpp"
#include "core/base/instant.hpp"

namespace quorate::formats {

struct Waiting {
    Span patience;  // with a server that does not answer; it has to join again afterwards
    std::function<void(const std::string&)> print_line;
};

// Why the server is to end, if that came up while it waited for the others; nullopt: it did not.
using Interruption = std::optional<servers::ServerEnd>;

// Whether convert_server() could begin. It changes nothing.
Result<void> check_server_conversion(const machine::Layout& layout);

// For a directory that server_needs_conversion() (survey.hpp). The caller holds its lock. To be
// called on the main thread.
Result<Interruption> convert_server(const machine::Layout& layout, const Waiting& waiting);

}  // namespace quorate::formats
