// The rebuild after the loss of a site. Where every quorum had a survivor in it, no write is lost,
// and no client has seen a later revision. Then revisions are not raised, and watches resume.
#pragma once

#include <optional>

#include "core/model/state.hpp"
#include "core/rules/recovery_plan.hpp"

namespace quorate {

// S33, by the evidence of core/facts/acknowledged.hpp. `plan` is that of `record`.
bool every_quorum_survives(const Facts& facts, const ClusterRecord& record,
                           const RecoveryPlan& plan);

// Without a majority of the servers no record can be written, so the positions of the survivors
// come from the agents' reports. This agent must have read its volume, and have an entry.
ClusterRecord with_reported_survivors(const Facts& facts);

// The record as it will be once the servers that are away are given up. nullopt: this replica has
// neither a site nor a tie-breaker, or the agents have not read their volumes yet.
std::optional<ClusterRecord> record_after_give_up(const State& state);

// For an order that raises no revision: the etcd of this other survivor has stopped since it gave
// its evidence, and its volume holds no more than the order keeps.
bool has_stopped_for_rebuild(const Facts& facts, Ordinal replica);

// How far the survivor raises revisions for the order in the record. The other survivors may have
// acknowledged further writes until they stopped. If the order raises nothing, each of them must
// have reported its stopped volume; otherwise revisions are raised after all.
LogIndex bump_of_rebuild(const State& state);

}  // namespace quorate
