// The verdict on an etcd that this agent found running when it started. etcd outlives its agent, so
// the next agent either reattaches it, as if it had started it, or stops it. While a fact is
// missing, etcd keeps running: a fault of the agent or of the record store must not be an outage.
#pragma once

#include <cstdint>

#include "core/model/state.hpp"

namespace quorate {

enum class Reattachment : std::uint8_t {
    none,     // there is no such etcd, or it has been reattached or asked to stop
    wait,     // the record or the desired replicas are not known
    examine,  // the record does not confirm it, but the volume may prove that the record is old
    reattach,
    stop,
};

Reattachment reattachment_of(const State& state);

// The etcd that runs was started by an earlier life of this agent, and this life has reattached it.
inline bool etcd_is_reattached(const State& state) {
    return state.facts.found_etcd && state.replica.phase == ReplicaPhase::serving;
}

}  // namespace quorate
