#include "tools/quorate/rollout/in_pod.hpp"

#include "adapters/agent/etcd_start.hpp"
#include "adapters/places/pod/pki.hpp"
#include "core/rules/operations.hpp"

namespace quorate::cli {

void choose_generation_in_pod(agent::AgentConfig& config, RecordStore& store,
                              std::shared_ptr<const kube::Client> client,
                              const kube::Names& names) {
    config.generation.keep = [client, names, dir = config.paths.pki](OperationId rollout) {
        return kube::advance_ca_after(rollout, *client, names, dir);
    };
    if (const auto running = agent::generation_of_running_etcd(config.paths)) {
        config.generation.id = *running;
        return;
    }
    const auto record = store.record();
    if (!record || !*record) return;
    const OperationId wanted = generation_to_start(**record, config.self);
    // The Secret is read after the record, so it is at least as new as the rollout.
    if (wanted != OperationId{} && kube::take_authority(*client, names, config.paths.pki))
        config.generation.id = wanted;
}

}  // namespace quorate::cli
