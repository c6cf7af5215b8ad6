// An operation as JSON: as a request on its way to an agent, and as part of a status.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/base/result.hpp"
#include "adapters/status/operation_report.hpp"

namespace quorate::agent {

// How long an agent lets a caller wait for the record. By default the core drops a request that it
// could not write a little earlier, so that the caller gets a clear refusal.
inline constexpr Span request_patience = seconds(35);

// One line. The title is cut to the length that the record keeps.
std::string request_text(Operation request);
// Refused unless the text is exactly such a request, with an id, a title of one line, and a replica
// that can exist.
Result<Operation> request_in(std::string_view text);

// Null for nullopt, and back.
nlohmann::json operation_json(const std::optional<OperationReport>& report);
std::optional<OperationReport> operation_in(const nlohmann::json& json);

}  // namespace quorate::agent
