#include "tools/quorate/up/checks.hpp"

#include <unistd.h>

#include <algorithm>
#include <string>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/server/peers/network.hpp"
#include "core/base/limits.hpp"
#include "tools/cli/failure.hpp"
#include "tools/cli/ports.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

// etcd preallocates two WAL segments of 64 MB; the journal and the db come on top.
constexpr std::uint64_t space_of_new_replica = std::uint64_t{144} << 20;

// The path itself, or the nearest folder above it that exists.
fs::path existing(fs::path path) {
    std::error_code error;
    while (!fs::exists(path, error) && path.has_relative_path())
        path = path.parent_path();
    return path;
}

// Settings, logs with our output, and what a command has left that was killed.
bool may_be_there(const machine::Layout& layout, const fs::path& path) {
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (path == layout.of_replica(replica).root()) return true;
    return path == layout.config() || path.extension() == ".log" ||
           path.filename().string().find(".scratch.") != std::string::npos;
}

}  // namespace

Result<void> check_replicas(std::int64_t replicas) {
    if (replicas < 0 || replicas > limits::replicas_max)
        return bad_input("a cluster can have 0 to " + std::to_string(limits::replicas_max) +
                             " replicas, not " + std::to_string(replicas),
                         "replicas");
    return {};
}

Result<void> check_port_base(std::int64_t base) {
    const std::int64_t span = servers::Ports(0).reports;
    if (base < 1 || base + span > 65535)
        return refused("ports " + std::to_string(base) + " to " + std::to_string(base + span) +
                           " are needed; choose a base from 1 to " + std::to_string(65535 - span),
                       "--port-base");
    return {};
}

Result<void> check_directory(const machine::Layout& layout) {
    const fs::path& dir = layout.home();
    std::error_code error;
    const fs::path there = existing(dir);
    if (!fs::is_directory(there, error))
        return refused("is not a directory; choose another with --dir", there);
    if (::access(there.c_str(), W_OK | X_OK) != 0)
        return refused("is not writable by this user; choose another with --dir", there);
    if (there != dir || machine::layout_at(dir).is_of_up() || !servers_beside(layout).empty())
        return {};
    if (fs::exists(dir / "member", error))
        return refused("is an etcd data directory; choose another with --dir", dir);
    const auto names = names_in(dir);
    if (!names) return refused(names.error().what + "; choose another with --dir", dir);
    for (const std::string& name : *names)
        if (!may_be_there(layout, dir / name))
            return refused("holds " + name +
                               ", which does not belong to Quorate; choose an empty or new "
                               "directory with --dir",
                           dir);
    return {};
}

Result<void> check_ports_of(const machine::Setup& setup, Ordinal ordinal, PortClaims* claims) {
    const servers::Ports ports(setup.port_base);
    const std::string address = servers::loopback_address(ordinal);
    for (const std::uint16_t port :
         {ports.client, ports.peer, ports.pages, ports.door, ports.reports}) {
        const auto holder =
            claims != nullptr ? claims->claim(address, port) : holder_of_port(port, address);
        if (!holder) continue;
        const char* step =
            holder->is_connection
                ? "; try again a minute after that connection closes. To prevent this, add the "
                  "cluster's ports to the sysctl net.ipv4.ip_local_reserved_ports"
                : "; stop it, or choose other ports with --port-base";
        return refused("port " + std::to_string(port) + " of " + address + " is in use by " +
                           holder->name + step,
                       "--port-base " + std::to_string(setup.port_base));
    }
    return {};
}

Result<void> check_space(const machine::Layout& layout, std::uint32_t replicas) {
    std::error_code error;
    std::uint64_t needed = 0;
    for (std::uint32_t i = 0; i < replicas; ++i)
        if (!fs::exists(layout.of_replica({i}).replica({i}) / "etcd", error))
            needed += space_of_new_replica;
    auto room = check_room(layout.home(), needed);
    if (!room) room.error().what += ", or choose another directory with --dir";
    return room;
}

void warn_of_even_count(std::uint32_t replicas) {
    if (replicas > 0 && replicas % 2 == 0)
        warn(std::to_string(replicas) + " replicas tolerate no more failures than a cluster of " +
             std::to_string(replicas - 1) + "; an odd number is better");
}

}  // namespace quorate::cli
