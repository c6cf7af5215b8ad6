// Causes that only Kubernetes knows: why a pod was not created, not scheduled, not started, was
// killed, or cannot be reached.
#pragma once

#include "tools/quorate/kubernetes/picture.hpp"

namespace quorate::cli::kubectl {

// Appends them to `status.problems` of a picture (picture.hpp). Events, claims and nodes are read
// only if an agent did not answer; those that the caller may not read are left out.
void add_causes(const Cluster& cluster, Picture& picture);

}  // namespace quorate::cli::kubectl
