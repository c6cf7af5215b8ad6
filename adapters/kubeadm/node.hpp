// A control-plane node whose etcd runs in Quorate's unit: the facts for
// core/rules/kubeadm_node.hpp, and the work that kubeadm leaves to the manager of an external etcd.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/kubeadm/shared_settings.hpp"
#include "core/rules/kubeadm_node.hpp"

namespace quorate::kubeadm {

// This start is that of the unit which has replaced a static pod.
bool replaces_static_pod(const agent::OwnersStart& start);

KubeadmNode examine_node();
// Makes KubeadmNode::was_reset true, until the unit is removed.
Result<void> note_reset();

// Renews those of the four certificates that are due, and returns their files. Changes nothing
// without the key of etcd's CA, or if that CA has ended.
Result<std::vector<std::filesystem::path>> renew_certificates();
// It is one of those four, the CA's key is there, and its renewal is not late.
bool will_be_renewed(const std::filesystem::path& certificate);
// The CA and the four certificates of a new node. Refused: it has another CA.
Result<void> issue_certificates(const MemberTemplate& from, const std::string& name,
                                const std::string& address);

// `known` of control_plane_is_stale().
Epoch epoch_of_control_plane();
Result<void> note_epoch_of_control_plane(Epoch epoch);
// Kills the API server, the controller manager and the scheduler, which the kubelet starts again.
// Returns the names of those whose process was not found.
Result<std::vector<std::string>> restart_control_plane(Epoch epoch);

}  // namespace quorate::kubeadm
