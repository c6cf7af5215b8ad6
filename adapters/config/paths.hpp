// The paths of one agent, and the addresses of the agent and its etcd: under a directory of
// `quorate up`, or in a pod (paths_in_pod, network_in_pod).
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "adapters/peer/address.hpp"
#include "core/model/policy.hpp"

namespace quorate::agent {

// The hosts in the certificates of a cluster on one machine.
inline const std::vector<std::string> names_on_one_machine{"localhost", "127.0.0.1"};

struct Paths {
    std::filesystem::path volume;  // etcd's data, its identity, what was set aside
    std::filesystem::path journal;
    std::filesystem::path agent_log;  // empty: stderr, which the container runtime keeps
    std::filesystem::path etcd_log;
    std::filesystem::path rebuild_log;
    std::filesystem::path pki;
    // Of the running agent only. They do not outlive the machine or the pod.
    std::filesystem::path lock;
    std::filesystem::path etcd_pid;
    std::filesystem::path socket;
};
Paths paths_on_one_machine(const machine::Layout& layout, Ordinal self);
// As in vCluster: /data/etcd and /data/pki/etcd on the volume claim; `run` ends with the container.
Paths paths_in_pod(const std::filesystem::path& data, const machine::Layout& run, Ordinal self);

struct Network {
    std::vector<ReplicaAddress> members;  // by ordinal, as they are advertised
    // How an agent connects to its own etcd, whatever DNS says.
    std::string own_client_url;
    std::string own_peer_url;
    // The addresses that etcd listens on.
    std::string listen_client_url;
    std::string listen_peer_url;
    std::string pages;  // HOST:PORT of probes and metrics
    // Members are known by name, which may resolve late or to an old address. So a connection is
    // accepted by its certificate alone.
    bool by_name = false;
    peer::Address agent;                // where this agent takes reports of others
    std::vector<peer::Address> agents;  // by ordinal, of every replica there may be
};
// As they are advertised, by ordinal.
std::vector<ReplicaAddress> members_on_one_machine(std::uint16_t port_base, bool tls);
Network network_on_one_machine(std::uint16_t port_base, bool tls, Ordinal self,
                               std::vector<peer::Address> agents);

// Pods of a StatefulSet as its headless service names them.
struct PodNames {
    std::string statefulset;
    std::string service;  // headless
    std::string space;    // the namespace
};
// POD.SERVICE.NAMESPACE, which the resolver of a pod completes. Never an IP address: a pod may come
// back with another one.
std::string host_of(const PodNames& names, Ordinal ordinal);
Network network_in_pod(const PodNames& names);

}  // namespace quorate::agent
