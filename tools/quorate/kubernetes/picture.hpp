// The state of a StatefulSet: its pods, and what their agents report. Pure.
#pragma once

#include <string>
#include <vector>

#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// `replies`: for each replica, the output of `quorate status --own` in its pod.
// docs/reference/kubectl.md lists the fields.
Json picture_of(const Json& statefulset, const std::vector<PodReply>& replies,
                const Spoken& spoken);

enum class Width { normal, wide };
// One line for each replica, with ages as of `now` (seconds since 1970).
std::string render_replicas(const Json& picture, Width width, std::int64_t now);
// The state of the cluster, why it is parked and the next step, and the pods that did not answer.
std::string render_verdict(const Json& picture, const Spoken& spoken);

}  // namespace quorate::cli::kubectl
