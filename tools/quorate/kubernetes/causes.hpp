// Causes that only Kubernetes knows: why a pod was not created, not scheduled, not started, was
// killed, or cannot be reached.
#pragma once

#include "tools/quorate/kubernetes/picture.hpp"

namespace quorate::cli::kubectl {

// Appends them to `status.problems` of a picture (picture.hpp). Events, claims and nodes are read
// only if an agent did not answer; those that the caller may not read are left out.
void add_causes(const Cluster& cluster, Picture& picture);

// The API server gives one code and one reason for most of these, so only its message differs.
enum class PodRefusal { quota, limit_range, webhook, service_account, security, other };
PodRefusal pod_refusal_in(const std::string& message);

// `message`: with which the API server refuses to create a pod of this cluster.
NextStep step_for_refused_pod(const Cluster& cluster, const std::string& message);

}  // namespace quorate::cli::kubectl
