// The plugin's side of an order to restore (tools/quorate/ordered_restore.hpp): it is placed,
// shown, and withdrawn.
#pragma once

#include <optional>
#include <string>

#include "core/rules/restore_order.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// Stops all pods, starts them again with the order, and waits until the cluster is steady or the
// order expires. After a failure it withdraws the order and starts the pods again. Prints its steps
// and errors. The snapshot must be on the volume of replica 0.
Exit restore_by_order(const Cluster& cluster, RestoreOrder order);

// Withdraws the order on the StatefulSet, also another command's, and says what became of the data.
Exit abort_restore(const Cluster& cluster);

// The order on the StatefulSet; nullopt: there is none, or it is known to have been carried out.
std::optional<RestoreOrder> unfinished_order(const Cluster& cluster);
// The field `restore` of the status (docs/reference/kubectl.md); null: no restore is unfinished.
Json unfinished_restore(const Cluster& cluster);
// A line about it with the next step; empty for null.
std::string render_unfinished_restore(const Json& restore, const Spoken& spoken);

}  // namespace quorate::cli::kubectl
