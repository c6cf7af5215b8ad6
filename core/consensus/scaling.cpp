#include "core/consensus/scaling.hpp"

#include <string>

namespace quorate::consensus {

std::optional<Change> next_scaling_change(const SharedState& state, std::uint32_t replicas,
                                          const ServersOnDisk& on_disk, ServerId new_id) {
    for (Ordinal replica{0}; replica.value < replicas; ++replica.value) {
        const ListedServer* listed = state.servers.find(replica);
        if (!on_disk.contains(replica))
            return AdmitServer{std::to_string(replica.value), new_id,
                               listed == nullptr ? ServerId{} : listed->id};
        // It was removed, and has yet to set its data aside. The next server would get its replica.
        if (listed == nullptr) break;
    }
    const Desired wanted{replicas, state.desired.policy};
    if (state.desired == wanted) return std::nullopt;
    return SetDesired{wanted};
}

}  // namespace quorate::consensus
