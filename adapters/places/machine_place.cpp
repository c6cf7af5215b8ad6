#include "adapters/places/machine_place.hpp"

#include <utility>

#include "adapters/machine/file_watch.hpp"
#include "adapters/machine/store.hpp"
#include "core/base/limits.hpp"

namespace quorate::agent {

MachinePlace::MachinePlace(Spec spec)
    : spec_(std::move(spec)),
      store_(std::make_shared<machine::FileStore>(spec_.layout, spec_.self, spec_.seal)) {}

Paths MachinePlace::paths() const { return paths_on_one_machine(spec_.layout, spec_.self); }

Network MachinePlace::network() const {
    std::vector<peer::Address> agents;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const Ordinal ordinal{i};
        if (spec_.peers_over == PeersOver::tcp)
            agents.push_back(
                peer::TcpPort{"127.0.0.1", machine::ports_of(spec_.port_base, ordinal).agent});
        else
            agents.push_back(peer::UnixSocket{spec_.layout.peer_socket(ordinal)});
    }
    return network_on_one_machine(spec_.port_base, spec_.tls, spec_.self, std::move(agents));
}

std::unique_ptr<StoreWatch> MachinePlace::watch(Loop& loop) const {
    return std::make_unique<machine::FileWatch>(loop, store_, spec_.layout.cluster());
}

Result<StopTerms> MachinePlace::stop_terms() {
    const std::optional<Desired> desired = QUORATE_TRY(store_->desired());
    return StopTerms{StopTiming::now, desired};
}

}  // namespace quorate::agent
