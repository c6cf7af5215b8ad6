// The unit that takes the place of kubeadm's static pod for etcd. It does not start while the pod's
// manifest exists, so the rename of that file is the one switch between the two, also across a
// power cut. Each function may be repeated.
#pragma once

#include "adapters/kubeadm/static_pod.hpp"
#include "core/rules/server_adoption.hpp"

namespace quorate::cli {

inline constexpr const char* pod_unit_name = "etcd.service";

// The pod's etcd, which runs on for a while after its manifest has gone.
std::optional<pid_t> pod_etcd_pid();

// How the pod runs etcd now. Refused: it does not run, or a unit could not run it in the same way.
Result<agent::OwnersStart> start_of_pod();

// Copies that etcd and its tool for restores, and writes a unit with its arguments and variables.
Result<void> write_pod_unit(const agent::OwnersStart& start);
std::string pod_unit_text(const agent::OwnersStart& start);
// With its drop-in. It stops no process.
Result<void> remove_pod_unit();
// Removes all else, after which no command knows of the unit. A manifest that was not put back is
// kept as kubeadm::former_manifest.
Result<void> forget_pod_unit();

// Takes the manifest from the kubelet, or gives it back.
Result<void> move_manifest_for(Manager manager);

}  // namespace quorate::cli
