// Turns an agent's state into the conditions of its pod:
//
//     Member        this replica serves as a voter of its cluster
//     Quorum        some voter serves linearizable reads, as this agent sees it
//     ControlPlane  it runs; only where one is configured
//     Operation     a restore or a rolling restart runs; only once there has been one
//
// health_conditions.hpp has two more.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/ports/conditions.hpp"
#include "adapters/status/control_plane_report.hpp"
#include "core/findings.hpp"
#include "core/model/decision.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

// Input that is not part of the core's state.
struct ConditionExtras {
    std::map<std::uint32_t, MemberStatus> latest = {};  // newest answers, by ordinal
    std::string last_step = {};                         // of the replica, as step_in() says it
    std::optional<ControlPlaneReport> control_plane = {};
    std::vector<Finding> problems = {};
};

std::vector<Condition> conditions_of(const State& state, const ConditionExtras& extras);

// The line of the last rule that moved the replica to another phase, as `explain` prints it; empty:
// no rule did.
std::string step_in(const Decision& decision);

}  // namespace quorate::agent
