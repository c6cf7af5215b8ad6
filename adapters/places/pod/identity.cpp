#include "adapters/places/pod/identity.hpp"
#include <cstdlib>
#include "adapters/base/address.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/kube/access.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/machine/layout.hpp"
#include "core/base/limits.hpp"

namespace quorate::pod {

namespace {

// The ports for clients, peers and metrics are those that users know from etcd.
constexpr struct {
    std::uint16_t client, peer, metrics, agent;
} ports{2379, 2380, kube::pod_pages_port, 2382};

std::string url_of(const std::string& host, std::uint16_t port) {
    return "https://" + host + ":" + std::to_string(port);
}

}  // namespace

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

Result<std::string> required_variable(const char* name, const char* how) {
    if (variable(name).empty()) return refused(std::string("is not set; ") + how, name);
    return variable(name);
}

Result<Pod> this_pod() {
    const std::string name =
        QUORATE_TRY(required_variable("POD_NAME", "set it from metadata.name, as the chart does"));
    const std::string space = QUORATE_TRY(
        required_variable("POD_NAMESPACE", "set it from metadata.namespace, as the chart does"));
    const std::string service = QUORATE_TRY(required_variable(
        "QUORATE_SERVICE", "set it to the StatefulSet's serviceName, as the chart does"));
    const auto replica = parse_replica_name(name);
    if (!replica)
        return refused(name + " is not a StatefulSet pod; run the agent in a StatefulSet",
                       "POD_NAME");
    if (replica->ordinal.value >= limits::replicas_max)
        return refused(name + ": replica " + std::to_string(replica->ordinal.value) +
                           " is out of range; the maximum replica count is " +
                           std::to_string(limits::replicas_max) + ": scale the StatefulSet down",
                       "POD_NAME");
    const kube::Names names{replica->set, space, variable(runs_while_paused_variable) == "true"};
    return Pod{names, service, replica->ordinal, variable("POD_UID")};
}

Result<std::shared_ptr<const kube::Client>> api_client() {
    kube::Access access = QUORATE_TRY(kube::in_cluster());
    return std::shared_ptr<const kube::Client>(
        QUORATE_TRY(kube::Client::create(std::move(access))));
}

agent::Paths paths_of(const Pod& pod) {
    const machine::Layout run(kube::pod_run_dir);
    agent::Paths paths;
    paths.volume = kube::pod_data_dir;
    paths.journal = kube::pod_journal_dir;
    paths.etcd_log = kube::pod_etcd_log;
    paths.rebuild_log = paths.etcd_log.parent_path() / "rebuild.log";
    paths.pki = kube::pod_pki_dir;
    // Only the agent runs here, so it holds the lock that a server holds in its directory.
    paths.lock = run.run_lock();
    paths.etcd_pid = run.etcd_pid(pod.self);
    paths.socket = run.socket(pod.self);
    return paths;
}

agent::Network network_of(const Pod& pod) {
    agent::Network network;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const std::string name = pod.names.statefulset + "-" + std::to_string(i);
        const std::string host = name + "." + pod.service + "." + pod.names.space;
        network.members.push_back({name, url_of(host, ports.peer), url_of(host, ports.client)});
        network.agents.push_back(peer::Address{host, ports.agent});
    }
    network.own_client_url = url_of("127.0.0.1", ports.client);
    network.own_peer_url = url_of("127.0.0.1", ports.peer);
    // For Go this address includes IPv6.
    network.listen_client_url = url_of("0.0.0.0", ports.client);
    network.listen_peer_url = url_of("0.0.0.0", ports.peer);
    network.pages = with_port(any_address(), ports.metrics);
    network.by_name = network.names_are_in_dns = true;
    network.agent = peer::Address{any_address(), ports.agent};
    return network;
}

}  // namespace quorate::pod
