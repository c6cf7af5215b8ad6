// The StatefulSet controller of Kubernetes as a function: from the pods that exist to those that it
// creates and deletes next (pkg/controller/statefulset/stateful_set_control.go, updateStatefulSet).
//
// It knows nothing of a quorum. With the policy Parallel, a rollout waits only for the pods that it
// has replaced already, whatever state the lower ones are in.
#pragma once

#include <array>
#include <cstdint>

#include "core/base/limits.hpp"
#include "core/model/policy.hpp"

namespace quorate::sim {

struct ObservedPod {
    bool exists = false;
    bool terminating = false;
    bool ready = false;
    bool outdated = false;  // it has another revision than the template
};
using ObservedPods = std::array<ObservedPod, limits::replicas_max>;  // by ordinal

enum class PodAction : std::uint8_t { none, create, remove };
using PodActions = std::array<PodAction, limits::replicas_max>;  // by ordinal

// One pass of the controller, with the update strategy RollingUpdate.
constexpr PodActions reconcile_statefulset(const Desired& desired, const ObservedPods& pods) {
    const bool ordered = desired.policy == PodManagement::ordered;
    const auto is_healthy = [](const ObservedPod& pod) {
        return pod.exists && pod.ready && !pod.terminating;
    };
    // Only servers leave gaps.
    const auto is_vacant = [&](std::size_t o) { return (desired.vacant >> o & 1) != 0; };
    PodActions actions{};
    for (std::size_t o = 0; o < desired.replicas; ++o) {
        if (is_vacant(o) && pods[o].exists && !pods[o].terminating) actions[o] = PodAction::remove;
        if (is_vacant(o)) continue;
        if (!pods[o].exists) actions[o] = PodAction::create;
        if (ordered && !is_healthy(pods[o])) return actions;
    }
    for (std::size_t o = pods.size(); o-- > desired.replicas;) {
        if (!pods[o].exists) continue;
        if (!pods[o].terminating) actions[o] = PodAction::remove;
        if (ordered) return actions;
    }
    for (std::size_t o = desired.replicas; o-- > 0;) {
        if (is_vacant(o)) continue;
        const bool replaces = pods[o].exists && pods[o].outdated && !pods[o].terminating;
        if (replaces) actions[o] = PodAction::remove;
        if (replaces || !is_healthy(pods[o])) break;
    }
    return actions;
}

}  // namespace quorate::sim
