// A cluster in Kubernetes that has no volume with data begins with a snapshot. The chart sets these
// variables from quorate.beginFrom:
//
//     QUORATE_BEGIN_FROM        the store; empty: nothing is restored
//     QUORATE_BEGIN_SNAPSHOT, _IDENTITY, _CLUSTER, _TIMELINE, _TO, _REVISION, _BEFORE_DELETE,
//     _SIGNED_BY, _ACCEPT_LOSS      the options of `restore plan`; lists are separated by spaces
//     QUORATE_BEGIN_EMPTY       "true": a new cluster may begin empty although the store of its
//                               backups, QUORATE_BACKUP_STORE, has the data of another one
//
// QUORATE_DEPLOYED_CLAIM names the first claim of the release's deployed etcd, unless its data is
// migrated or abandoned. While that claim exists, no cluster is founded.
#pragma once

#include <filesystem>
#include <functional>

#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/ports/notices.hpp"
#include "adapters/ports/record_store.hpp"
#include "adapters/seed/restored_data.hpp"

namespace quorate::pod {

// Repeats `ask` until it succeeds, for a question without whose answer nothing can be decided.
bool await_answer(const Warn& warn, const std::function<Result<bool>()>& ask);

// Called before the pod has a CA or threads. If the backup's settings ask for the identity, and a
// new cluster is to begin with a backup that holds one, this creates its Secrets. It ends before
// the startup probe passes, so a container that starts after this one finds them. Refused: the
// identity cannot be read, or a person must say how the cluster is to begin; then no CA was made.
Result<void> restore_identity(const agent::AgentConfig& agent, RecordStore& store,
                              const kube::Client& client, const kube::Names& names,
                              Notices& notices, const Warn& warn);

// Called before the agent starts: sets Settings::begins_with, so that replica 0 requests the
// restore when no volume has data (row O03), unless that source has been used. Refused: a person
// must say how the cluster is to begin.
Result<void> choose_beginning(agent::AgentConfig& agent, RecordStore& store,
                              const kube::Client& client, const kube::Names& names,
                              const Warn& warn);

// Refused: this replica would help to found an empty cluster in place of the deployed etcd. Helm
// refuses that earlier, but not where it only renders the chart.
Result<void> check_deployed_etcd(const agent::AgentConfig& agent, RecordStore& store,
                                 const kube::Client& client, const Warn& warn);

// After choose_beginning(). Refused: replica 0 would found an empty cluster for a virtual cluster
// that has run on another store.
Result<void> check_former_store(const agent::AgentConfig& agent, RecordStore& store,
                                const kube::Client& client, const Warn& warn);

// The agent::FetchBeginning of a pod. Reads the values again, from the ConfigMap in the directory
// `config`, so that the next attempt uses corrected ones.
Result<void> fetch_beginning(const std::filesystem::path& config, const agent::Staging& staging,
                             const agent::PreparationJob& job, const Warn& warn);

}  // namespace quorate::pod
