// The evidence for the claims (core/rules/claims.hpp) that no agent has the rights to gather: the
// objects that a new pod needs, its admission, the nodes, and the Service for clients.
#pragma once

#include "adapters/ports/checks.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// A result for each check of CheckScope::outside. Those of admission and nodes are not made if the
// caller lacks the rights for them.
std::vector<CheckResult> run_outside_checks(const Cluster& cluster);

// The rest is pure. `objects`: the Services and ConfigMaps that exist. `nodes`: all nodes.

CheckOutcome check_objects_of_pod(const Json& statefulset, const Json& objects);
CheckOutcome check_client_service(const Json& statefulset, const Json& objects);
// Fails if more of the pods are on cordoned nodes than there are nodes for them to go to.
CheckOutcome check_cordons(const std::vector<Pod>& pods, const Json& nodes);
// A failed Check::volume_claim for each of these pods. An agent whose token is rejected cannot
// read its claim.
std::vector<CheckResult> claims_being_deleted(const std::vector<Pod>& pods, const Json& claims);

// Fails if the quorum ends with one zone, although the pods could run in three.
CheckOutcome check_zones(const std::vector<Pod>& pods, const Json& nodes);

}  // namespace quorate::cli::kubectl
