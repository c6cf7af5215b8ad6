// A cluster in Kubernetes takes over the store that it had before, with every revision: kine's
// database on the volume of replica 0, or the etcd that the chart deployed apart.
//
//     <volume>/migration    until all is done: "copying" while etcd's data may be incomplete, then
//                           the line that is reported at the end
//     <volume>/migrated     that line, from then on
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/conditions.hpp"
#include "adapters/base/notices.hpp"
#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "tools/quorate/restored_volume.hpp"

namespace quorate::cli {

struct DeployedEtcd {
    std::vector<std::string> members;  // URLs for clients
    std::optional<etcd::Tls> tls;
    Consent give_up = {};
};

// Called before the agent of replica 0 starts; no other replica founds a cluster. Does nothing when
// there is no old store, and when the cluster has data in etcd. If it is interrupted, the next call
// goes on. Refused: the old store cannot be read. It is as before then.
Result<void> migrate_in_pod(const RestorePlace& place, const std::optional<DeployedEtcd>& deployed,
                            Notices& notices);

// The same for the other replicas, which only join. Refused: the deployed etcd takes writes again
// after it was migrated, so two stores of this control plane have changed.
Result<void> check_migrated(const disk::Volume& volume,
                            const std::optional<DeployedEtcd>& deployed);

// Adds the condition Migrated to those of the agent if a migration was completed on this volume,
// also by an earlier pod.
std::shared_ptr<Conditions> with_migrated(std::shared_ptr<Conditions> conditions,
                                          const disk::Volume& volume);

}  // namespace quorate::cli
