#include "tools/quorate/adopt/pod_handover.hpp"

#include <csignal>

#include "adapters/clock/clock.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/kubeadm/shared_settings.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/peers/network.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/quorate/adopt/kubeadm_config.hpp"
#include "tools/quorate/systemd/pod_unit.hpp"

namespace quorate::cli {
namespace {

// As an agent gives them when it stops its own etcd.
constexpr Span requests_in_flight_take = seconds(1);
constexpr Span pod_ends_within = seconds(60);

bool client_port_is_closed() {
    return std::ranges::none_of(std::array{"127.0.0.1", "::1"}, [](const char* address) {
        return servers::try_port(address, servers::default_port_base) == servers::PortState::open;
    });
}

}  // namespace

Result<void> PodHandover::check_way_back(const agent::OwnersEtcd& etcd, Version written) const {
    if (!unit_.has_drop_in() || servers::is_marked_as_removed(layout_)) return {};
    const auto& file =
        present(kubeadm::etcd_manifest) ? kubeadm::etcd_manifest : kubeadm::kept_manifest;
    const kubeadm::StaticPod pod = QUORATE_TRY(kubeadm::read_static_pod(file));
    if (!pod.obstacle.empty()) return refused(pod.obstacle, file);
    std::vector<std::pair<std::string, std::string>> differing;
    const std::vector<std::string>& command = etcd.start().command;
    std::ranges::set_symmetric_difference(agent::options_in({command.begin() + 1, command.end()}),
                                          pod.options(), std::back_inserter(differing));
    for (const auto& [name, value] : differing)
        if (!name.starts_with("initial-cluster"))
            return refused("differs from " + unit_.name() + " in --" + name +
                               "; give it the flags of that unit, and a volume for each new path",
                           file);
    const Version named = pod.image_version();
    const Version image =
        named != Version{} ? named : QUORATE_TRY(process::find_etcd(kubeadm::etcd_program)).version;
    if (!binary_is_older(image, written)) return {};
    return refused(
        "has the image " + pod.image + ", and the cluster runs etcd " + minor_text(written) +
            " now; put a tag of that release there. If kubeadm's own etcd is older, also set that "
            "tag as etcd.local.imageTag in kubeadm-config afterwards",
        file);
}

StaticPodFacts PodHandover::observe(const UnitState& unit, bool is_last_agent) {
    const Instant now = clock::since_boot();
    if (unit.pod_pid == 0 || unit.configured == Manager::owner) {
        lingers_at_.reset();
        runs_without_manifest_since_.reset();
    } else {
        runs_without_manifest_since_ = runs_without_manifest_since_.value_or(now);
        const Instant at =
            now + (client_port_is_closed() ? requests_in_flight_take : Policy{}.stop_grace);
        lingers_at_ = std::min(lingers_at_.value_or(at), at);
    }
    // An etcd outlives a crash of its server, and systemd starts that server again.
    const auto server = servers::read_local_server(layout_);
    const bool etcd_runs =
        server && process::running_process(layout_.etcd_pid(server->self.replica));
    return {.has_unit = unit_.has_drop_in(),
            .unit_runs = unit.pid != 0 || unit.has_failed || etcd_runs,
            .pod_runs = unit.pod_pid != 0,
            .pod_lingers = lingers_at_ && now >= *lingers_at_,
            .is_last_agent = is_last_agent,
            .is_declared = is_declared_};
}

Result<void> PodHandover::check_pod_ends() const {
    if (!runs_without_manifest_since_ ||
        clock::since_boot() < *runs_without_manifest_since_ + pod_ends_within)
        return {};
    return refused(
        "still runs a minute after its manifest was moved, and SIGKILL does not end it; see "
        "journalctl --dmesg for a disk that hangs",
        "the pod's etcd");
}

Result<void> PodHandover::declare(Manager goal) {
    if (goal == Manager::quorate) {
        QUORATE_TRY(declare_etcd_external());
    } else if (const auto shared = QUORATE_TRY(kubeadm::read_settings(layout_));
               shared && shared->local_etcd) {
        QUORATE_TRY(declare_etcd_local(*shared->local_etcd));
        is_local_again_ = true;
    }
    is_declared_ = true;
    return {};
}

Result<void> PodHandover::stop_unit() const {
    QUORATE_TRY(unit_.stop());
    QUORATE_TRY(servers::end_leftovers(layout_));
    return unit_.forget_failures();
}

void PodHandover::kill_etcd() const {
    if (const auto pid = pod_etcd_pid()) ::kill(*pid, SIGKILL);
}

std::string PodHandover::outcome_of_undo(const std::string& member,
                                         const ServerAdoptionFacts& facts) const {
    const std::string here =
        present(kubeadm::etcd_manifest)
            ? "the kubelet starts " + member + " in its static pod again" +
                  (facts.own_serves ? "" : ", and it does not serve; see journalctl --unit kubelet")
            : "this node runs no etcd now: " + member +
                  " was removed or has lost its data, and its pod "
                  "could found a second cluster. Its manifest is " +
                  kubeadm::former_manifest.string();
    return here +
           (is_local_again_ ? "; kubeadm-config says that etcd is local"
            : facts.pod->is_last_agent || facts.is_forced
                ? "; kubeadm-config is unchanged. While it says that etcd is external, kubeadm "
                  "neither upgrades etcd nor renews its certificates"
                : "; no program renews its certificates until all members are back");
}

}  // namespace quorate::cli
