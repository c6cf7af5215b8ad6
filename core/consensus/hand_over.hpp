// The change HandOver: a member passes from its owner's manager to an agent, or back.
//
//     foreign -> adopting -> (its agent, once it serves) holding -> returning -> foreign
//
// At most one member is `adopting` or `returning`, so two commands never restart members at once.
#pragma once

#include "core/consensus/acceptor.hpp"
#include "core/consensus/change.hpp"

namespace quorate::consensus {

// It may be repeated. With a refusal, `state` is unchanged; Refusal::conflict passes with time.
std::optional<Refused> hand_over(const HandOver& change, const Asker& asker, SharedState& state);

// The acceptor of the first server of an adopted cluster. `record`: from adopted_record().
Acceptor adopting_acceptor(AcceptorId id, ClusterRecord record, const HandOver& first);

// The agent of another replica runs, or is about to.
bool has_another_agent(const SharedState& state, Ordinal self);

}  // namespace quorate::consensus
