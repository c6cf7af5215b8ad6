#include "core/rules/client_port.hpp"

#include "core/facts/evidence.hpp"

namespace quorate {

bool is_drained_before(const RemoveMember& remove, Ordinal replica, const MemberStatus& status,
                       const Desired& desired, bool stops_gracefully) {
    return status.member_id == remove.member_id && status.answers && !desired.includes(replica) &&
           replica != remove.via && stops_gracefully;
}

StopStep next_stop_step(const StoppingPort& port) {
    // etcd closes its addresses in turn. An etcd that has closed none hangs, and serves no client.
    if (port.addresses < port.addresses_before && port.serves_loopback_clients)
        return StopStep::wait_anew;
    if (port.addresses_before > 1 && !port.requests_had_time) return StopStep::wait;
    return port.has_clients ? StopStep::cut_streams : StopStep::let_it_end;
}

bool own_member_is_replaced(const State& state, const MemberStatus& own, bool was_replaced) {
    const Facts& facts = state.facts;
    if (restore_holds_etcd(facts)) return false;
    switch (state.replica.phase) {
        case ReplicaPhase::setting_aside:
        case ReplicaPhase::awaiting_admission:
            return was_replaced || !facts.etcd_running;
        case ReplicaPhase::examining:
        case ReplicaPhase::claiming:
        case ReplicaPhase::serving:
            return facts.etcd_running && own.answers ? own.learner : was_replaced;
        case ReplicaPhase::gathering:
        case ReplicaPhase::rebuilding:
        case ReplicaPhase::idle:
        case ReplicaPhase::leaving:
        case ReplicaPhase::parked:
            break;
    }
    return false;
}

std::optional<Ordinal> other_leader(const Facts& facts) {
    const auto leader = leader_of(facts);
    if (!leader || *leader == facts.settings.self || !facts.record) return std::nullopt;
    const bool is_ours = facts.probes.find(*leader)->status.cluster_id == facts.record->cluster_id;
    return is_ours ? leader : std::nullopt;
}

}  // namespace quorate
