// Replaces a StatefulSet while its pods keep running, to change a field that the API fixes at
// creation. Between delete and create there is no StatefulSet; agents ignore that and keep the last
// number of replicas (adapters/kube/watch.cpp). The new object is noted in the cluster first
// (unfinished_change.hpp), so that anyone can continue if this program is interrupted.
#pragma once

#include "tools/quorate/kubernetes/policy.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/cluster.hpp"
#include "tools/quorate/remote/unfinished_change.hpp"

namespace quorate::cli::kubectl {

// Finds the cluster for `verb`, "resize" or "policy". First completes a replacement that this verb
// left without a StatefulSet. Refuses while the other verb is unfinished.
Result<Cluster> find_for_change(const CommonArguments& arguments, const std::string& verb,
                                Span wait);

// Checks that the API server accepts `statefulset` from this user. Changes nothing.
Result<void> check_replacement(const Cluster& cluster, const Json& statefulset);
// Notes `change` and creates its StatefulSet in place of the present one. Refused if that has
// changed since `cluster` read it. Prints each step. The caller clears the note.
Result<void> replace_statefulset(const Cluster& cluster, const UnfinishedChange& change, Span wait);

// Of those that exist.
PodStates states_of(const std::vector<Pod>& pods);

// For waits on the controllers of Kubernetes, whose steps kubectl reports no event for.
inline Polling polling_of_controllers(Span timeout) { return {timeout, milliseconds(500)}; }

}  // namespace quorate::cli::kubectl
