// What the world knows about its servers, for the oracles: which proposal is the newest, which side
// of a split they follow, and whether the servers can agree.
#include <algorithm>
#include <utility>

#include "sim/world/servers.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// For a call that hangs, the restart of the agent, and the stop of its etcd.
constexpr Span given_up_side_stops_within = seconds(20);

}  // namespace

const consensus::Participant* Servers::participant_of(std::uint8_t o) const {
    const auto& node = machines_[o].node;
    return node && node->participant ? &*node->participant : nullptr;
}

bool Servers::is_apart(std::uint8_t o) const {
    const auto& files = world_.volumes[o].server;
    const auto& stored = world_.volumes[o].acceptor;
    return files && files->is_apart && stored && stored->accepted;
}

bool Servers::etcd_is_apart(std::uint8_t o) const {
    if (is_apart(o)) return true;
    const auto& record = newest_.state.record;
    const EtcdData* data = world_.cluster.data(o);
    return is_split_ && record && (record->rebuild || epoch_before_split_ < record->epoch) &&
           data != nullptr && data->cluster == cluster_before_split_ &&
           world_.cluster.process(o).life != Life::down;
}

// Until the rebuild, the quorum of the former cluster consists of members that were given up.
bool Servers::writes_are_given_up(std::uint8_t via) const {
    return is_apart(via) || (is_split_ && give_ups_before_split_ < newest_.rank.give_ups &&
                             world_.cluster.data(via)->cluster == cluster_before_split_);
}

// The store mirrors the lease of one side, and follows the other only from its next proposal.
bool Servers::holds_lease_of_another_side(std::uint8_t o, Fence fence) const {
    const auto& stored = world_.volumes[o].acceptor;
    if (!stored || !stored->accepted || stored->accepted->rank.give_ups == newest_.rank.give_ups)
        return false;
    const auto& lease = stored->accepted->state.lease;
    return lease.holder == Ordinal{o} && lease.fence == fence;
}

// Once the volumes of the newest side are all lost, the oracles follow the other one.
bool Servers::is_behind_a_living_side(const consensus::Proposal& accepted) const {
    const auto is_behind = [&](const consensus::Proposal& other) {
        return accepted.rank.give_ups < other.rank.give_ups ||
               is_from_before_others_joined(accepted, growth_of(other));
    };
    if (!is_behind(newest_)) return false;
    for (std::uint8_t o = 0; o < Network::size; ++o)
        if (const auto& stored = world_.volumes[o].acceptor;
            world_.desires(o) && stored && stored->accepted && is_behind(*stored->accepted))
            return true;
    return false;
}

bool Servers::has_a_majority_of_its_own(std::uint8_t o) const {
    const auto& node = machines_[o].node;
    return node && agreement_of(*node).has_majority &&
           std::ranges::none_of(newest_.acceptors, [&](const consensus::AcceptorName& name) {
               return name.replica != Ordinal{o} && node->participant->quorum_needs(name.replica);
           });
}

bool Servers::went_on_alone(std::uint8_t o) const {
    return is_apart(o) &&
           is_from_before_others_joined(*world_.volumes[o].acceptor->accepted, growth_of(newest_));
}

bool Servers::some_is_newer_than_the_state() const {
    return std::ranges::any_of(machines_, [&](const Machine& machine) {
        if (!machine.node) return false;
        const bool trusts_only_itself = newest_.rank.give_ups > 0 &&
                                        state_of(*machine.node) == nullptr && machine.last_files &&
                                        machine.last_files->list.keys.size() == 1;
        return trusts_only_itself || newest_.state.admissions < machine.node->facts.self.admission;
    });
}

void Servers::note_side(std::uint8_t o) {
    Volume& volume = world_.volumes[o];
    if (volume.server && volume.acceptor && volume.acceptor->accepted) {
        const consensus::Proposal& accepted = *volume.acceptor->accepted;
        bool& is_apart = volume.server->is_apart;
        if (!is_behind_a_living_side(accepted))
            is_apart = false;
        else if (!is_apart && accepted.rank.give_ups < newest_.rank.give_ups)
            is_apart = is_split_ || has_a_majority_of_its_own(o);
    }
    world_.cluster.set_apart(o, etcd_is_apart(o));
}

// If another server could have reached it in time, going on is its own fault, which S26 reports.
bool Servers::goes_on_alone(std::uint8_t o, const consensus::Proposal& chosen) const {
    if (!is_from_before_others_joined(chosen, growth_of(newest_)) ||
        !is_behind_a_living_side(chosen))
        return false;
    const Instant since = machines_[o].started_at;
    for (std::uint8_t other = 0; other < Network::size; ++other) {
        const auto& stored = world_.volumes[other].acceptor;
        if (other == o || !world_.desires(other) || !stored || !stored->accepted ||
            !is_from_before_others_joined(chosen, growth_of(*stored->accepted)))
            continue;
        // A call that was under way when the link came back may hang until its deadline.
        const Instant before = since - server::batch_deadline;
        if (answers(other) && machines_[other].started_at <= since && knows_address(other, o) &&
            world_.network.linked(o, other) && world_.network.linked_since(o, other) <= before &&
            world_.faults.none_active())
            return false;
    }
    return true;
}

void Servers::note_chosen(std::uint8_t o, const consensus::Proposal& chosen) {
    std::optional<ServerFiles>& files = world_.volumes[o].server;
    if (files && !files->is_apart && goes_on_alone(o, chosen)) {
        world_.say("replica " + std::to_string(int{o}) + " goes on alone");
        files->is_apart = true;
        world_.cluster.set_apart(o, true);
    }
    if (!is_apart(o) && world_.oracles.agreement().chosen(o, chosen)) mirror(chosen);
}

void Servers::mirror(const consensus::Proposal& chosen) {
    const consensus::SharedState before = std::exchange(newest_, chosen).state;
    const consensus::SharedState& state = newest_.state;
    world_.store.desired = state.desired;
    world_.store.record = state.record;
    if (state.lease != before.lease)
        world_.store.mirror_lease(state.lease.holder, state.lease.fence,
                                  world_.kernel.now + state.lease.ttl);
    if (world_.oracles.agreement().went_back()) world_.oracles.record_changed();
    if (state.record && state.record != before.record) world_.oracles.recorded(*state.record);
    if (state.servers == before.servers) return;
    lists_at_ = {};
    hand_out_names(newest_);
}

bool Servers::must_have_stopped(std::uint8_t o) const {
    const consensus::Proposal& own = *world_.volumes[o].acceptor->accepted;
    const Instant since = world_.kernel.now - given_up_side_stops_within;
    // A side that has made a take-over of its own may have given the other up as well.
    if (own.rank.give_ups != 0 || newest_.rank.give_ups == 0 || !own.state.record ||
        !newest_.state.record || newest_.state.record->epoch <= own.state.record->epoch ||
        !world_.faults.none_active() || world_.faults.last_at() > since)
        return false;
    return std::ranges::any_of(newest_.acceptors, [&](const consensus::AcceptorName& name) {
        const auto other = static_cast<std::uint8_t>(name.replica.value);
        return reaches_quorum(other) && knows_the_newest(other) &&
               machines_[other].epoch_published_at <= since &&
               consensus::is_desired(own.state, machines_[other].node->facts.self.id);
    });
}

bool Servers::is_on_its_volume(const consensus::AcceptorName& name) const {
    const auto o = static_cast<std::uint8_t>(name.replica.value);
    const auto& stored = world_.volumes[o].acceptor;
    return stored && stored->name == name && !is_apart(o);
}

bool Servers::is_acceptor(std::uint8_t o) const {
    return std::ranges::count(newest_.acceptors, Ordinal{o}, &consensus::AcceptorName::replica) > 0;
}

bool Servers::knows_address(std::uint8_t o, std::uint8_t other) const {
    const std::string* known = machines_[o].node->contacts.addresses().find(Ordinal{other});
    return known != nullptr && *known == address_of(other);
}

bool Servers::reaches_quorum(std::uint8_t o) const {
    if (!answers(o) || is_apart(o) || participant_of(o) == nullptr) return false;
    consensus::AcceptorSet reached = newest_.acceptors;
    std::erase_if(reached, [&](const consensus::AcceptorName& name) {
        const auto other = static_cast<std::uint8_t>(name.replica.value);
        return !is_on_its_volume(name) || !answers(other) || participant_of(other) == nullptr ||
               machines_[other].node->standing.copy != server::Copy::unsuspected ||
               !world_.network.linked(o, other) || !knows_address(o, other) ||
               !knows_address(other, o);
    });
    return consensus::is_majority(reached, newest_.acceptors);
}

bool Servers::knows_the_newest(std::uint8_t o) const {
    return machines_[o].published == newest_.state;
}

// A change of the acceptors that was left unfinished needs the new ones as well.
bool Servers::has_lost_its_quorum() const {
    consensus::AcceptorSet left;
    const consensus::Proposal* highest = nullptr;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const auto& stored = world_.volumes[o].acceptor;
        if (!world_.desires(o) || !stored || stored->name.replica != Ordinal{o}) continue;
        left.push_back(stored->name);
        if (stored->accepted && (highest == nullptr || highest->rank < stored->accepted->rank))
            highest = &*stored->accepted;
    }
    if (highest == nullptr || !consensus::is_quorum(left, *highest)) return true;
    // All volumes went back. Each server that remembers more waits for a person.
    return std::ranges::any_of(world_.store.desired.ordinals(), [&](Ordinal replica) {
        const consensus::Participant* one =
            participant_of(static_cast<std::uint8_t>(replica.value));
        return one != nullptr && one->went_back() &&
               one->acceptor().accepted->acceptors == highest->acceptors;
    });
}

std::optional<std::uint8_t> Servers::split_off() const {
    if (world_.has_host()) return std::nullopt;
    for (const Ordinal replica : world_.store.desired.ordinals()) {
        const auto& stored = world_.volumes[replica.value].acceptor;
        if (stored && stored->accepted && stored->accepted->rank < newest_.rank &&
            is_from_before_others_joined(newest_, growth_of(*stored->accepted)))
            return static_cast<std::uint8_t>(replica.value);
    }
    return std::nullopt;
}

bool Servers::some_takes_itself_for_a_copy() const {
    return std::ranges::any_of(machines_, [](const Machine& machine) {
        return machine.node && machine.node->standing.copy != server::Copy::unsuspected;
    });
}

// L1: in the end the record survives as many failures as etcd does.
std::string Servers::why_not_steady() const {
    const std::uint32_t wanted = world_.store.desired.size();
    const consensus::AcceptorSet& acceptors = newest_.acceptors;
    if (acceptors.size() != wanted)
        return std::to_string(acceptors.size()) + " acceptors, " + std::to_string(wanted) +
               " desired";
    for (const consensus::AcceptorName& acceptor : acceptors) {
        const auto o = static_cast<std::uint8_t>(acceptor.replica.value);
        if (!world_.desires(o) || !is_on_its_volume(acceptor))
            return "an acceptor is on no desired volume";
        for (const consensus::AcceptorName& other : acceptors)
            if (!machines_[o].node ||
                !knows_address(o, static_cast<std::uint8_t>(other.replica.value)))
                return "server " + std::to_string(int{o}) + " lacks the address of another";
    }
    return {};
}

std::optional<std::string> Servers::parked(std::uint8_t o) const {
    if (machines_[o].is_on && !machines_[o].node && !machines_[o].last_files)
        return "no server that answers can list this machine";
    const consensus::Participant* participant = participant_of(o);
    if (participant == nullptr) return std::nullopt;
    if (!participant->acceptor().accepted) return "no server that answers knows the cluster";
    if (participant->went_back()) return "none of the servers that this one remembers answers";
    if (participant->missing().empty()) return std::nullopt;
    std::string text = "the record cannot be written without the acceptors of replicas";
    for (const Ordinal replica : participant->missing())
        text += " " + std::to_string(replica.value);
    return text;
}

}  // namespace quorate::sim
