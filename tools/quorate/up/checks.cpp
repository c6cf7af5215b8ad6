#include "tools/quorate/up/checks.hpp"

#include <unistd.h>

#include <algorithm>
#include <string>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "adapters/places/machine/client_env.hpp"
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

// Whether the folder has no files. It may have been created, or a disk mounted there, in advance.
bool holds_nothing(const fs::path& folder, int depth = 2) {
    std::error_code error;
    if (!fs::is_directory(folder, error)) return false;
    const auto names = names_in(folder);
    return names && std::all_of(names->begin(), names->end(), [&](const std::string& name) {
               return depth > 0 && holds_nothing(folder / name, depth - 1);
           });
}

bool is_made_for_a_replica(const machine::Layout& layout, const fs::path& path) {
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (path == layout.replica(Ordinal{i})) return holds_nothing(path);
    return false;
}

bool holds_volumes(const machine::Layout& layout) {
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (present(layout.replica(Ordinal{i}) / "identity")) return true;
    return false;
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
    const std::int64_t span = 10 * (limits::replicas_max - 1) + machine::ports_each - 1;
    if (base < 1 || base + span > 65535)
        return refused("ports " + std::to_string(base) + " to " + std::to_string(base + span) +
                           " are needed; choose a base from 1 to " + std::to_string(65535 - span),
                       "--port-base");
    return {};
}

Result<void> check_directory(const machine::Layout& layout, bool ports_are_named) {
    const fs::path& dir = layout.root();
    std::error_code error;
    const fs::path there = existing(dir);
    if (!fs::is_directory(there, error))
        return refused("is not a directory; choose another with --dir", there);
    if (::access(there.c_str(), W_OK | X_OK) != 0)
        return refused("is not writable by this user; choose another with --dir", there);
    if (there != dir || fs::exists(layout.setup(), error) || former_addresses(layout)) return {};
    if (fs::exists(dir / "member", error))
        return refused("is an etcd data directory; choose another with --dir", dir);
    if (holds_volumes(layout)) {
        if (ports_are_named) return {};
        return refused(
            "holds the volumes of a cluster, but the cluster's ports were not found in the "
            "volumes, "
            "cluster/setup.json or client.env; specify the original values: quorate up --dir " +
                dir.string() + " --port-base N --replicas N",
            dir);
    }
    const auto names = names_in(dir);
    if (!names) return refused(names.error().what + "; choose another with --dir", dir);
    for (const std::string& name : *names) {
        const fs::path path = dir / name;
        // These may be there: settings, logs with our output, and what is left of an `up` that
        // failed before it started its first agent.
        if (path == layout.config() || path == layout.cluster() || path == layout.pki() ||
            name.starts_with(".pki.") || name.find(".scratch.") != std::string::npos ||
            path == backup_settings_file(layout).parent_path() || path.extension() == ".log" ||
            is_made_for_a_replica(layout, path))
            continue;
        // An agent begins a new journal when its files are deleted.
        const bool is_rest =
            name.starts_with("replica-") && names_in(path) == std::vector<std::string>{"journal"};
        return refused(
            "holds " + name +
                (is_rest ? ", which has only a journal of a deleted cluster; delete it, or"
                         : ", which does not belong to Quorate;") +
                " choose an empty or new directory with --dir",
            dir);
    }
    return {};
}

bool is_nothing_left(const machine::Layout& layout, const machine::Setup& setup) {
    if (present(layout.cluster()) || holds_volumes(layout)) return false;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (const auto holder = holder_of_port(machine::ports_of(setup.port_base, replica).client);
            holder && !holder->is_connection)
            return false;
    return true;
}

Result<void> check_ports_of(const machine::Setup& setup, Ordinal ordinal, PortClaims* claims) {
    const machine::Ports ports = machine::ports_of(setup.port_base, ordinal);
    std::vector<std::uint16_t> needed{ports.client, ports.peer, ports.metrics};
    if (setup.choices.peers_over == agent::PeersOver::tcp) needed.push_back(ports.agent);
    for (const std::uint16_t port : needed) {
        const auto holder = claims != nullptr ? claims->claim(port) : holder_of_port(port);
        if (!holder) continue;
        const char* step =
            holder->is_connection
                ? "; try again a minute after that connection closes. To prevent this, add the "
                  "cluster's ports to the sysctl net.ipv4.ip_local_reserved_ports"
                : "; stop it, or choose other ports with --port-base";
        return refused("port " + std::to_string(port) + " of replica " +
                           std::to_string(ordinal.value) + " is in use by " + holder->name + step,
                       "--port-base " + std::to_string(setup.port_base));
    }
    return {};
}

Result<void> check_space(const machine::Layout& layout, std::uint32_t replicas) {
    std::error_code error;
    std::uint64_t needed = 0;
    for (std::uint32_t i = 0; i < replicas; ++i)
        if (!fs::exists(layout.replica(Ordinal{i}) / "etcd", error)) needed += space_of_new_replica;
    auto room = check_room(layout.root(), needed);
    if (!room) room.error().what += ", or choose another directory with --dir";
    return room;
}

void warn_of_even_count(std::uint32_t replicas) {
    if (replicas > 0 && replicas % 2 == 0)
        warn(std::to_string(replicas) + " replicas tolerate no more failures than a cluster of " +
             std::to_string(replicas - 1) + "; an odd number is better");
}

}  // namespace quorate::cli
