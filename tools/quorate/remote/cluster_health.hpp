// The state of a cluster as one of three words, for scripts. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "adapters/status/merge.hpp"
#include "tools/cli/health.hpp"

namespace quorate::cli {

// nullopt: no agent answers, and etcd may or may not serve without them.
inline std::optional<ClusterHealth> health_of(const agent::ClusterStatus& status) {
    if (agent::is_healthy(status)) return ClusterHealth::healthy;
    if (status.phase == agent::Phase::paused) return ClusterHealth::down;
    const auto answers = [](const agent::MemberReport& one) { return one.agent.has_value(); };
    if (std::ranges::none_of(status.members, answers)) return std::nullopt;
    const bool serves = std::ranges::any_of(status.members, agent::serves_clients);
    return serves && !is_closed_by_migration(status) ? ClusterHealth::degraded
                                                     : ClusterHealth::down;
}

}  // namespace quorate::cli
