// What the server of a member does about kubeadm, once a unit has replaced the member's static pod.
// kubeadm asks no program before it acts, so its files are the only evidence.
#pragma once

#include <cstdint>

#include "core/model/record.hpp"

namespace quorate {

// A file that cannot be looked up is unknown, and is not gone.
enum class Presence : std::uint8_t { unknown, there, gone };

struct KubeadmNode {
    Presence etcd_manifest = Presence::unknown;
    Presence any_manifest = Presence::unknown;  // gone: their directory was read, and is empty
    Presence cluster_ca = Presence::unknown;
    Presence etcd_ca = Presence::unknown;
    Presence kubelet_credentials = Presence::unknown;
    Presence kubelet_config = Presence::unknown;
    bool was_reset = false;  // an earlier look has found that, and noted it on the disk
};

enum class NodeStep : std::uint8_t {
    run_agent,
    // No agent runs, so none stops etcd or moves its data: the pod would take the ports, and found
    // a second cluster on an empty directory.
    hold_agent,
    // `kubeadm reset` has run. No agent runs, and the server leaves as `server leave` does.
    leave,
};
NodeStep next_node_step(const KubeadmNode& node);

// After a restore or a rebuild, the control plane has cached objects that no longer exist. It is
// restarted once, when its member serves the new data. `known`: the epoch of its last such restart.
// `serving`: the voter that serves on this node; 0: none.
bool control_plane_is_stale(const ClusterRecord& record, Ordinal self, MemberId serving,
                            Epoch known);

}  // namespace quorate
