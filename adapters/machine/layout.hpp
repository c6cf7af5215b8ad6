// All paths under a directory D of `quorate up` or of `quorate server`. The agent, its supervisor
// and every command use this class.
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <string>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::machine {

// The longest path of a unix socket: sun_path holds 108 bytes with its terminating zero (unix(7)).
inline constexpr std::size_t socket_path_max = 107;

class Layout {
  public:
    explicit Layout(std::filesystem::path root) : root_(std::move(root)) {}

    const std::filesystem::path& root() const { return root_; }

    // Files that all agents share.
    std::filesystem::path config() const { return root_ / "quorate.yaml"; }  // the user's
    std::filesystem::path cluster() const { return root_ / "cluster"; }
    std::filesystem::path setup() const { return cluster() / "setup.json"; }  // of this `up`
    std::filesystem::path pod() const { return cluster() / "pod"; }  // in a pod instead: its name
    std::filesystem::path desired() const { return cluster() / "desired.json"; }  // the StatefulSet
    std::filesystem::path record() const { return cluster() / "record.json"; }
    std::filesystem::path lease() const { return cluster() / "lease.json"; }
    std::filesystem::path pki() const { return root_ / "pki"; }
    std::filesystem::path client_env() const { return root_ / "client.env"; }
    std::filesystem::path up_lock() const { return cluster() / "up.lock"; }  // held by a running up
    std::filesystem::path up_log() const { return root_ / "up.log"; }
    // Changes that wait for the store of the backup. All agents share them, since the next leader's
    // goes on with them.
    std::filesystem::path spool() const { return root_ / "spool"; }

    // Only in the directory of a server, which has one replica. There the files above are copies of
    // what the servers have agreed on (adapters/places/server/shared_files.hpp).
    std::filesystem::path server() const { return cluster() / "server.json"; }
    std::filesystem::path acceptor() const { return cluster() / "acceptor"; }
    std::filesystem::path name() const { return cluster() / "name"; }    // of the cluster
    std::filesystem::path token() const { return cluster() / "token"; }  // the long-lived one
    std::filesystem::path tls_names() const { return cluster() / "tls-names"; }
    // These three only for an adopted cluster (adapters/config/owners_etcd.hpp).
    std::filesystem::path adopted_members() const { return cluster() / "members.json"; }
    std::filesystem::path owners_start() const { return cluster() / "owner.json"; }
    std::filesystem::path etcd_config() const { return cluster() / "etcd.yaml"; }
    std::filesystem::path server_socket() const {
        return socket(Ordinal{0}).parent_path() / "server.sock";
    }

    // The volume of one replica. It stays when the replica is removed, as volume claims do.
    std::filesystem::path replica(Ordinal ordinal) const {
        return root_ / ("replica-" + std::to_string(ordinal.value));
    }
    std::filesystem::path journal(Ordinal ordinal) const { return replica(ordinal) / "journal"; }
    std::filesystem::path log(Ordinal ordinal) const { return replica(ordinal) / "log"; }
    std::filesystem::path etcd_log(Ordinal ordinal) const { return log(ordinal) / "etcd.log"; }
    std::filesystem::path agent_log(Ordinal ordinal) const { return log(ordinal) / "agent.log"; }

    // Files of running processes. They are not on the volume: if it is deleted while an agent runs,
    // the agent and its etcd can still be found.
    std::filesystem::path agent_lock(Ordinal ordinal) const {
        return running(ordinal, "agent", ".lock");
    }
    std::filesystem::path agent_pid(Ordinal ordinal) const {
        return running(ordinal, "agent", ".pid");
    }
    std::filesystem::path etcd_pid(Ordinal ordinal) const {
        return running(ordinal, "etcd", ".pid");
    }
    // Unix socket of the agent's API. It lies outside of D when the path of D is too long for one
    // (sockets.hpp).
    std::filesystem::path socket(Ordinal ordinal) const { return socket(ordinal, "agent"); }
    // The same, for reports from the other agents.
    std::filesystem::path peer_socket(Ordinal ordinal) const { return socket(ordinal, "peer"); }

    bool sockets_fit() const;                                                // into D
    std::filesystem::path sockets() const { return cluster() / "sockets"; }  // link to another dir

  private:
    std::filesystem::path socket(Ordinal ordinal, const char* program) const;
    std::filesystem::path running(Ordinal ordinal, const char* program, const char* kind) const {
        return cluster() / (program + ("-" + std::to_string(ordinal.value)) + kind);
    }

    std::filesystem::path root_;
};

// Reads and writes shared files in the directory that it is given. It may be called more than once.
using FileChange = std::function<Result<void>(const Layout&)>;
// Makes such a change for all agents of a cluster.
using ChangeSharedFiles = std::function<Result<void>(const FileChange&)>;

// Ports of one replica: four in a row, and ten from one replica to the next, from the base.
inline constexpr int ports_each = 4;
struct Ports {
    std::uint16_t client;
    std::uint16_t peer;
    std::uint16_t metrics;  // of the agent
    std::uint16_t agent;    // for the other agents, when they do not use sockets
};
constexpr Ports ports_of(std::uint16_t base, Ordinal ordinal) {
    const auto first = static_cast<std::uint16_t>(base + 10 * ordinal.value);
    return {first, static_cast<std::uint16_t>(first + 1), static_cast<std::uint16_t>(first + 2),
            static_cast<std::uint16_t>(first + ports_each - 1)};
}

}  // namespace quorate::machine
