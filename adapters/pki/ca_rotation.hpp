// A CA rotation (ca.hpp) as two rolling restarts, since etcd reads its CAs only when it
// starts. Agents take each step of the CA, so a command changes nothing before its request:
//
//     rollout   before a replica restarts      after all have restarted
//     begin     the next CA is trusted too     the next CA signs
//     finish    the old CA is not trusted
//
// A lock-out (core/consensus/lock_out.hpp) takes the same steps, and does not wait between the two.
//
// The id of such a rollout says which of these it is, and for which CA. So it needs no further
// content, and it can never act on a later CA.
#pragma once

#include <cstdint>

#include "adapters/pki/ca.hpp"
#include "core/base/ids.hpp"

namespace quorate::pki {

enum class CaRollout { begin, finish, lock_out };
enum class RolloutPoint { before_restart, after_restarts };

// A new id for this rollout of this CA. It takes 24 bits from `random`.
OperationId id_for(CaRollout rollout, const Ca& ca, std::uint64_t random);
// Rollout::next of a lock-out.
OperationId second_rollout_of(OperationId lock_out);

// What the CA must be at this point of this rollout. It is `ca` itself when that step is taken
// already, and for a rollout of any other kind.
Result<Ca> ca_at(RolloutPoint point, OperationId rollout, const Ca& ca);

// The CA that signs has expired, by the system's clock.
bool has_expired(const Ca& ca);

}  // namespace quorate::pki
