// One simulated life of a kubeadm cluster that is adopted, and then given back or reset. It runs
// the tables of core/rules/server_adoption.hpp and kubeadm_node.hpp. A kubelet notices a manifest
// late or not at all, and its pod founds a cluster on an empty directory. Commands are killed,
// power is cut, data is damaged, the ConfigMap cannot be written, and a manifest comes back. It
// checks that
//   - no pod starts on a directory that an agent has emptied;
//   - a command never lets the pod and the unit run together;
//   - kubeadm knows that etcd is external while a member is adopted, and local once all are back;
//   - a node that was reset runs no agent and leaves, and no other node leaves;
//   - when the faults have ended, repeated commands reach their goal.
//
// Members, agents and the record are only flags here; sim/world has the real ones. No manifest
// comes back while an agent is replacing its member, and no data is damaged during an undo: no rule
// can keep the pod from founding a cluster then (docs/servers/kubeadm.md).
#pragma once

#include <cstdint>
#include <string>

namespace quorate::sim {

struct KubeadmLife {
    std::string broken;  // the first promise that broke; empty: none
    std::string story;   // a line for each step and fault
};

KubeadmLife live_kubeadm(std::uint64_t seed);

}  // namespace quorate::sim
