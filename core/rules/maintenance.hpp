// Questions about the maintenance in the cluster record (core/model/repairs.hpp), and the changes
// of the record that begin and end it.
#pragma once

#include <string>

#include "core/model/state.hpp"

namespace quorate {

// A maintenance that a person has forgotten would hold repairs back for this long.
inline constexpr Span maintenance_max = hours(7 * 24);

// The record's maintenance; nullptr: there is none, or its time is over.
const Maintenance* running_maintenance(const State& state);
bool is_in_maintenance(const State& state, Ordinal replica);

// Why this maintenance cannot begin now; empty: it can. Needs a record and the desired replicas.
std::string refusal_of(const MaintenanceRequested& request, const State& state);

// Both also set the feature level, which only a maintenance needs (core/model/features.hpp).
ClusterRecord with_maintenance(ClusterRecord record, const Maintenance& maintenance);
ClusterRecord without_maintenance(ClusterRecord record);

}  // namespace quorate
