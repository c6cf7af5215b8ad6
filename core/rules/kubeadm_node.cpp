#include "core/rules/kubeadm_node.hpp"

namespace quorate {
namespace {

// etcd's data is no evidence: `reset` deletes it first, and the agent may have healed that since.
// A node that has yet to run `kubeadm join` has etcd's CA. A person that replaces all certificates
// by hand leaves the kubelet's configuration.
bool looks_reset(const KubeadmNode& node) {
    const bool certificates_are_gone =
        node.cluster_ca == Presence::gone && node.etcd_ca == Presence::gone;
    const bool kubelet_is_reset =
        node.kubelet_credentials == Presence::gone && node.kubelet_config == Presence::gone;
    return node.any_manifest == Presence::gone && certificates_are_gone && kubelet_is_reset;
}

}  // namespace

NodeStep next_node_step(const KubeadmNode& node) {
    if (node.was_reset || looks_reset(node)) return NodeStep::leave;
    return node.etcd_manifest == Presence::gone ? NodeStep::run_agent : NodeStep::hold_agent;
}

bool control_plane_is_stale(const ClusterRecord& record, Ordinal self, MemberId serving,
                            Epoch known) {
    const ReplicaEntry* entry = record.replicas.find(self);
    return record.epoch != known && serving != MemberId{} && entry != nullptr &&
           entry->member_id == serving;
}

}  // namespace quorate
