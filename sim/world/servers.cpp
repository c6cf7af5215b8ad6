#include "sim/world/servers.hpp"

#include <algorithm>
#include <utility>

#include "core/consensus/roster.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

constexpr Span split_lasts = seconds(20);

consensus::AcceptorName new_acceptor_of(std::uint8_t o, Streams& streams) {
    return {Ordinal{o}, consensus::AcceptorId{streams.draw(o, Purpose::consensus)}};
}

}  // namespace

void Servers::found() {
    world_.volumes[0].acceptor = consensus::founding_acceptor(
        new_acceptor_of(0, world_.kernel.streams), world_.store.desired);
    newest_ = *world_.volumes[0].acceptor->accepted;
}

void Servers::found(const consensus::Acceptor& first) {
    world_.volumes[first.name.replica.value].acceptor = first;
    mirror(*first.accepted);
}

void Servers::start(std::uint8_t o) {
    Streams& streams = world_.kernel.streams;
    std::optional<consensus::Acceptor>& stored = world_.volumes[o].acceptor;
    if (!stored || stored->name.replica != Ordinal{o}) {
        stored = consensus::Acceptor{new_acceptor_of(o, streams), {}, {}};
        world_.volumes[o].split_since.reset();
    }
    world_.oracles.agreement().loaded(*stored);
    Server& server = servers_[o];
    server.participant.emplace(*stored, streams.draw(o, Purpose::consensus), world_.kernel.now);
    server.shown.reset();
    server.wake_at = Instant{};
    carry_out(o, server.participant->wake(world_.kernel.now));
}

void Servers::submit(std::uint8_t o, consensus::RequestId id, consensus::Change change,
                     Span within) {
    const Instant now = world_.kernel.now;
    carry_out(o, servers_[o].participant->submit({id, std::move(change), now + within}, now));
}

void Servers::note_voter(std::uint8_t o, MemberId voter) {
    servers_[o].participant->note_voter(voter);
    carry_out(o, servers_[o].participant->wake(world_.kernel.now));
}

void Servers::happen(const Happening& what) {
    const std::uint8_t o = what.target;
    const Agent& agent = *world_.agents[o];
    if (agent.alive() && agent.frozen()) return world_.kernel.schedule(milliseconds(100), what);
    if (what.kind == Kind::consensus_message) return deliver(what);
    if (agent.alive() && what.guard == servers_[o].wake_guard) wake(o);
}

// Its own rounds stand for the writes of a server that goes on alone, which raise its rank.
void Servers::wake(std::uint8_t o) {
    const std::optional<Instant> split_since = world_.volumes[o].split_since;
    if (!split_since) return carry_out(o, servers_[o].participant->wake(world_.kernel.now));
    if (world_.kernel.now >= *split_since + split_lasts) {
        world_.say("PERSON gives up the server that went on alone");
        return world_.wipe(o);
    }
    for (int round = 0; round < 8 && world_.agents[o]->alive(); ++round)
        submit(o, unawaited, consensus::Read{}, seconds(1));
}

// If another agent could have reached it in time, going on is its own fault, which S5 reports.
bool Servers::goes_on_alone(std::uint8_t o, const consensus::Proposal& chosen) const {
    if (!is_from_before_others_joined(chosen, growth_of(newest_))) return false;
    const Instant since = world_.agents[o]->runs_since();
    bool is_contradicted = false;
    for (std::uint8_t other = 0; other < Network::size; ++other) {
        const auto& stored = world_.volumes[other].acceptor;
        if (other == o || !world_.desires(other) || !stored || !stored->accepted ||
            !is_from_before_others_joined(chosen, growth_of(*stored->accepted)))
            continue;
        is_contradicted = true;
        const Agent& agent = *world_.agents[other];
        if (agent.alive() && !agent.frozen() && agent.runs_since() <= since &&
            world_.network.linked(o, other) && world_.network.linked_since(o, other) <= since &&
            world_.network.weather == Network::Weather{} &&
            world_.cluster.medium(other).slow == Span{})
            return false;
    }
    return is_contradicted;
}

void Servers::deliver(const Happening& what) {
    const std::uint8_t o = what.target;
    MessageInTransit& sent = in_transit_[what.payload];
    sent.free = true;
    if (!world_.agents[o]->alive() || !world_.network.linked(sent.from, o)) return;
    if (world_.volumes[o].split_since) return;  // consensus::Reception::split
    carry_out(
        o, servers_[o].participant->receive(Ordinal{sent.from}, sent.message, world_.kernel.now));
}

void Servers::carry_out(std::uint8_t o, consensus::Ready ready) {
    if (ready.must_sync && !sync(o)) return world_.agents[o]->die();
    for (const consensus::Envelope& envelope : ready.messages) {
        if (envelope.to) {
            send(o, static_cast<std::uint8_t>(envelope.to->value), envelope.message);
            continue;
        }
        if (std::holds_alternative<consensus::Prepare>(envelope.message))
            world_.oracles.agreement().round_begins(o);
        if (const auto* chosen = std::get_if<consensus::Chosen>(&envelope.message))
            note_chosen(o, chosen->proposal);
        for (std::uint8_t to = 0; to < Network::size; ++to)
            if (to != o) send(o, to, envelope.message);
    }
    if (!world_.volumes[o].split_since) show(o);
    for (consensus::RequestEnded& ended : ready.ended)
        if (ended.id != unawaited) world_.agents[o]->store_answered(std::move(ended));
    Server& server = servers_[o];
    const Instant at = server.participant->wake_at();
    if (at == std::exchange(server.wake_at, at)) return;
    Happening wake;
    wake.kind = Kind::consensus_wake;
    wake.target = o;
    wake.guard = ++server.wake_guard;
    world_.kernel.schedule(at - world_.kernel.now, wake);
}

void Servers::note_chosen(std::uint8_t o, const consensus::Proposal& chosen) {
    std::optional<Instant>& split_since = world_.volumes[o].split_since;
    if (!split_since && goes_on_alone(o, chosen)) {
        world_.say("replica " + std::to_string(int{o}) + " goes on alone");
        split_since = world_.kernel.now;
    }
    if (!split_since && world_.oracles.agreement().chosen(o, chosen)) mirror(chosen);
}

bool Servers::sync(std::uint8_t o) {
    if (!world_.agents[o]->can_sync()) return false;
    world_.volumes[o].acceptor = of(o).acceptor();
    world_.oracles.agreement().synced(of(o).acceptor());
    return true;
}

// Harsher than TCP: each message is lost, delayed or repeated by itself.
void Servers::send(std::uint8_t from, std::uint8_t to, const consensus::Message& message) {
    if (!world_.agents[to]->alive() || !world_.network.linked(from, to)) return;
    Streams& streams = world_.kernel.streams;
    const Network::Weather& weather = world_.network.weather;
    if (streams.chance(from, Purpose::consensus, weather.lost)) return;
    // The file of an acceptor is replaced with two syncs.
    const Span most = milliseconds(5) + weather.later + world_.cluster.medium(from).slow * 2;
    for (int left = streams.chance(from, Purpose::consensus, weather.twice) ? 2 : 1; left > 0;
         --left) {
        auto sent = std::ranges::find(in_transit_, true, &MessageInTransit::free);
        if (sent == in_transit_.end()) sent = in_transit_.emplace(sent);
        sent->message = message;
        sent->from = from;
        sent->free = false;
        Happening arrives;
        arrives.kind = Kind::consensus_message;
        arrives.target = to;
        arrives.payload = static_cast<std::uint32_t>(sent - in_transit_.begin());
        world_.kernel.schedule(streams.between(from, Purpose::consensus, milliseconds(1), most),
                               arrives);
    }
}

void Servers::show(std::uint8_t o) {
    const consensus::SharedState* state = of(o).state();
    std::optional<consensus::SharedState>& shown = servers_[o].shown;
    if (state == nullptr || shown == *state) return;
    Agent& agent = *world_.agents[o];
    if (!shown || shown->desired != state->desired) agent.post(DesiredSeen{state->desired});
    if (!shown || shown->record != state->record) agent.post(RecordSeen{state->record, {}});
    shown = *state;
}

void Servers::mirror(const consensus::Proposal& chosen) {
    const consensus::SharedState before = std::exchange(newest_, chosen).state;
    const consensus::SharedState& state = chosen.state;
    world_.store.desired = state.desired;
    world_.store.record = state.record;
    if (state.lease != before.lease)
        world_.store.mirror_lease(state.lease.holder, state.lease.fence,
                                  world_.kernel.now + state.lease.ttl);
    if (world_.oracles.agreement().went_back()) world_.oracles.record_changed();
    if (state.record && state.record != before.record) world_.oracles.recorded(*state.record);
}

// Servers have no pause, so 0 stands for the removal of one that is not the highest. A person never
// removes the last server.
bool Servers::scale(std::uint32_t replicas) {
    const auto agent = world_.agent_to_ask(0);
    const Desired& before = world_.store.desired;
    if (!agent || (replicas == 0 && before.size() < 2)) return false;
    Desired desired{replicas, before.policy};
    if (replicas == 0)
        desired = consensus::without_replica(
            before, before.ordinals()[world_.config.seed % (before.size() - 1)]);
    submit(*agent, unawaited, consensus::SetDesired{desired},
           world_.config.policy.command_deadline);
    return true;
}

// The agent with the highest proposal knows best which acceptors there are.
bool Servers::give_up() {
    std::optional<std::uint8_t> best;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const Agent& agent = *world_.agents[o];
        if (!agent.alive() || agent.frozen() || of(o).missing().empty()) continue;
        if (!best || of(*best).acceptor().accepted->rank < of(o).acceptor().accepted->rank)
            best = o;
    }
    if (best)
        submit(*best, unawaited, consensus::GiveUpAcceptors{of(*best).missing()}, seconds(30));
    return best.has_value();
}

bool Servers::is_on_its_volume(const consensus::AcceptorName& name) const {
    const auto& stored = world_.volumes[name.replica.value].acceptor;
    return stored && stored->name == name && !world_.volumes[name.replica.value].split_since;
}

bool Servers::is_acceptor(std::uint8_t o) const {
    return std::ranges::count(newest_.acceptors, Ordinal{o}, &consensus::AcceptorName::replica) > 0;
}

bool Servers::reaches_quorum(std::uint8_t o) const {
    if (world_.volumes[o].split_since) return false;
    consensus::AcceptorSet reached = newest_.acceptors;
    std::erase_if(reached, [&](const consensus::AcceptorName& name) {
        const auto other = static_cast<std::uint8_t>(name.replica.value);
        const Agent& agent = *world_.agents[other];
        return !is_on_its_volume(name) || !agent.alive() || agent.frozen() ||
               !world_.network.linked(o, other);
    });
    return consensus::is_majority(reached, newest_.acceptors);
}

bool Servers::knows_the_newest(std::uint8_t o) const { return servers_[o].shown == newest_.state; }

// A change of the acceptors that was left unfinished needs the new ones as well.
bool Servers::has_lost_its_quorum() const {
    consensus::AcceptorSet left;
    const consensus::Proposal* highest = nullptr;
    for (std::uint8_t o = 0; o < world_.store.desired.replicas; ++o) {
        const auto& stored = world_.volumes[o].acceptor;
        if (!world_.desires(o) || !stored || stored->name.replica != Ordinal{o}) continue;
        left.push_back(stored->name);
        if (stored->accepted && (highest == nullptr || highest->rank < stored->accepted->rank))
            highest = &*stored->accepted;
    }
    return highest == nullptr || !consensus::is_quorum(left, *highest);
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

// L1: in the end the record survives as many failures as etcd does.
std::string Servers::why_not_steady() const {
    const std::uint32_t wanted = world_.store.desired.size();
    const consensus::AcceptorSet& acceptors = newest_.acceptors;
    if (acceptors.size() != wanted)
        return std::to_string(acceptors.size()) + " acceptors, " + std::to_string(wanted) +
               " desired";
    for (const consensus::AcceptorName& acceptor : acceptors)
        if (!world_.store.desired.includes(acceptor.replica) || !is_on_its_volume(acceptor))
            return "an acceptor is on no desired volume";
    return {};
}

std::optional<std::string> Servers::parked(std::uint8_t o) const {
    if (!of(o).acceptor().accepted) return "no agent that answers knows the cluster";
    if (of(o).missing().empty()) return std::nullopt;
    std::string text = "the record cannot be written without the acceptors of replicas";
    for (const Ordinal replica : of(o).missing())
        text += " " + std::to_string(replica.value);
    return text;
}

}  // namespace quorate::sim
