// The provisional etcd that the pod of `vcluster restore` gets when all data is lost
// (core/rules/vcluster_restore.hpp).
//
//     /data/provisional    exists from before that etcd is made until the next pod has judged it
#pragma once

#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/places/pod/identity.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::pod {

// Called before choose_beginning(). True: this pod runs a provisional etcd, which must not be
// backed up, because it would become the newest state in the store.
Result<bool> prepare_vcluster_restore(agent::AgentConfig& agent, RecordStore& store,
                                      const kube::Client& client, const Pod& pod, const Warn& warn);

}  // namespace quorate::pod
