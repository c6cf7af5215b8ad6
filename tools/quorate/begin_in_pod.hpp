// A cluster in Kubernetes that has no volume with data begins with a snapshot. The chart sets these
// variables from quorate.beginFrom:
//
//     QUORATE_BEGIN_FROM        the store; empty: nothing is restored
//     QUORATE_BEGIN_SNAPSHOT, _IDENTITY, _CLUSTER, _TIMELINE, _TO, _REVISION, _BEFORE_DELETE,
//     _SIGNED_BY, _GIVE_UP      the options of `restore plan`; lists are separated by spaces
//     QUORATE_BEGIN_EMPTY       "true": a new cluster may begin empty although the store of its
//                               backups, QUORATE_BACKUP_STORE, has the data of another one
#pragma once

#include <memory>
#include <optional>

#include "adapters/agent/agent.hpp"
#include "adapters/base/record_store.hpp"
#include "adapters/base/result.hpp"
#include "tools/quorate/restored_volume.hpp"

namespace quorate::cli {

// Called before the agent starts. Replica 0 restores the snapshot if its volume is empty and, as
// far as the record knows, no other replica holds data. The others wait until there is a cluster to
// join. Refused: the snapshot cannot be used, or a person must say how the cluster is to begin.
Result<void> begin_in_pod(const agent::AgentConfig& agent,
                          const std::shared_ptr<RecordStore>& store);

// Waits for the API server: without the record nothing can be decided.
std::optional<ClusterRecord> await_record(RecordStore& store);

// Of this pod's replica.
RestorePlace place_in_pod(const agent::AgentConfig& agent,
                          const std::shared_ptr<RecordStore>& store);

}  // namespace quorate::cli
