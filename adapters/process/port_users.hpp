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
    std::set<std::string> connections;         // in any state
    std::set<std::string> loopback_listeners;  // those at 127.0.0.1 or ::1
    bool has_clients = false;                  // a connection is established
    bool has_loopback_clients = false;         // one to 127.0.0.1 or ::1 is
};
// `except`: a user whose sockets do not count.
PortUsers users_of_port(std::uint16_t port, std::optional<uid_t> except = {});

// False also if the process belongs to another user.
bool has_one_open(pid_t process, const std::set<std::string>& sockets);

// Such as "etcd (pid 4711)". nullopt: none can be seen.
std::optional<std::string> process_with(const std::set<std::string>& sockets);

// nullopt: nothing listens there.
std::optional<std::string> listener_at(std::uint16_t port, std::optional<uid_t> except = {});

// Only root sees the sockets of other users' processes. Call this before root becomes `user`, while
// there is one thread, so that listener_at() can still name them.
void note_listeners(std::uint16_t port, uid_t user);

}  // namespace quorate::process
