// The servers of a world without a host. Each is a process of its own that runs the product's step
// (core/server), keeps its acceptor on its volume, starts and kills its agent, and calls the others
// by their addresses over the network that the etcds use. World::store only mirrors what was
// chosen, for the oracles and for switching the machines on and off.
//
// A person lists the servers that are desired, as `quorate up` does, so a machine whose volume is
// lost keeps its name. servers_person.cpp has what that person does.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/server/step.hpp"
#include "sim/kernel/kernel.hpp"
#include "sim/world/disk.hpp"
#include "sim/world/network.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

enum class StopUrgency : std::uint8_t;

class Servers : private PartOfWorld {
  public:
    explicit Servers(World& world) : PartOfWorld(world) {}

    void happen(const Happening& what);

    // The unit of a machine. It runs a server as soon as the machine has the name of one.
    void switch_on(std::uint8_t o);
    bool switch_off(std::uint8_t o);  // false: it was off
    bool is_on(std::uint8_t o) const { return machines_[o].is_on; }
    void ask_to_stop(std::uint8_t o, StopUrgency urgency);
    void agent_ended(std::uint8_t o);

    // For the agent. Agent::store_answered gets the outcome of a request, unless it is `unawaited`.
    static constexpr consensus::RequestId unawaited{UINT64_MAX - 1};
    void submit(std::uint8_t o, consensus::RequestId id, consensus::Change change, Span within);
    void note_voter(std::uint8_t o, MemberId voter);
    void agent_started(std::uint8_t o);
    const consensus::SharedState* state_at(std::uint8_t o) const;  // nullptr: it has none
    bool holds_lease(std::uint8_t o, Fence fence, Instant until) const;

    // Faults. Each returns false if it does not apply.
    bool crash(std::uint8_t o);  // its agent ends with it, and its etcd runs on
    void freeze(std::uint8_t o, bool frozen) { machines_[o].is_frozen = frozen; }
    bool move_address(std::uint8_t o);
    // A copy of the machine starts in the network of `beside`. It has no etcd, and a person
    // switches it off as soon as it would start an agent.
    bool copy(std::uint8_t o, std::uint8_t beside);
    void end_copy();

    // What a person does (servers_person.cpp). A bool is false if no server could be asked.
    void found();                                  // on the volume of replica 0
    void found(const consensus::Acceptor& first);  // by adopting its first member
    void forget(std::uint8_t o);                   // the machine is no server any more
    void tend();                                   // twice a second
    bool scale(std::uint32_t replicas);
    bool begin_take_over(std::uint8_t o);
    // From the fault "take over" until one side is left. The oracles follow one side, so meanwhile
    // no fault destroys data, and no person changes the cluster otherwise.
    bool is_split() const { return is_split_; }
    bool give_up();  // the servers that one of them misses

    // The truth, which no server can see as a whole (servers_truth.cpp).
    const consensus::SharedState& newest() const { return newest_.state; }
    bool is_acceptor(std::uint8_t o) const;
    bool reaches_quorum(std::uint8_t o) const;
    bool knows_the_newest(std::uint8_t o) const;
    bool has_lost_its_quorum() const;  // too few acceptors are left on the desired machines
    // The server has a majority on the other side of a split: it was given up, or its disk went
    // back to when it was the only one. The oracles follow one side, and ask only S29 of the other.
    bool is_apart(std::uint8_t o) const;
    // Its etcd belongs to that side. A server that has followed the other side may still run it.
    bool etcd_is_apart(std::uint8_t o) const;
    bool writes_are_given_up(std::uint8_t via) const;
    bool holds_lease_of_another_side(std::uint8_t o, Fence fence) const;
    // The side that gave this server up has begun a later epoch, and has long been in its reach.
    bool must_have_stopped(std::uint8_t o) const;
    // A server that refuses what another has chosen, because that one seems to have gone on alone.
    // That happens when a person brings back volumes of two histories.
    std::optional<std::uint8_t> split_off() const;
    // Its volume went back to when it was the only acceptor, and no other server could object.
    bool went_on_alone(std::uint8_t o) const;
    // The state went back to before a server that runs was admitted, or became the only one.
    bool some_is_newer_than_the_state() const;
    // A machine that has met its copy waits for that copy to stay silent: it cannot know which of
    // the two is the original.
    bool some_takes_itself_for_a_copy() const;
    std::string why_not_steady() const;
    std::optional<std::string> parked(std::uint8_t o) const;

  private:
    static constexpr std::uint8_t copy_slot = Network::size;

    struct Machine {
        bool is_on = false;
        bool is_frozen = false;
        std::uint32_t moves = 0;  // to another address
        // What outlasts the loss of its volume.
        std::optional<ServerFiles> last_files;
        server::OthersRecalled memory;

        std::optional<server::Node> node;  // absent: no process runs
        std::uint64_t life = 0;
        std::uint64_t entropy = 0;                        // of its participant
        Instant starts_at;                                // after a crash
        std::map<consensus::RequestId, Instant> awaited;  // by the agent, each until then
        Instant started_at;
        Instant wake_at;
        consensus::Ballot round;  // the last one that it has begun
        consensus::Rank chosen;   // by the last of its rounds
        std::optional<consensus::SharedState> published;
        Instant epoch_published_at;
        std::optional<Instant> split_since;  // as it reports that

        bool agent_is_allowed = false;
        std::uint32_t agent_failures = 0;
        Instant agent_started_at;
        StopUrgency urgency = {};
        // When a batch of each other machine was last welcome here, in this life.
        std::array<Instant, Network::size> welcomed_at = {};
    };
    struct MachineCopy {
        std::uint8_t of;
        std::uint8_t beside;
        Volume volume;
        Instant answered_at;  // by its original
    };
    // A batch on its way, and then its receipt.
    struct Call {
        bool is_free = true;
        bool is_awaited = true;  // false: the network has repeated it
        std::uint8_t from = 0;
        std::uint64_t life = 0;
        Instant sent_at;
        server::OtherServer caller;
        consensus::MessageBatch batch;
        server::Answered answer;
    };

    // servers.cpp
    Volume& volume_of(std::uint8_t slot);
    std::uint8_t replica_of(std::uint8_t slot) const;
    void start(std::uint8_t slot);
    void load(std::uint8_t slot);
    void end(std::uint8_t slot);
    std::optional<server::CallAnswer> take(std::uint8_t slot, const server::Input& input);
    bool sync(std::uint8_t slot);
    void follow_rounds(std::uint8_t slot);
    void publish(std::uint8_t slot);
    void carry_out(std::uint8_t slot, server::Command command);
    void abandon_overdue_requests(std::uint8_t o);
    void start_agent(std::uint8_t o);
    void later(std::uint8_t slot, Kind kind, Span after, std::uint32_t payload);

    // servers_network.cpp
    std::string address_of(std::uint8_t slot) const;
    std::optional<std::uint8_t> slot_at(const std::string& address) const;
    bool linked(std::uint8_t a, std::uint8_t b) const;
    std::uint32_t new_call(Call call);
    Span delay_from(std::uint8_t slot);
    void send(std::uint8_t from, server::Sending sending);
    void deliver(std::uint32_t index);
    void check_welcome(const Call& call, std::uint8_t to);
    void answer(std::uint32_t index);

    // servers_person.cpp
    void list_next_server();
    void hand_out_names(const consensus::Proposal& chosen);
    void take_over(std::uint8_t o);
    bool split_goes_on() const;
    std::vector<std::uint8_t> side_that_leaves(std::vector<std::uint8_t> apart) const;
    void choose_a_side();

    // servers_truth.cpp
    bool has_a_majority_of_its_own(std::uint8_t o) const;
    void note_side(std::uint8_t o);
    void note_chosen(std::uint8_t o, const consensus::Proposal& chosen);
    bool goes_on_alone(std::uint8_t o, const consensus::Proposal& chosen) const;
    bool is_behind_a_living_side(const consensus::Proposal& accepted) const;
    void mirror(const consensus::Proposal& chosen);
    bool is_on_its_volume(const consensus::AcceptorName& name) const;
    bool answers(std::uint8_t o) const { return machines_[o].node && !machines_[o].is_frozen; }
    bool knows_address(std::uint8_t o, std::uint8_t other) const;
    const consensus::Participant* participant_of(std::uint8_t o) const;

    std::array<Machine, Network::size + 1> machines_;
    std::optional<MachineCopy> copy_;
    std::vector<Call> calls_;
    consensus::Proposal newest_;  // that any server of the followed side knows to be chosen
    // The keys of the servers through which a person has asked to list others, by the new ids.
    std::map<consensus::ServerId, consensus::KeyChain> sponsors_;
    std::uint64_t last_id_ = 0;
    Instant lists_at_;  // the person has asked to list a server, and waits until then
    bool is_split_ = false;
    std::uint64_t give_ups_before_split_ = 0;
    Epoch epoch_before_split_;
    ClusterId cluster_before_split_;
    std::array<bool, Network::size> has_approved_ = {};  // in the present fault "take over"
};

}  // namespace quorate::sim
