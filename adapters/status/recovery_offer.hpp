// The plan of a forced rebuild, as an agent offers it and `recover plan` shows it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/status/agent_status.hpp"
#include "core/rules/recovery_plan.hpp"

namespace quorate::agent {

// A volume that its agent refuses to use. The record knows it only as one without a report.
struct UnusableVolume {
    Ordinal ordinal;
    std::string why;
};

// Data that was set aside may help when there is no survivor, or only a poor one.
struct SetAsideOfReplica {
    std::string name;
    SetAsideReport set_aside;
};

struct RecoveryOffer {
    RecoveryPlan plan;
    std::string blocked_by = {};  // why the agent cannot rebuild a cluster; empty: it can
    // For so long at most the best survivor has had no contact with the silent replicas.
    // Only its own agent can know that.
    std::optional<Span> no_contact_for = {};
    // The command adds these from the status of the cluster.
    std::vector<UnusableVolume> unusable = {};
    std::vector<SetAsideOfReplica> set_aside = {};
    std::vector<std::string> gives_up = {};  // the servers that a take-over gives up first
};

}  // namespace quorate::agent
