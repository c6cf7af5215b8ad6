// What `status` says about changes that Kubernetes or a person carries out, and of which the agents
// know nothing: a rollout of the pods, and an unfinished `resize` or `policy`.
#pragma once

#include "tools/quorate/kubernetes/picture.hpp"

namespace quorate::cli::kubectl {

// Adds problems to `picture` (picture.hpp), each with its way out. While pods remain to be
// replaced, the phase is "rolling-out" instead of "steady", so `wait` waits for them.
void add_pod_rollout(const Cluster& cluster, Picture& picture);

}  // namespace quorate::cli::kubectl
