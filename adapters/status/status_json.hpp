// The only place where statuses and requests are JSON: on their way between a command and an agent,
// and as the output of `status --output json`.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/status/merge.hpp"
#include "adapters/status/recovery_offer.hpp"

namespace quorate::agent {

// One line. The title is cut to the length that the record keeps.
std::string request_text(Operation request);
// Refused unless the text is exactly such a request, with an id, a title of one line, and a replica
// that can exist.
Result<Operation> request_in(std::string_view text);

// One line; "{}" for an agent that knows nothing yet.
std::string status_text(const std::optional<AgentStatus>& status);
// nullopt: the text is not the status of an agent. Unknown fields are skipped.
std::optional<AgentStatus> status_in(std::string_view text);

// With each next step spelled for the status's prompt.
nlohmann::json json_of(const ClusterStatus& status);

nlohmann::json json_of(const RecoveryOffer& offer);

nlohmann::json json_of(const KeptFolder& kept);

}  // namespace quorate::agent
