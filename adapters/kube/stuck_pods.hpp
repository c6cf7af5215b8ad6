// With OrderedReady, the StatefulSet controller replaces no pod while one is not ready, even when
// the new template would repair that pod (Kubernetes' StatefulSet documentation, "Forced
// rollback"). The chart runs this once for each template, in a Job, so that `helm rollback` undoes
// an image that never started an agent.
#pragma once

#include <string>
#include <vector>

#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"

namespace quorate::kube {

// The condition Ready of a pod. It can be true while the pod terminates.
bool is_ready(const Json& pod);

// Whether the pod is not ready, is not terminating, and was created from another template than the
// StatefulSet's.
bool holds_up_rollout(const Json& pod, const Json& statefulset);

// Deletes those pods and returns their names. The deletion is graceful, so a pod whose etcd the
// quorum needs serves on. Fails while the controller has not seen the newest template.
Result<std::vector<std::string>> delete_stuck_pods(const Client& client, const Names& names);

}  // namespace quorate::kube
