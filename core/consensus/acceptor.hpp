// An acceptor is the part of the consensus that an agent keeps on its volume. Every agent has one,
// but only those that a proposal names count towards its quorum.
#pragma once

#include <optional>

#include "core/consensus/proposal.hpp"

namespace quorate::consensus {

// The only servers that an acceptor speaks with while a lock-out may be chosen without it learning
// of that (lock_out.hpp).
struct PromisedKeys {
    Ballot ballot;  // the promise ends with a chosen proposal of this ballot or a later one
    KeyList list;
    bool operator==(const PromisedKeys&) const = default;
};

struct Acceptor {
    AcceptorName name;
    Ballot promised;  // it accepts no proposal of a lower ballot
    std::optional<Proposal> accepted;
    std::optional<PromisedKeys> promised_keys = {};
    UnknownFields unknown = {};
    bool operator==(const Acceptor&) const = default;
};

// The acceptor of the first replica of a new cluster. It is a quorum by itself.
Acceptor founding_acceptor(AcceptorName name, Desired desired);

// Each of these returns whether the acceptor has changed. Then it must be synced before any other
// agent learns of it.
bool promise(Acceptor& acceptor, Ballot ballot);
bool accept(Acceptor& acceptor, const Proposal& proposal);
// Keeps a proposal that a quorum has chosen, whatever was promised since.
bool keep_chosen(Acceptor& acceptor, const Proposal& chosen);

// `agreeing` includes more than half of `set`.
bool is_majority(const AcceptorSet& agreeing, const AcceptorSet& set);
// `agreeing` includes a majority of the proposal's acceptors, and of its former ones if it has any.
bool is_quorum(const AcceptorSet& agreeing, const Proposal& proposal);

// Counters that no proposal lowers.
struct GrowthCounts {
    std::uint64_t give_ups = 0;
    std::uint64_t reconfigurations = 0;
    std::uint64_t admissions = 0;
    bool operator==(const GrowthCounts&) const = default;
};
GrowthCounts growth_of(const Proposal& proposal);

// A server whose disk went back to when it was the only acceptor is a quorum by itself, and can
// reach any rank. Only these counters show that its proposals do not continue the others'.
bool is_from_before_others_joined(const Proposal& proposal, const GrowthCounts& other);
// The same for the counters of a chosen proposal that the server itself has kept on another disk.
// Unlike those of another server, these cannot be of the other side of a give-up.
bool is_behind_memory(const Proposal& proposal, const GrowthCounts& remembered);

// The agent that writes.
struct Writer {
    AcceptorName name;
    MemberId voter;  // its member, while that serves; 0: it does not
};

// The acceptors that `state` should have: the desired replicas whose members vote. So the record
// can be written whenever etcd has a quorum, and a learner that fails stops neither. Any writer
// drops an acceptor, but only an agent itself adds its own. Never empty.
AcceptorSet wanted_acceptors(const AcceptorSet& current, const SharedState& state,
                             const Writer& writer);

}  // namespace quorate::consensus
