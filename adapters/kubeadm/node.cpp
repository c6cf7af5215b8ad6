#include "adapters/kubeadm/node.hpp"

#include <unistd.h>

#include <csignal>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/kubeadm/static_pod.hpp"
#include "adapters/pki/owners_ca.hpp"
#include "adapters/pki/pki.hpp"

namespace quorate::kubeadm {
namespace {

const std::filesystem::path reset_mark = kept_directory / "was-reset";
const std::filesystem::path epoch_file = kept_directory / "epoch";

struct NodeCertificate {
    std::filesystem::path file;
    std::string client;  // its common name; empty: it is the member's, and has the node's name
};
// `kubeadm certs renew` leaves these out once etcd is external.
const NodeCertificate node_certificates[] = {
    {etcd_pki / "server.crt", ""},
    {etcd_pki / "peer.crt", ""},
    {etcd_pki / "healthcheck-client.crt", "kube-etcd-healthcheck-client"},
    {api_server_certificate, "kube-apiserver-etcd-client"}};

Presence presence_of(const std::filesystem::path& file) {
    if (::access(file.c_str(), F_OK) == 0) return Presence::there;
    return errno == ENOENT ? Presence::gone : Presence::unknown;
}

// The kubelet ignores names that begin with a dot, and its packages ship such a file.
Presence presence_of_manifests() {
    const auto names = names_in(manifests);
    if (!names || presence_of(manifests) != Presence::there) return Presence::unknown;
    const auto is_ignored = [](const std::string& name) { return name.starts_with('.'); };
    return std::ranges::all_of(*names, is_ignored) ? Presence::gone : Presence::there;
}

}  // namespace

bool replaces_static_pod(const agent::OwnersStart& start) {
    return !start.command.empty() && start.command.front() == etcd_program;
}

KubeadmNode examine_node() {
    return {.etcd_manifest =
                second_manifest(kept_manifest) ? Presence::there : presence_of(etcd_manifest),
            .any_manifest = presence_of_manifests(),
            .cluster_ca = presence_of(pki_directory / "ca.crt"),
            .etcd_ca = presence_of(etcd_pki / "ca.crt"),
            .kubelet_credentials = presence_of(kubernetes_directory / "kubelet.conf"),
            .kubelet_config = presence_of("/var/lib/kubelet/config.yaml"),
            .was_reset = presence_of(reset_mark) == Presence::there};
}

Result<void> note_reset() {
    return replace_file(reset_mark, "kubeadm reset has run, so this member leaves its cluster.\n");
}

Result<std::vector<std::filesystem::path>> renew_certificates() {
    const auto ca = QUORATE_TRY(pki::read_ca(etcd_pki));
    std::vector<std::filesystem::path> renewed;
    for (const NodeCertificate& one : node_certificates)
        if (ca && QUORATE_TRY(pki::renew_if_due(one.file, *ca, clock::wall())))
            renewed.push_back(one.file);
    return renewed;
}

bool will_be_renewed(const std::filesystem::path& certificate) {
    const auto validity = pki::validity_of(certificate);
    const Instant now = clock::wall();
    return std::ranges::count(node_certificates, certificate, &NodeCertificate::file) > 0 &&
           presence_of(etcd_pki / "ca.key") == Presence::there && validity &&
           now >= validity->begin && now < std::min(validity->due + minutes(1), validity->end);
}

Result<void> issue_certificates(const MemberTemplate& from, const std::string& name,
                                const std::string& address) {
    if (QUORATE_TRY(read_file(etcd_pki / "ca.crt")).value_or(from.ca) != from.ca)
        return refused("is the CA of another cluster; run kubeadm reset", etcd_pki / "ca.crt");
    QUORATE_TRY(make_directory(etcd_pki));
    QUORATE_TRY(replace_file(etcd_pki / "ca.key", from.ca_key));
    QUORATE_TRY(replace_file(etcd_pki / "ca.crt", from.ca));
    const std::vector<std::string> hosts{name, "localhost", address, "127.0.0.1", "::1"};
    for (const auto& [file, client] : node_certificates)
        QUORATE_TRY(client.empty() ? pki::issue_pair(file, {from.ca, from.ca_key}, name, hosts)
                                   : pki::issue_pair(file, {from.ca, from.ca_key}, client, {}));
    return {};
}

Epoch epoch_of_control_plane() {
    const std::string text = read_file(epoch_file).value_or(std::nullopt).value_or("1");
    return Epoch{static_cast<decltype(Epoch::value)>(std::strtoull(text.c_str(), nullptr, 10))};
}

Result<void> note_epoch_of_control_plane(Epoch epoch) {
    return replace_file(epoch_file, std::to_string(epoch.value) + "\n");
}

// After SIGTERM an API server goes on feeding its watches from the old cache for up to a minute.
Result<std::vector<std::string>> restart_control_plane(Epoch epoch) {
    std::vector<std::string> missed;
    for (const std::string name : control_plane) {
        const auto pod = read_static_pod(manifests / (name + ".yaml"));
        const auto pid = pod ? process_of(*pod) : std::nullopt;
        if (!pid || ::kill(*pid, SIGKILL) != 0) missed.push_back(name);
    }
    QUORATE_TRY(note_epoch_of_control_plane(epoch));
    return missed;
}

}  // namespace quorate::kubeadm
