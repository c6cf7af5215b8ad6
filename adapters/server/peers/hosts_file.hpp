// etcd's member list cannot change without a quorum, so it holds names that never change. A server
// keeps their addresses in a hosts file, which it and its children see as /etc/hosts. Go reads that
// file again within five seconds, so a running etcd finds a peer that has moved.
#pragma once

#include <filesystem>
#include <optional>

#include "adapters/base/result.hpp"
#include "core/consensus/contacts.hpp"

namespace quorate::servers {

// Refused: use_as_hosts_file() would fail. Changes nothing.
Result<void> check_hosts_file_can_be_used(const std::filesystem::path& file);

// Unless `file` is /etc/hosts already, gives it the content of that, and mounts it there for this
// process and its later children alone. The same for a copy of nsswitch.conf that puts the hosts
// file first, since Go follows that order. The process must have only one thread.
Result<void> use_as_hosts_file(const std::filesystem::path& file);
std::filesystem::path nsswitch_beside(const std::filesystem::path& hosts_file);

// The file of /etc with which a child of this process would not find the servers; nullopt: none.
// The kernel ends a mount when a program outside replaces the file below it, as `sed -i` does.
std::optional<std::filesystem::path> file_that_hides_servers();

// From now on this process reads the hosts file itself, and asks no daemon: nscd and the like
// answer from the machine's file. To be called before the process has threads.
void read_hosts_file_directly();

// Replaces the lines of an earlier call, and keeps all others. It writes in place, because a mount
// stays with the former file when that is replaced.
Result<void> write_hosts(const std::filesystem::path& file, const consensus::Addresses& addresses);

}  // namespace quorate::servers
