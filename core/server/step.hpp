// The process of a server as one pure function: step() takes an input, changes the Node, and
// returns all that the world must do. adapters/server carries that out, and so do sim/world and
// sim/lock_out. Instants come from a clock that never jumps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/consensus/protocol.hpp"
#include "core/server/journal.hpp"
#include "core/server/standing.hpp"

namespace quorate::server {

// A message holds the shared files once, so this bounds the size of a batch.
inline constexpr std::size_t batch_messages_max = 8;
// A server that was removed sends only its greeting and a few polls.
inline constexpr std::size_t unlisted_batch_size_max = 1 << 10;
// For a batch and its receipt. The receiver syncs before it answers.
inline constexpr Span batch_deadline = seconds(2);
inline constexpr Span seek_period = seconds(2);

// ---- inputs

// The acceptor on the disk, or a new one that was written there. `entropy` differs each time.
struct AcceptorLoaded {
    consensus::Acceptor acceptor;
    std::uint64_t entropy = 0;
};
// The answer to Effects::must_sync, and to an Effects::must_load that has failed.
struct Synced {
    std::string failure = {};  // empty: the acceptor is on the disk
};
struct Woken {};  // at Node::wake_at

// The other end of a connection that has an agent's certificate of this cluster.
struct OtherServer {
    Ordinal replica;  // that the certificate names
    consensus::Standing standing = consensus::Standing::unlisted;
    consensus::KeyChain keys = {};  // that it has shown
};
// Another machine has posted a batch.
struct Called {
    std::optional<OtherServer> caller;  // absent: it has no certificate of this cluster
    std::string address;                // where the connection comes from
    std::size_t size = 0;               // of its bytes
    std::optional<consensus::MessageBatch> batch = {};  // absent: they are none, or were not read
};
// Whether the bytes of a call may be parsed at all.
bool may_be_read(const std::optional<OtherServer>& caller, std::size_t size);

// A Sending has ended.
struct Answered {
    std::optional<Ordinal> to;  // as in the Sending
    std::string address;
    OtherServer from = {};
    std::optional<consensus::Receipt> receipt = {};  // absent: none came, or it is malformed
};

// Of the agent, a command or a machine that joins. It ends once, in Effects::ended.
struct Requested {
    consensus::Request request;
};
struct AddressLearned {
    Ordinal replica;  // may be this server's
    std::string address;
};
// What the server remembers of the others outside of its directory, which may have gone back.
struct OthersRecalled {
    consensus::GrowthCounts growth = {};
    std::vector<std::string> addresses = {};
    bool operator==(const OthersRecalled&) const = default;
};
struct SeekIsDue {};  // `seek_period` after the last seek has ended
struct MemberProbed {
    MemberId voter;  // 0: the member does not serve as one
};
// The files that the agent reads are written, with a state that a majority has confirmed.
struct Published {
    AgentStart start;
};
struct StopAsked {};
struct ReloadAsked {};
struct ChildrenStopped {};

using Input = std::variant<Woken, AcceptorLoaded, Synced, Called, Answered, Requested,
                           AddressLearned, OthersRecalled, SeekIsDue, MemberProbed, MachineSeen,
                           Published, StopAsked, ReloadAsked, ChildrenStopped>;

// ---- effects

// Each ends with one input Answered, at the latest after `batch_deadline`.
struct Sending {
    std::optional<Ordinal> to;  // absent: it seeks, and `address` may be a name or a URL
    std::string address;
    consensus::MessageBatch batch;
};

struct CallAnswer {
    Rule rule;
    std::optional<consensus::Receipt> receipt = {};  // absent: the call is refused
};

// What the caller must do, in this order.
struct Effects {
    // Write Node::participant's acceptor to the disk, and give the input Synced before any other.
    // All else is held back until then, and comes with the effects of that input.
    bool must_sync = false;
    std::optional<JournalEntry> entry = {};
    std::vector<std::string> warnings = {};
    std::vector<Sending> sendings = {};
    std::vector<Command> commands = {};
    std::vector<consensus::RequestEnded> ended = {};
    std::optional<CallAnswer> answer = {};  // for the input Called
    bool must_load = false;                 // give the input AcceptorLoaded, or else Synced
};

// ---- the state

// What the process of a server starts with.
struct Start {
    consensus::ServerName self;
    consensus::Addresses addresses = {};
    bool stands_alone = false;
    consensus::ServerName given_up_by = {};
    std::uint64_t boot = 0;               // random
    std::string advertised = {};          // as in a Greeting
    std::vector<std::string> doors = {};  // that a person has named
    Epoch control_plane = {};
};

// Only the functions of core/server change a Node.
struct Node {
    Node(Start start, Instant first);

    // At most one batch is on its way to each server, so one that hangs delays no other.
    struct Outbox {
        std::vector<consensus::Message> waiting;
        bool is_under_way = false;
        Instant sends_list_at;  // not before this
    };

    std::uint64_t boot;
    std::string advertised;
    std::vector<std::string> doors;
    Instant started_at;
    Instant now;
    Instant wake_at;

    OwnStanding standing;
    Facts facts;
    std::optional<consensus::Participant> participant;  // absent while the disk takes no writes
    consensus::Contacts contacts;
    consensus::OriginalMachine original;
    consensus::UnlistedCallers unlisted;
    OthersRecalled others;
    std::string other_side;  // the address at which the other side of a split was last seen
    Instant other_side_seen_at;
    SmallMap<Ordinal, Outbox> outboxes;
    std::vector<consensus::RequestId> requests;  // that have not ended

    consensus::Ready ready;  // of the participant, for the present input
    Effects effects;         // so far, for the present input
};

Effects step(Node& node, const Input& input, Instant now);

// ---- what may be asked at any time

Agreement agreement_of(const Node& node);
// Null until a majority has confirmed the state in this life.
const consensus::SharedState* state_of(const Node& node);
consensus::ServerView view_of(const Node& node, const consensus::ViewRequest& request, Instant now);
// Whether the process of a migration may run, if this server has begun one.
bool may_migrate(const Node& node, Instant now);

}  // namespace quorate::server
