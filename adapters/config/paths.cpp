#include "adapters/config/paths.hpp"

#include "core/base/limits.hpp"

namespace quorate::agent {
namespace {

// The ports for clients, peers and metrics are those that users know from etcd.
constexpr machine::Ports in_pod{2379, 2380, 2381, 2382};

std::string url(const std::string& scheme, const std::string& host, std::uint16_t port) {
    return scheme + host + ":" + std::to_string(port);
}

}  // namespace

Paths paths_on_one_machine(const machine::Layout& layout, Ordinal self) {
    Paths paths;
    paths.volume = layout.replica(self);
    paths.journal = layout.journal(self);
    paths.agent_log = layout.agent_log(self);
    paths.etcd_log = layout.etcd_log(self);
    paths.rebuild_log = layout.log(self) / "rebuild.log";
    paths.pki = layout.pki();
    paths.lock = layout.agent_lock(self);
    paths.etcd_pid = layout.etcd_pid(self);
    paths.socket = layout.socket(self);
    return paths;
}

Paths paths_in_pod(const std::filesystem::path& data, const machine::Layout& run, Ordinal self) {
    Paths paths;
    paths.volume = data;
    paths.journal = data / "journal";
    paths.etcd_log = data / "log" / "etcd.log";
    paths.rebuild_log = data / "log" / "rebuild.log";
    paths.pki = data / "pki" / "etcd";
    // Only the agent runs here, so it holds the lock that `up` holds on one machine.
    paths.lock = run.up_lock();
    paths.etcd_pid = run.etcd_pid(self);
    paths.socket = run.socket(self);
    return paths;
}

std::vector<ReplicaAddress> members_on_one_machine(std::uint16_t port_base, bool tls) {
    const std::string scheme = tls ? "https://" : "http://";
    std::vector<ReplicaAddress> members;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const machine::Ports ports = machine::ports_of(port_base, Ordinal{i});
        members.push_back({"quorate-" + std::to_string(i), url(scheme, "127.0.0.1", ports.peer),
                           url(scheme, "127.0.0.1", ports.client)});
    }
    return members;
}

Network network_on_one_machine(std::uint16_t port_base, bool tls, Ordinal self,
                               std::vector<peer::Address> agents) {
    Network network;
    network.members = members_on_one_machine(port_base, tls);
    const ReplicaAddress& own = network.members.at(self.value);
    network.own_client_url = network.listen_client_url = own.client_url;
    network.own_peer_url = network.listen_peer_url = own.peer_url;
    network.pages = "127.0.0.1:" + std::to_string(machine::ports_of(port_base, self).metrics);
    network.agent = agents.at(self.value);
    network.agents = std::move(agents);
    return network;
}

std::string host_of(const PodNames& names, Ordinal ordinal) {
    return names.statefulset + "-" + std::to_string(ordinal.value) + "." + names.service + "." +
           names.space;
}

Network network_in_pod(const PodNames& names) {
    Network network;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const std::string host = host_of(names, Ordinal{i});
        network.members.push_back({names.statefulset + "-" + std::to_string(i),
                                   url("https://", host, in_pod.peer),
                                   url("https://", host, in_pod.client)});
        network.agents.push_back(peer::TcpPort{host, in_pod.agent});
    }
    network.own_client_url = url("https://", "127.0.0.1", in_pod.client);
    network.own_peer_url = url("https://", "127.0.0.1", in_pod.peer);
    network.listen_client_url = url("https://", "0.0.0.0", in_pod.client);
    network.listen_peer_url = url("https://", "0.0.0.0", in_pod.peer);
    network.pages = "0.0.0.0:" + std::to_string(in_pod.metrics);
    network.by_name = true;
    network.agent = peer::TcpPort{"0.0.0.0", in_pod.agent};
    return network;
}

}  // namespace quorate::agent
