#include "adapters/server/kubeadm_watch.hpp"

#include "adapters/clock/clock.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/kubeadm/static_pod.hpp"
#include "adapters/server/agent_keeper.hpp"

namespace quorate::servers {
namespace {

constexpr Span kubeadm_renewal_period = seconds(15);

std::string why_a_pod_may_start(const KubeadmNode& node) {
    if (const auto second = kubeadm::second_manifest(kubeadm::kept_manifest))
        return second->string() +
               " makes the kubelet start a second etcd; move it out of that directory";
    return kubeadm::etcd_manifest.string() +
           (node.etcd_manifest == Presence::there
                ? " is back, so the kubelet would start a second etcd; on that node, run sudo "
                  "quorate adopt apply"
                : " cannot be looked up, so the kubelet might start a second etcd");
}

}  // namespace

KubeadmWatch::KubeadmWatch(machine::Layout layout,
                           std::function<void(const std::string&)> print_line)
    : layout_(std::move(layout)), print_line_(std::move(print_line)) {}

KubeadmNode KubeadmWatch::look() {
    const KubeadmNode node = kubeadm::examine_node();
    const NodeStep step = next_node_step(node);
    if (step == NodeStep::leave)
        report_held_agent("kubeadm reset has run on its node, so its server leaves the cluster");
    else
        renew_certificates();
    if (step == NodeStep::hold_agent) report_held_agent(why_a_pod_may_start(node));
    return node;
}

void KubeadmWatch::restart_control_plane(Epoch epoch) const {
    print_line_(
        "etcd's data was restored or rebuilt; ends the control plane, which the kubelet starts "
        "again");
    const auto missed = kubeadm::restart_control_plane(epoch);
    if (!missed) return print_line_(text_of(missed.error()));
    for (const std::string& name : *missed)
        print_line_("found no process of " + name + "; if it runs on this node, restart it");
}

void KubeadmWatch::renew_certificates() {
    if (clock::since_boot() < renews_at_) return;
    renews_at_ = clock::since_boot() + kubeadm_renewal_period;
    const auto renewed = kubeadm::renew_certificates();
    if (!renewed) return print_line_(text_of(renewed.error()));
    for (const std::filesystem::path& file : *renewed)
        print_line_("renewed " + file.string());
}

void KubeadmWatch::report_held_agent(const std::string& why) const {
    print_line_("runs no agent: " + why);
    note_agent_failure(layout_, why);
}

}  // namespace quorate::servers
