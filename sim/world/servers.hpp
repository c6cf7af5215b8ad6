// The store of a world without a host. Each agent takes part in the product's consensus
// (core/consensus), keeps its acceptor on its volume, and sends its messages over the network that
// the etcds use. World::store only mirrors what was chosen, for the oracles and for starting and
// stopping the machines.
//
// A founder that went back to when it was the only acceptor, and that no other agent reaches, goes
// on alone: the cluster is split. Of its side only the consensus is run, not its etcd. After a
// while a person keeps the other side and wipes its volume, as docs/servers/failures.md says.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/consensus/participant.hpp"
#include "sim/kernel/kernel.hpp"
#include "sim/world/network.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

class Servers : private PartOfWorld {
  public:
    explicit Servers(World& world) : PartOfWorld(world) {}

    void found();  // a person founds the cluster on the volume of replica 0
    void found(const consensus::Acceptor& first);  // or adopts its first member
    void start(std::uint8_t o);                    // a life of its agent begins
    void happen(const Happening& what);
    // Agent::store_answered gets the outcome, unless `id` is that of a request that is not awaited.
    static constexpr consensus::RequestId unawaited{UINT64_MAX};
    void submit(std::uint8_t o, consensus::RequestId id, consensus::Change change, Span within);
    void note_voter(std::uint8_t o, MemberId voter);
    const consensus::Participant& of(std::uint8_t o) const { return *servers_[o].participant; }

    // What a person does. Each returns false if no agent could be asked.
    bool scale(std::uint32_t replicas);
    bool give_up();  // gives up the acceptors that an agent misses

    // The truth, which no agent can see as a whole.
    const consensus::SharedState& newest() const { return newest_.state; }
    bool is_acceptor(std::uint8_t o) const;
    bool reaches_quorum(std::uint8_t o) const;
    bool knows_the_newest(std::uint8_t o) const;
    bool has_lost_its_quorum() const;  // too few acceptors are left on the desired machines
    // A server that refuses what another has chosen, because that one seems to have gone on alone.
    // That happens when a person brings back volumes of two histories.
    std::optional<std::uint8_t> split_off() const;
    std::string why_not_steady() const;
    std::optional<std::string> parked(std::uint8_t o) const;

  private:
    struct Server {
        std::optional<consensus::Participant> participant;
        std::optional<consensus::SharedState> shown;  // to its agent, in this life
        Instant wake_at;
        std::uint64_t wake_guard = 0;
    };
    struct MessageInTransit {
        consensus::Message message;
        std::uint8_t from = 0;
        bool free = true;
    };

    void carry_out(std::uint8_t o, consensus::Ready ready);
    bool goes_on_alone(std::uint8_t o, const consensus::Proposal& chosen) const;
    void note_chosen(std::uint8_t o, const consensus::Proposal& chosen);
    void wake(std::uint8_t o);
    bool sync(std::uint8_t o);
    void send(std::uint8_t from, std::uint8_t to, const consensus::Message& message);
    void deliver(const Happening& what);
    void show(std::uint8_t o);
    void mirror(const consensus::Proposal& chosen);
    bool is_on_its_volume(const consensus::AcceptorName& name) const;

    std::array<Server, Network::size> servers_;
    std::vector<MessageInTransit> in_transit_;
    consensus::Proposal newest_;  // that any agent knows to be chosen
};

}  // namespace quorate::sim
