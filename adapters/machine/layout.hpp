// All paths in the directory of a server. The server, its agent and every command use this class.
// In a pod, the directory /run/quorate has the few of them that a running agent needs.
//
// `quorate up` runs servers too. Its directory D has theirs, D/server-K, and a few files beside.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::machine {

// The longest path of a unix socket: sun_path holds 108 bytes with its terminating zero (unix(7)).
inline constexpr std::size_t socket_path_max = 107;

class Layout {
  public:
    explicit Layout(std::filesystem::path root) : root_(root), home_(std::move(root)) {}
    // The server of this replica in a directory of `quorate up`.
    Layout(std::filesystem::path home, Ordinal replica)
        : root_(home / ("server-" + std::to_string(replica.value))), home_(std::move(home)) {}

    const std::filesystem::path& root() const { return root_; }
    // What a person names with --dir: the directory of `up`, or else root().
    const std::filesystem::path& home() const { return home_; }
    bool is_of_up() const { return home_ != root_; }
    // Where the files of this replica are, if they are on this machine.
    Layout of_replica(Ordinal replica) const { return is_of_up() ? Layout(home_, replica) : *this; }

    std::filesystem::path config() const { return home_ / "quorate.yaml"; }  // the user's
    std::filesystem::path client_env() const { return home_ / "client.env"; }
    // Only for `up`.
    std::filesystem::path up_lock() const { return home_ / "up.lock"; }  // held while it runs
    std::filesystem::path up_log() const { return home_ / "up.log"; }
    std::filesystem::path replica_count() const { return home_ / "replicas"; }  // the wanted one
    std::filesystem::path server_log() const { return root_.string() + ".log"; }
    std::filesystem::path server_pid() const { return cluster() / "server.pid"; }
    // While it exists, the server takes part in the agreement, but runs no agent and no etcd.
    std::filesystem::path paused() const { return root_ / "paused"; }

    std::filesystem::path cluster() const { return root_ / "cluster"; }
    // Held by the server, or by the agent of a pod.
    std::filesystem::path run_lock() const { return cluster() / "up.lock"; }
    std::filesystem::path pod() const { return cluster() / "pod"; }  // only in a pod: its name
    std::filesystem::path server() const { return cluster() / "server.json"; }
    std::filesystem::path acceptor() const { return cluster() / "acceptor"; }
    // pki::ServerIdentity, and the consensus::KeyList of the acceptor.
    std::filesystem::path server_key() const { return cluster() / "server.key"; }
    std::filesystem::path admissions() const { return cluster() / "server.crt"; }
    std::filesystem::path key_list() const { return cluster() / "server-keys.json"; }
    std::filesystem::path pki() const { return root_ / "pki"; }
    // Changes that wait for the store of the backup.
    std::filesystem::path spool() const { return root_ / "spool"; }

    // Copies of what the servers have agreed on (adapters/server/setup/shared_config.hpp).
    std::filesystem::path setup() const { return cluster() / "setup.json"; }
    std::filesystem::path generations() const { return cluster() / "generations"; }
    std::filesystem::path desired() const { return cluster() / "desired.json"; }
    std::filesystem::path record() const { return cluster() / "record.json"; }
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

    // The volume of the server's replica.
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
    std::filesystem::path socket(Ordinal ordinal) const;

    bool sockets_fit() const;                                                // into D
    std::filesystem::path sockets() const { return cluster() / "sockets"; }  // link to another dir

  private:
    std::filesystem::path running(Ordinal ordinal, const char* program, const char* kind) const {
        return cluster() / (program + ("-" + std::to_string(ordinal.value)) + kind);
    }

    std::filesystem::path root_;
    std::filesystem::path home_;
};

}  // namespace quorate::machine
