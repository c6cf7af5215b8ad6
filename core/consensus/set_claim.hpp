// The change SetClaim: a member passes from its owner's manager to an agent, or back.
//
//     foreign -> adopting -> (its agent, once it serves) holding -> returning -> foreign
//
// At most one member is `adopting` or `returning`, so two commands never restart members at once.
#pragma once

#include "core/consensus/acceptor.hpp"
#include "core/consensus/change.hpp"
#include "core/model/policy.hpp"

namespace quorate::consensus {

// It may be repeated. With a refusal, `state` is unchanged; Refusal::conflict passes with time.
std::optional<Refused> set_claim(const SetClaim& change, const Asker& asker, SharedState& state);

// The acceptor of the first server of an adopted cluster. `record`: from adopted_record().
Acceptor adopting_acceptor(AcceptorId id, ClusterRecord record, const SetClaim& first);

// The agent of another replica runs, or is about to.
bool has_another_agent(const SharedState& state, Ordinal self);

// The members of an adopted cluster by ordinal. One without a name stands for a vacant ordinal, and
// a removed one stays until its ordinal or its name is used again.
using AdoptedMembers = std::vector<ReplicaAddress>;

// Why an adopted cluster cannot take this member, with the next step; empty: it can.
std::string refusal_of_new_member(const ReplicaAddress& member, const AdoptedMembers& members,
                                  const SharedState& state);

AdoptedMembers with_member(AdoptedMembers members, Ordinal replica, const ReplicaAddress& member);

}  // namespace quorate::consensus
