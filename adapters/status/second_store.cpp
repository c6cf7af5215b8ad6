#include "adapters/status/second_store.hpp"

#include <algorithm>

namespace quorate::agent {

ReplicaEvidence of_second_store(const ReplicaEvidence& evidence) {
    ReplicaEvidence seen{.node = evidence.node, .backup = evidence.second_backup};
    for (const CheckResult& result : evidence.results)
        if (result.check == Check::second_backup_read)
            seen.results.emplace_back(result).check = Check::backup_read;
    return seen;
}

ClusterStatus of_second_store(const ClusterStatus& status) {
    ClusterStatus seen = status;
    seen.backup = status.backup.second.front();
    seen.backup_replica = status.second_backup_replica;
    seen.restorable_age = status.second_restorable_age;
    for (auto& [replica, evidence] : seen.evidence)
        evidence = of_second_store(evidence);
    std::erase_if(seen.claims,
                  [](const ClaimVerdict& one) { return one.claim != HealthClaim::second_store; });
    for (ClaimVerdict& verdict : seen.claims)
        verdict.claim = HealthClaim::restorable;
    return seen;
}

}  // namespace quorate::agent
