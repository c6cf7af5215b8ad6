// Finds the processes that use a TCP port of this machine, in /proc.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace quorate::process {

// Sockets with this local port, as the links in /proc/PID/fd name them.
struct PortUsers {
    std::set<std::string> listeners;
    std::set<std::string> connections;
};
// `except`: a user whose sockets do not count.
PortUsers users_of_port(std::uint16_t port, std::optional<uid_t> except = {});

// Such as "etcd (pid 4711)". nullopt: none can be seen.
std::optional<std::string> process_with(const std::set<std::string>& sockets);

// nullopt: nothing listens there.
std::optional<std::string> listener_at(std::uint16_t port, std::optional<uid_t> except = {});

// Only root sees the sockets of other users' processes. Call this before root becomes `user`, while
// there is one thread, so that listener_at() can still name them.
void note_listeners(std::uint16_t port, uid_t user);

}  // namespace quorate::process
