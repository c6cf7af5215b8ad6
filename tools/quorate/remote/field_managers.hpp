// Keeps a StatefulSet in the hands of Helm. The API server notes which program has last written
// each field, and Helm 4 refuses to change a field of another one. So the plugin writes under a
// name of its own, and then takes that name out of metadata.managedFields.
#pragma once

#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// For each kubectl that writes the StatefulSet.
inline constexpr const char* as_own_manager = "--field-manager=kubectl-quorate";

// Null: there is no StatefulSet.
Result<Json> field_managers_of(const Cluster& cluster);

// Gives up the fields that the plugin has written; does nothing if there are none. `former`: the
// managers of a StatefulSet that the plugin has replaced, which then get their fields back. Helm
// removes a field that leaves its chart only if the field is its own.
Result<void> give_up_fields(const Cluster& cluster, const Json& former = {});

}  // namespace quorate::cli::kubectl
