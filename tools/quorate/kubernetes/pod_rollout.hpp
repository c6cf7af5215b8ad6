// What `status` says about changes that Kubernetes or a person carries out, and of which the agents
// know nothing: a rollout of the pods, and an unfinished `resize` or `policy`.
#pragma once

#include "tools/quorate/kubernetes/picture.hpp"

namespace quorate::cli::kubectl {

// By the controller's report in the StatefulSet; also true while it has not seen the newest spec.
bool has_pods_of_former_template(const Json& statefulset, std::uint32_t replicas);

// Adds problems to `picture` (picture.hpp), each with its way out. While pods remain to be
// replaced, the phase is "rolling-out" instead of "steady", so `wait` waits for them.
void add_pod_rollout(const Cluster& cluster, Picture& picture);

// Of a StatefulSet with Quorate's label. Helm replaces lists, so a values file after quorate.yaml
// can take the agent out of vCluster's pods.
bool has_lost_its_agent(const Json& statefulset);
inline constexpr const char* lost_agent_cause =
    "the StatefulSet has no container quorate: other values have replaced "
    "controlPlane.statefulSet.initContainers of quorate.yaml";

}  // namespace quorate::cli::kubectl
