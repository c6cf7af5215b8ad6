// How long a lease lasts whose time is not in a backup.
#pragma once

#include <optional>

#include "core/base/instant.hpp"
#include "core/rules/backup/kube_keys.hpp"

namespace quorate::revisions {

// An API server keeps its events for an hour by default, and its own address for 15 s (kubernetes
// pkg/controlplane/instance.go DefaultEndpointReconcilerTTL). nullopt: it gives this key no lease.
inline std::optional<Span> lease_time_in_kubernetes(KubeKey key) {
    if (key.path.starts_with("events/")) return hours(1);
    if (key.path.starts_with("masterleases/") || key.path.starts_with("peerserverleases/"))
        return seconds(15);
    return std::nullopt;
}

// For any other key, with consent. A holder that lives can renew it in this time, and the lock of
// one that is gone is soon free.
inline constexpr Span unknown_lease_time = seconds(15);

}  // namespace quorate::revisions
