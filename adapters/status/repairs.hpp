// The repairs that wait and the maintenance, as the status of a whole cluster has them.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "adapters/status/merge.hpp"

namespace quorate::agent {

// Sets `repairs` and `maintenance`. A replica's own agent knows the cause of its repair best.
void add_repairs(ClusterStatus& status, const std::vector<AgentStatus>& answers);

// Every agent that answers has `repairs=ask`, and one does answer.
bool asks_before_repairs(const ClusterStatus& status);

// As `status --output json` has them (status_json.cpp).
nlohmann::json repairs_json(const std::vector<WaitingRepair>& repairs);

}  // namespace quorate::agent
