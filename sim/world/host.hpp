// The host's objects for each replica: a pod, and the claim to its volume, which outlives pods.
// Also the faults of the host while they last.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/base/instant.hpp"
#include "core/base/limits.hpp"

namespace quorate::sim {

struct Pod {
    enum class Phase : std::uint8_t { absent, starting, running, terminating, waiting };
    Phase phase = Phase::absent;
    std::uint64_t incarnation = 0;
    std::uint32_t restarts = 0;
    Instant started_at;
    Instant killed_at;      // terminating: the end of its grace
    bool held = false;      // its node is away, so the pod is not started
    bool ran = false;       // its container is restarted: this is not a new pod
    bool outdated = false;  // a rollout has yet to replace it
    // The pod was deleted by force and its process still lives. The lock beside the volume
    // (adapters/machine, FileLock) keeps the next pod of that name from doing anything.
    bool shadowed = false;
};

// A deleted claim stays `terminating` as long as a pod uses it (pvc-protection).
struct Claim {
    enum class Phase : std::uint8_t { absent, pending, bound };
    Phase phase = Phase::absent;
    bool terminating = false;
    bool usable() const { return phase == Phase::bound && !terminating; }
};

// Faults of the host. By default there are none.
struct HostTrouble {
    using Each = std::array<bool, limits::replicas_max>;
    Each unbound{};   // no volume is found for a new claim
    Each stuck{};     // a foreign finalizer keeps a claim that is to be deleted
    Each attached{};  // the volume is still attached to a node that is away
    Each no_image{};  // a new pod's image cannot be pulled
    Each drained{};   // its node takes no new pod, and its pod is to be evicted
    Each shadowed{};  // the process of a pod that was deleted by force still lives
    std::array<std::optional<bool>, limits::replicas_max> readiness{};  // forced results of probes
    bool no_set = false;   // the StatefulSet is deleted, and its pods are orphans
    bool rolling = false;  // all pods are replaced, the highest first
    bool operator==(const HostTrouble&) const = default;
};

}  // namespace quorate::sim
