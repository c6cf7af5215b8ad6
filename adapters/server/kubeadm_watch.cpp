#include "adapters/server/kubeadm_watch.hpp"

#include "adapters/clock/clock.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/kubeadm/static_pod.hpp"
#include "adapters/server/agent_keeper.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/calls.hpp"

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

KubeadmWatch::KubeadmWatch(Loop& loop, machine::Layout layout, consensus::ServerName self,
                           std::function<void(const std::string&)> print_line)
    : layout_(std::move(layout)),
      self_(self),
      print_line_(std::move(print_line)),
      epoch_of_control_plane_(kubeadm::epoch_of_control_plane()),
      tasks_(loop, 1) {}

bool KubeadmWatch::look() {
    const KubeadmNode node = kubeadm::examine_node();
    const NodeStep step = next_node_step(node);
    if (step == NodeStep::leave) {
        report_held_agent("kubeadm reset has run on its node, so its server leaves the cluster");
        if (const auto noted = node.was_reset ? Result<void>() : kubeadm::note_reset(); !noted)
            print_line_(text_of(noted.error()));
        leave();
        return false;
    }
    renew_certificates();
    if (step == NodeStep::run_agent) return true;
    report_held_agent(why_a_pod_may_start(node));
    return false;
}

void KubeadmWatch::follow(const ClusterRecord& record, MemberId serving) {
    if (!control_plane_is_stale(record, self_.replica, serving, epoch_of_control_plane_)) return;
    epoch_of_control_plane_ = record.epoch;
    print_line_(
        "etcd's data was restored or rebuilt; ends the control plane, which the kubelet starts "
        "again");
    const auto missed = kubeadm::restart_control_plane(record.epoch);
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

// The other agents remove the member when the quorum allows that. The last server only stops.
void KubeadmWatch::leave() {
    if (std::exchange(is_asking_to_leave_, true)) return;
    tasks_.run([this] {
        const auto reply = ask_change(layout_, consensus::RemoveServer{self_.id});
        const auto* refusal = reply ? std::get_if<Refused>(&reply->outcome) : nullptr;
        const bool is_last = refusal != nullptr && refusal->refusal == Refusal::not_possible;
        const Result<void> marked = is_last ? mark_as_removed(layout_) : Result<void>();
        return std::function<void()>([this, marked] {
            is_asking_to_leave_ = false;
            if (!marked) print_line_(text_of(marked.error()));
        });
    });
}

void KubeadmWatch::report_held_agent(const std::string& why) const {
    print_line_("runs no agent: " + why);
    note_agent_failure(layout_, why);
}

}  // namespace quorate::servers
