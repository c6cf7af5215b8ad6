// Generations in a pod. They have no content there: the pod's template decides what runs, and a
// rollout only restarts the agent and its etcd, which then trusts the CAs of the Secret.
#pragma once

#include <memory>

#include "adapters/base/warn.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::pod {

// Sets `config.generation`, and takes the step of a CA rotation that precedes etcd's start. Call it
// once the volume has a CA, with which the record is signed. While the API server is silent, the
// agent starts with no generation and is restarted again later.
void choose_generation(agent::AgentConfig& config, RecordStore& store,
                       const std::shared_ptr<const kube::Client>& client, const kube::Names& names,
                       const Warn& warn);

}  // namespace quorate::pod
