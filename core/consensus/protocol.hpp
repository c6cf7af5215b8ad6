// All that is sent to a server, and its answers. core/wire/consensus.hpp writes these structs as
// protobuf, field by field, so fields and alternatives are only ever appended.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/consensus/contacts.hpp"
#include "core/model/policy.hpp"

namespace quorate::consensus {

// ---- between servers

struct Posted {
    Message message;
};
// The answers to its messages come in a batch of their own.
struct MessageBatch {
    Greeting from;
    std::vector<Posted> messages;
};
struct Receipt {
    Greeting from;
    Reception reception = Reception::welcome;
    Addresses working;  // Contacts::working_addresses()
    Epoch epoch = {};   // of its record; only for a sender that knows of fewer give-ups
};

// ---- from a machine that wants to join

// A Packet with a proof that its sender has the token (adapters/server/peers/token.hpp).
struct Proven {
    Instant token_ends;  // wall time; 0: it is the long-lived token
    std::string packet;
    std::string proof;  // empty in the answer to a sender with another token
};
struct Hello {
    std::uint64_t nonce = 0;
};
struct HelloReply {
    std::uint64_t boot = 0;  // by this a machine recognizes itself
    std::string cluster;     // its name; empty: this machine waits for a cluster too
    ServerKey key;           // of the server that answers
    Instant wall;
    bool serves = false;                       // so all its ports are open
    Addresses others = {};                     // of the other acceptors that answer it
    std::vector<ReplicaAddress> members = {};  // of its servers, if the cluster is an adopted one
};
struct JoinRequest {
    std::string name;
    ServerId id;
    std::string address;  // as in a Greeting
    Version etcd;
    std::vector<std::string> settings;          // KEY=VALUE, as a person gave them
    std::optional<SetClaim> handover = {};      // of a machine with a member of an adopted cluster
    std::optional<ReplicaAddress> member = {};  // of a new member, as its owner's unit has it
    bool is_unattended = false;                 // as in an Applicant
};
struct JoinReply {
    std::string refusal;  // empty: the change is made
    bool is_passing = false;
    std::optional<Proposal> chosen = {};  // only for a machine whose key it lists
    Addresses addresses = {};
    std::string certificates = {};  // PEM: the KeyChain of that key
};

// ---- from the agent and from commands on the same machine

struct ChangeRequest {
    Change change;
    Span within;
};
struct ChangeReply {
    std::variant<Done, Refused, Unknown> outcome;
    std::optional<SharedState> state;  // the newest that is known afterwards
};
// Asks for a ServerView, at once.
struct ViewRequest {
    Fence fence;
    Span margin;
};
struct ServerView {
    ServerName self;
    std::optional<SharedState> state;  // as accepted here
    bool is_confirmed = false;         // by a quorum, in this life
    bool holds_lease = false;          // with the fence and the margin of the request
    std::vector<Ordinal> missing;      // Participant::missing()
    Addresses addresses;
    std::vector<Ordinal> answering;  // with this server
    std::string original_at;         // not empty: this machine is a copy of the one there
    std::string split_from;          // not empty: a server there belongs to the other side
    std::vector<Ordinal> acceptors;
    std::optional<Ordinal> given_up_by = {};  // is_given_up_by()
    std::string unlisted_caller = {};         // UnlistedCallers::suspect()
};

struct Packet {
    std::variant<MessageBatch, Receipt, Proven, Hello, HelloReply, JoinRequest, JoinReply,
                 ChangeRequest, ChangeReply, ViewRequest, ServerView>
        body;
};

}  // namespace quorate::consensus
