// The paths of one agent, and the addresses of the agent and its etcd. Its Place chooses them.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "adapters/etcd/url.hpp"
#include "adapters/peer/address.hpp"
#include "adapters/peer/files.hpp"
#include "core/model/policy.hpp"

namespace quorate::agent {

// The hosts in the certificates of an etcd that only its own machine can reach.
inline const std::vector<std::string> loopback_names{"localhost", "127.0.0.1"};

struct Paths {
    std::filesystem::path volume;  // etcd's data, its identity, what was set aside
    std::filesystem::path journal;
    std::filesystem::path agent_log;  // empty: stderr, which the container runtime keeps
    std::filesystem::path etcd_log;
    std::filesystem::path rebuild_log;
    std::filesystem::path pki;
    std::filesystem::path etcd_config = {};  // the copy of an adopted etcd's configuration file
    // Of the running agent only. They do not outlive the machine or the pod.
    std::filesystem::path lock;
    std::filesystem::path etcd_pid;
    std::filesystem::path socket;
};

struct Network {
    std::vector<ReplicaAddress> members;  // by ordinal, as they are advertised
    // How an agent connects to its own etcd, whatever DNS says.
    std::string own_client_url;
    std::string own_peer_url;
    std::string own_certified_name;  // for those two; empty: the certificate names their host
    // Where the clients of this machine connect, if LoopbackProxy is to stand there while the
    // member is replaced. The agent then needs another way to its own etcd: own_client_url, or if
    // that is the same URL, the address own_client_address.
    std::optional<etcd::Url> loopback_proxy;
    std::string own_client_address;
    // The addresses that etcd listens on.
    std::string listen_client_url;
    std::string listen_peer_url;
    std::string pages;  // HOST:PORT of probes and metrics
    // Members are known by name, which may resolve late or to an old address. So a connection is
    // accepted by its certificate alone.
    bool by_name = false;
    bool names_are_in_dns = false;  // a failure of DNS then excuses a silent member
    // What clients are told of this member, if they cannot resolve its name; otherwise empty.
    std::string public_client_url;
    // For MemberStatus::machine_is_away; empty: never. It may block, and run on any thread.
    std::function<bool(Ordinal)> machine_is_away;
    peer::Address agent;                // where this agent takes reports of others
    std::vector<peer::Address> agents;  // by ordinal, of every replica there may be
    peer::ServerKeys server_keys;
};

}  // namespace quorate::agent
