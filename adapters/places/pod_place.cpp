#include "adapters/places/pod_place.hpp"

#include <utility>

#include "adapters/kube/conditions.hpp"
#include "adapters/kube/events.hpp"
#include "adapters/kube/watch.hpp"

namespace quorate::agent {

PodPlace::PodPlace(Spec spec)
    : spec_(std::move(spec)),
      store_(std::make_shared<kube::ObjectStore>(spec_.client, spec_.names, spec_.self,
                                                 spec_.call_deadline, spec_.seal)),
      termination_(spec_.client, spec_.names, spec_.self, spec_.desired_wait) {
    const std::string pod = spec_.names.statefulset + "-" + std::to_string(spec_.self.value);
    events_ = std::make_shared<kube::Events>(spec_.client, spec_.names, pod, spec_.uid);
    // Conditions need the UID: another pod may have the same name by now.
    if (spec_.uid.empty()) return;
    conditions_ = std::make_shared<kube::PodConditions>(
        spec_.client, kube::PodConditions::Pod{spec_.names.space, pod, spec_.uid});
    if (spec_.add_conditions) conditions_ = spec_.add_conditions(conditions_);
}

Paths PodPlace::paths() const { return paths_in_pod(spec_.data, spec_.run, spec_.self); }

Network PodPlace::network() const {
    return network_in_pod({spec_.names.statefulset, spec_.service, spec_.names.space});
}

std::unique_ptr<StoreWatch> PodPlace::watch(Loop& loop) const {
    return std::make_unique<kube::ObjectWatch>(loop, spec_.client, spec_.names, store_);
}

}  // namespace quorate::agent
