// How to rebuild the cluster when a majority is gone (S7): the best survivor by (term, index),
// whether writes may be lost, and a token that binds an approval to exactly this plan.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/model/policy.hpp"
#include "core/model/record.hpp"

namespace quorate {

struct Survivor {
    Ordinal ordinal;
    LogPosition position;
    bool operator==(const Survivor&) const = default;
};

struct RecoveryPlan {
    std::vector<Survivor> survivors;  // best first: highest position, then lowest ordinal
    std::vector<Ordinal> silent;      // members whose agents have not written how far they reach
    std::vector<Ordinal> gone;        // members whose volumes are lost
    bool may_lose = true;  // false: the record shows that the best survivor holds everything
    LogIndex bump;         // how far revisions are raised; recovery_plan() adds revision_jump()
    std::string token;     // a hash of all above but the bump, of the lineage and of the epoch
    // Nothing is lost whatever the record shows, and `bump` is 0 (core/rules/take_over.hpp).
    bool every_quorum_survives = false;
    bool operator==(const RecoveryPlan&) const = default;
};

// nullopt: there is no survivor to rebuild from.
std::optional<RecoveryPlan> plan_recovery(const ClusterRecord& record);

// The best survivor's replica is not among the desired ones, so no agent runs there that could
// rebuild. Any other survivor would lose writes. So a person must first raise the number of
// replicas.
bool survivor_is_scaled_away(const RecoveryPlan& plan, const Desired& desired);

// The rebuild needs no approval: only one replica is desired, it is the best survivor, and nothing
// can be lost.
bool rebuild_is_free(const RecoveryPlan& plan, const Desired& desired);

}  // namespace quorate
