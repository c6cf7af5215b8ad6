// The claims of a cluster (core/rules/claims.hpp), judged from the evidence of its agents. Pure.
#pragma once

#include <vector>

#include "adapters/status/merge.hpp"
#include "core/rules/claims.hpp"

namespace quorate::agent {

// Sets `status.claims` and `status.restorable_age`, and adds lost writes and the causes of claims
// that fail to `status.problems`. Call it once, when the status has its prompt and its nodes.
// `outside`: the results of CheckScope::outside, if the caller can gather them. One that names a
// replica takes the place of that agent's result.
void add_claims(ClusterStatus& status, const std::vector<CheckResult>& outside = {});

// The cause of Check::volume_claim.
inline constexpr const char* volume_claim_is_being_deleted =
    "its PersistentVolumeClaim is being deleted, so its data goes when it ends";

// Minor releases, such as "3.6".
struct OlderFormat {
    std::string running;
    std::string stored;
};
// All members run one release, and those that answer have data in the format of an older one. After
// an upgrade that ends within seconds; if it stays, a downgrade is prepared.
std::optional<OlderFormat> older_format_in(const ClusterStatus& status);

// nullptr: the claims were not judged.
const ClaimVerdict* verdict_on(HealthClaim claim, const ClusterStatus& status);

// As far as the evidence of this one agent goes; for its Events and metrics.
std::vector<ClaimVerdict> own_claims(const AgentStatus& own);

// The same with what this agent knows of the whole cluster: whether its member, if it leads, runs
// the backup, and whether a downgrade is prepared.
std::vector<ClaimVerdict> claims_seen_by(const AgentStatus& own);

// The causes that fail and have a next step, as problems. Other problems name the rest.
std::vector<Finding> risks_in(const std::vector<ClaimVerdict>& claims);

}  // namespace quorate::agent
