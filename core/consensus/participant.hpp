// One agent's part in the consensus on the shared state: proposer, acceptor and learner of a Paxos
// register. A round asks a quorum for promises, applies one change to the highest proposal among
// their answers, and has a quorum accept the result (Rystsov, "CASPaxos", 2018). The acceptors
// change by joint consensus (Ongaro's thesis on Raft, section 4.3).
//
// There is no leader, no log, and no write while nothing changes. Messages may be lost, late or
// repeated. Instants come from a clock that never jumps.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "core/base/small_map.hpp"
#include "core/consensus/acceptor.hpp"
#include "core/consensus/change.hpp"

namespace quorate::consensus {

// An agent that has sent nothing for so long is silent. Two polls in a row may be lost.
inline constexpr Span silent_after = milliseconds(3'500);

struct Prepare {
    Ballot ballot;
    std::optional<KeyList> staying = {};  // for a LockOut: Acceptor::promised_keys
};
struct Accept {
    Proposal proposal;
};
// To a Prepare or an Accept: the acceptor as it is afterwards.
struct Answer {
    Acceptor acceptor;
};
struct Chosen {
    Proposal proposal;
};
// Sent every second. It shows that this acceptor is there, and an agent that has missed a Chosen
// gets it in reply.
struct Poll {
    AcceptorId acceptor;
    Rank known;
    bool is_reply = false;
};
using Message = std::variant<Prepare, Accept, Answer, Chosen, Poll>;

const Proposal* proposal_in(const Message& message);  // nullptr: it has none

// Whether a message of a server with this standing may reach the Participant. One that has joined
// after the receiver's list may only bring a newer one.
bool may_send(Standing sender, const Message& message);

struct Envelope {
    std::optional<Ordinal> to;  // absent: every other agent
    Message message;
};

using RequestId = Strong<struct RequestIdTag, std::uint64_t>;  // 0: the participant's own
struct Request {
    RequestId id;
    Change change;
    Instant deadline;  // it has ended by then
};
// Refused as `not_reachable`: no quorum answered, and nothing was changed. Unknown: the change may
// still take effect, at the latest before the next one that succeeds.
struct RequestEnded {
    RequestId id;
    std::variant<Done, Refused, Unknown> outcome;
};

// What the caller must do, in this order. If the sync fails, it must do nothing else, and begin
// again with a new Participant.
struct Ready {
    bool must_sync = false;  // Participant::acceptor() to the volume
    std::vector<Envelope> messages;
    std::vector<RequestEnded> ended;
};

class Participant {
  public:
    // `stored` is the acceptor on the volume, or a new one. `entropy` differs in each life.
    Participant(Acceptor stored, std::uint64_t entropy, Instant now);

    const Acceptor& acceptor() const { return acceptor_; }
    // The newest state that is known to be chosen. nullptr until a round has succeeded in this
    // life: the volume may have been rolled back, and the record on it would not show that.
    const SharedState* state() const { return is_confirmed_ ? &known_->state : nullptr; }
    const Proposal& chosen() const { return *known_; }  // that of state(), which must not be null
    // No other agent can have acquired the lease until `until`.
    bool holds_lease(Fence fence, Instant until) const;
    // The replicas whose acceptors are silent, if the others are no quorum; otherwise empty.
    std::vector<Ordinal> missing() const;
    // The acceptors in reach are a quorum only with that of this replica.
    bool quorum_needs(Ordinal replica) const;
    // For a server that does not know this one's key; nullopt: nothing is accepted here.
    std::optional<Message> newest_list() const;
    // The acceptor is a quorum by itself only because its volume went back (note_memory()). No
    // round begins until another agent has sent a later proposal.
    bool went_back() const;
    Instant wake_at() const { return wake_at_; }

    // Requests are carried out one after the other.
    Ready submit(Request request, Instant now);
    Ready receive(Ordinal from, const Message& message, Instant now);
    Ready wake(Instant now);
    // The member of this replica, while it serves; otherwise 0. Counts from the next call on.
    void note_voter(MemberId voter) { voter_ = voter; }
    // Of the last chosen proposal with other servers, as it is kept outside of the volume.
    void note_memory(const GrowthCounts& remembered) { remembered_ = remembered; }

  private:
    struct Round {
        Ballot ballot;
        Instant began_at;
        Instant ends_at;                        // of the current phase
        AcceptorSet agreeing = {};              // in the current phase
        std::optional<Proposal> highest = {};   // among the promises
        std::optional<Proposal> proposed = {};  // absent: promises are still collected
        bool carries_request = false;  // false: it only ends an earlier change of acceptors
        std::optional<Refused> refusal = {};
        std::optional<KeyList> staying = {};  // as in its Prepare
        bool has_won_tie = false;             // then the whole of its half is a quorum
    };

    struct LastPoll {
        AcceptorId id;
        Instant at;
    };

    void join_round_of_another();
    bool yields_to_another();
    void answer(Ordinal to);
    void take_poll(Ordinal from, const Poll& theirs);
    Poll own_poll(bool is_reply) const;
    AcceptorSet acceptors_in_reach() const;  // the own one, and those that have lately polled
    bool quorum_is_in_reach() const;
    void count(const Acceptor& answer);
    void learn(const Proposal& chosen);

    Ready advance();
    void repeat_unanswered();
    void expire_requests();
    bool upkeep_is_due() const;
    bool step();
    std::optional<Refused> check_lock_out_may_begin() const;
    void begin_round();
    std::optional<Refused> check_promised_keys(const SharedState& next) const;
    bool end_prepare();
    bool still_listens() const;
    bool were_long_silent(const std::vector<Ordinal>& replicas) const;
    bool propose_change();
    void propose_give_up(const std::vector<Ordinal>& lost);
    void propose(Proposal next);
    bool end_accept();
    void back_off();
    void give_up(const char* why);
    void end_request(std::variant<Done, Refused, Unknown> outcome);
    Instant next_wake() const;

    Acceptor acceptor_;
    std::uint64_t entropy_;
    Instant started_at_;
    Instant runs_since_;  // without a pause in which it could have missed a poll
    Instant now_;
    MemberId voter_;
    GrowthCounts remembered_;

    std::optional<Proposal> known_;  // chosen, and without former acceptors
    bool is_confirmed_ = false;
    Instant accepted_at_;    // when another agent's proposal was last accepted
    Instant lease_seen_at_;  // when the lease in `known_` last changed
    Instant lease_until_;    // of this agent's own lease
    SmallMap<Ordinal, LastPoll> last_polls_;

    std::vector<Request> requests_;    // the first is being carried out
    bool is_proposed_ = false;         // some acceptor may have the change of the first request
    std::uint32_t attempts_ = 0;       // rounds of the first request that another one has overtaken
    bool has_asked_for_keys_ = false;  // a round of the first request has sent Prepare::staying
    Ballot last_asked_for_keys_;       // by any request
    std::optional<Round> round_;
    std::uint64_t highest_round_ = 0;  // in any answer

    Instant begin_at_;                     // no round begins before this
    Instant other_round_until_;            // a round of another agent is under way
    std::optional<Instant> yields_until_;  // the first request waits for that, but no longer
    Instant upkeep_at_;
    Instant poll_at_;
    Instant wake_at_;
    Ready ready_;
};

}  // namespace quorate::consensus
