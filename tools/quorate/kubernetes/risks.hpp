// What only Kubernetes knows of the next failure of a cluster that serves: a node that would take
// the quorum with it, and a volume that will go with its pod. Pure.
#pragma once

#include <vector>

#include "tools/quorate/kubernetes/picture.hpp"

namespace quorate::cli::kubectl {

// The pods whose PersistentVolumeClaim is being deleted. Kubernetes keeps such a claim only while
// its pod exists. `claims`: the list that `kubectl get persistentvolumeclaims` prints.
std::vector<Pod> pods_whose_volume_goes(const std::vector<Pod>& pods, const Json& claims);

// Adds them to `status.problems`. Claims that could not be read are a problem too.
void add_risks(Picture& picture, const Result<Json>& claims);

}  // namespace quorate::cli::kubectl
