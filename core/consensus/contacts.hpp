// What one server knows of the others: where each is, and whether it takes part in the same
// consensus. An address is no identity. It is learned from a caller that proves to be that server,
// and passed on, so one known address is enough to find all servers again.
//
// Instants come from a clock that never jumps.
#pragma once

#include <string>

#include "core/base/small_map.hpp"
#include "core/consensus/participant.hpp"
#include "core/consensus/roster.hpp"

namespace quorate::consensus {

using Addresses = SmallMap<Ordinal, std::string>;  // IP addresses

// It comes with everything that a server sends to another.
struct Greeting {
    ServerName server;
    std::uint64_t boot = 0;      // random for each life of its process
    std::uint64_t give_ups = 0;  // of the proposal that it has accepted
    std::string address;         // at which it wants to be reached; empty: where this comes from
    std::uint64_t reconfigurations = 0;  // of the proposal that it has accepted
};

// Only the messages of a server that is welcome may reach the Participant.
enum class Reception : std::uint8_t {
    welcome,
    removed,    // it must stop, and set its data aside
    duplicate,  // it runs on another machine too, and two acceptors must never share a name
    split,      // a person has given this server up, but it has a quorum of its own
    unlisted,   // its key is not in the receiver's list; it may send a newer proposal
};

// The state of the server that receives a greeting.
struct OwnSide {
    const SharedState* state = nullptr;  // Participant::state()
    std::uint64_t give_ups = 0;
    // It has a quorum without the sender's side, or had one when they first met. Its etcd may have
    // acknowledged writes that the other side lacks, so only a person can choose.
    bool stands_alone = false;
    const Acceptor* acceptor = nullptr;  // as stored; unlike `state`, known right after a start
};

class Contacts {
  public:
    Contacts(Ordinal self, Addresses remembered, Instant now);

    const Addresses& addresses() const { return addresses_; }  // the own one too
    Addresses working_addresses(Instant now) const;
    bool answers(Ordinal replica, Instant now) const;
    // Since its last welcome greeting, or else since this server has started.
    Span silence_of(Ordinal replica, Instant now) const;

    // `seen_at`: the other end of the connection.
    Reception meet(const Greeting& from, const std::string& seen_at, const OwnSide& own,
                   Instant now);
    // Takes the addresses of those servers that do not answer here.
    void learn_addresses(const Addresses& working_for_another, Instant now);
    void own_address_is(const std::string& address) { addresses_[self_] = address; }
    void forget_unlisted(const SharedState& state, Instant now);

  private:
    struct Contact {
        std::uint64_t boot = 0;
        std::uint64_t admission = 0;
        Instant greeted_at;
        Instant address_worked_at;
    };

    Ordinal self_;
    Instant started_at_;
    Addresses addresses_;
    SmallMap<Ordinal, Contact> contacts_;
};

// The answer to a greeting whose sender has no listed key. Nothing in that greeting is believed, so
// it changes nothing here.
Reception reception_of_unlisted(const Greeting& from, const OwnSide& own);

// Callers with a certificate of the cluster's CA and without a listed key. A server that was just
// removed is one of them, but it gives its true name, and stops when it is answered.
class UnlistedCallers {
  public:
    // `is_removed_server`: it calls by the name that it had before its removal.
    void note(const std::string& address, bool is_removed_server, Instant now);
    // The address of one that has lately given another name, or kept calling; empty: none has.
    std::string suspect(Instant now) const { return now < suspected_until_ ? suspect_ : ""; }

  private:
    Instant first_call_;  // of those that have followed each other closely
    Instant last_call_;
    std::string suspect_;
    Instant suspected_until_;
};

// Another machine that runs as this server, as a server without a quorum comes to know it.
class OriginalMachine {
  public:
    // For each answer Reception::duplicate. `is_first_hand`: that machine itself has given it.
    void note(const std::string& address, bool is_first_hand, Instant now);

    // It may also be this machine before a change of its address.
    bool may_run(Instant now) const;
    // This server then greets only that machine. A server that has just started, or was cut off,
    // takes whichever of the two greets it first, and would refuse the original from then on.
    bool is_confirmed(Instant now) const;
    const std::string& address() const { return address_; }

  private:
    std::string address_;
    Instant reported_until_;
    Instant confirmed_until_;
};

// Whether a server acts on the answer that it is removed. A side that was given up may have
// removed it since, and has no say.
bool removal_counts(const Greeting& by, const OwnSide& own);

// Whether this server must stop its etcd: the sender's side has given this one up, and has begun
// `epoch` without it. False if this side may have given the sender up as well, or has removed it.
bool is_given_up_by(const Greeting& by, Epoch epoch, const OwnSide& own);

// That lasts until a person removes the sender from this side, or lets it join anew.
bool is_desired(const SharedState& state, ServerId server);

}  // namespace quorate::consensus
