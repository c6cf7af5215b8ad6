// Locks out machines that are no longer trusted, and replaces the secrets that they knew:
//
//     the change LockOut      their keys are refused, they are removed, and no token is valid
//     first rolling restart   a new token, a new key for backups, and a new CA that is trusted too
//     second rolling restart  the old CA is no longer trusted
//
// One change begins all of it, so it ends without its command. That change holds no new secret: a
// server that is locked out may have to accept it.
//
// A server that missed the change would believe the thief, and pass on what it proposes. So a
// majority is not enough: the change is proposed only after every server that stays has promised,
// on its disk, to speak with no other.
#pragma once

#include <optional>

#include "core/consensus/acceptor.hpp"
#include "core/consensus/change.hpp"

namespace quorate::consensus {

bool has_begun(const LockOut& change, const SharedState& state);

// The change LockOut. It may be repeated. With a refusal, `state` is unchanged.
std::optional<Refused> lock_out(const LockOut& change, SharedState& state);

// What the proposer of this change asks every server to promise. `own` has accepted a proposal.
KeyList keys_that_stay(const LockOut& change, const Acceptor& own);

// Whether the acceptors that stay are no majority, as when one of two servers is locked out.
bool needs_other_votes(const KeyList& staying, const Proposal& accepted);

// Refuses if they are no majority although more servers stay than the person has named. A thief
// would arrange that with servers that do not exist, since it is trusted while its vote is needed.
std::optional<Refused> check_votes_follow_list(const LockOut& change, const KeyList& staying,
                                               const Proposal& accepted);

// The refusal of a lock-out for which a server that stays is not among `answering`, or has not
// yet taken the place of the acceptor on its former disk.
std::optional<Refused> check_all_answer(const KeyList& staying, const AcceptorSet& answering,
                                        const Proposal& accepted);

// The keys of the servers in this state that are not locked out.
KeyList trusted_keys(const SharedState& state);

// The keys that a server with this acceptor speaks with; nullopt: the acceptor knows no list.
std::optional<KeyList> key_list_of(const Acceptor& acceptor);

}  // namespace quorate::consensus
