#include "adapters/places/pod/generation.hpp"

#include "adapters/agent/etcd_start.hpp"
#include "adapters/kube/pki.hpp"
#include "core/rules/operations.hpp"

namespace quorate::pod {

void choose_generation(agent::AgentConfig& config, RecordStore& store,
                       const std::shared_ptr<const kube::Client>& client, const kube::Names& names,
                       const Warn& warn) {
    config.generation.keep = [client, names, dir = config.paths.pki](OperationId rollout) {
        return kube::advance_ca(pki::RolloutPoint::after_restarts, rollout, *client, names, dir);
    };
    if (const auto running = agent::generation_of_running_etcd(config.paths)) {
        config.generation.id = *running;
        return;
    }
    const auto record = store.record();
    if (!record || !*record) return;
    const OperationId wanted = generation_to_start(**record, config.self);
    if (wanted == OperationId{}) return;
    const auto advanced = kube::advance_ca(pki::RolloutPoint::before_restart, wanted, *client,
                                           names, config.paths.pki);
    if (!advanced) warn(text_of(advanced.error()));
    // Only a refusal will not go away by itself.
    if (!advanced && advanced.error().kind != FailureKind::refused) return;
    config.generation.id = wanted;
    if (!advanced) config.generation.failure = text_of(advanced.error());
}

}  // namespace quorate::pod
