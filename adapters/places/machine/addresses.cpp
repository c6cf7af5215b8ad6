#include "adapters/places/machine/addresses.hpp"
#include "core/base/limits.hpp"

namespace quorate::machine {

agent::Paths paths_of(const Layout& layout, Ordinal self) {
    agent::Paths paths;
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

std::vector<ReplicaAddress> members_of(std::uint16_t port_base, bool tls) {
    const std::string host = tls ? "https://127.0.0.1:" : "http://127.0.0.1:";
    std::vector<ReplicaAddress> members;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const Ports ports = ports_of(port_base, Ordinal{i});
        members.push_back({"quorate-" + std::to_string(i), host + std::to_string(ports.peer),
                           host + std::to_string(ports.client)});
    }
    return members;
}

agent::Network network_of(const Layout& layout, Ordinal self, const Setup& setup) {
    agent::Network network;
    network.members = members_of(setup.port_base, setup.tls);
    const ReplicaAddress& own = network.members.at(self.value);
    network.own_client_url = network.listen_client_url = own.client_url;
    network.own_peer_url = network.listen_peer_url = own.peer_url;
    network.pages = "127.0.0.1:" + std::to_string(ports_of(setup.port_base, self).metrics);
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const Ordinal ordinal{i};
        if (setup.choices.peers_over == agent::PeersOver::tcp)
            network.agents.push_back(
                peer::TcpPort{"127.0.0.1", ports_of(setup.port_base, ordinal).agent});
        else
            network.agents.push_back(peer::UnixSocket{layout.peer_socket(ordinal)});
    }
    network.agent = network.agents.at(self.value);
    return network;
}

}  // namespace quorate::machine
