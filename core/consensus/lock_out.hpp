// Locks out machines that are no longer trusted, and replaces the secrets that they knew:
//
//     the change LockOut      their keys are refused, they are removed, and no token is valid
//     first rolling restart   a new token, a new key for backups, and a new CA that is trusted too
//     second rolling restart  the old CA is no longer trusted
//
// One change begins all of it, so it ends without its command. That change holds no new secret: a
// server that is locked out may have to accept it.
#pragma once

#include <optional>
#include <vector>

#include "core/consensus/protocol.hpp"

namespace quorate::consensus {

// The change LockOut. It may be repeated. With a refusal, `state` is unchanged.
std::optional<Refused> lock_out(const LockOut& change, SharedState& state);

// The servers that stay and take no part in the consensus. A lock-out must not begin without them:
// they would go on trusting the keys that it refuses, and pass on what those propose.
std::vector<Ordinal> missing_for_lock_out(const std::vector<ServerId>& untrusted,
                                          const ServerView& view);

// The keys that a server speaks with after it has accepted this proposal.
KeyList key_list_of(const Proposal& accepted);

}  // namespace quorate::consensus
