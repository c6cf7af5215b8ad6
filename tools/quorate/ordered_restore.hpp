// A restore of a running cluster in Kubernetes. `kubectl quorate restore apply` writes the snapshot
// to the volume of replica 0, stops all pods, orders the restore by an annotation of the
// StatefulSet, and starts the pods again. Then replica 0 carries it out while the others wait.
// core/rules/restore_order.hpp decides whether an order is still in force.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"
#include "core/rules/restore_order.hpp"
#include "tools/quorate/restored_volume.hpp"

namespace quorate::cli {

inline constexpr const char* restore_annotation = "quorate/restore";

// The value of the annotation.
std::string to_text(const RestoreOrder& order);
// nullopt: the StatefulSet has none that can be read.
std::optional<RestoreOrder> restore_order_in(const nlohmann::json& statefulset);

// Keeps the file `from`, any backup of etcd, on the volume until it is ordered.
// `served`: the newest revision that clients may have seen. `parents`: of the timeline that
// will begin with it, by revisions::to_json. Refused also: it would take the authentication
// or change a user of this volume's data without consent.
Result<void> receive_snapshot(const std::filesystem::path& from, const disk::Volume& volume,
                              const std::string& token, Revision served,
                              const std::string& parents = {}, const Consent& consent = {});

// Asks the API server. A Failure: it did not say whether there is an order.
using ReadRestoreOrder = std::function<Result<std::optional<RestoreOrder>>()>;

// Returns when it is known that no order is in force; the volume then keeps no snapshot for a later
// one. `place`: of this replica; only replica 0 restores.
Result<void> carry_out_restore(const ReadRestoreOrder& read_order, Ordinal self,
                               const RestorePlace& place);

}  // namespace quorate::cli
