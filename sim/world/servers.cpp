// The process of each server: its inputs, and the effects of its step. This is the counterpart of
// adapters/server.
#include "sim/world/servers.hpp"

#include <algorithm>
#include <utility>

#include "core/consensus/lock_out.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// The payloads of Kind::server_timer.
constexpr std::uint32_t server_wakes = 0;
constexpr std::uint32_t server_seeks = 1;
constexpr std::uint32_t agent_starts = 2;

constexpr Span unit_restarts_after = seconds(2);
constexpr Span agent_backoff_min = milliseconds(200);

}  // namespace

Volume& Servers::volume_of(std::uint8_t slot) {
    return slot == copy_slot ? copy_->volume : world_.volumes[slot];
}

std::uint8_t Servers::replica_of(std::uint8_t slot) const {
    return slot == copy_slot ? copy_->of : slot;
}

void Servers::later(std::uint8_t slot, Kind kind, Span after, std::uint32_t payload) {
    Happening what;
    what.kind = kind;
    what.target = slot;
    what.guard = machines_[slot].life;
    what.payload = payload;
    world_.kernel.schedule(after, what);
}

void Servers::switch_on(std::uint8_t o) {
    machines_[o].is_on = true;
    machines_[o].starts_at = {};
    start(o);
}

bool Servers::switch_off(std::uint8_t o) {
    end(o);
    return std::exchange(machines_[o].is_on, false);
}

// The files of another replica's server are of no use here. In half of the lives the memory of the
// others goes back with the volume, as with a copy of the whole machine.
void Servers::start(std::uint8_t slot) {
    Machine& machine = machines_[slot];
    const Ordinal self{replica_of(slot)};
    std::optional<ServerFiles>& files = volume_of(slot).server;
    if (!files || files->self.replica != self) {
        files = machine.last_files;
        if (!files) return;
        files->stands_alone = files->is_apart = false;
        files->given_up_by = {};
    }
    if (world_.config.seed % 2 == 1) machine.memory = files->memory;
    std::vector<std::string> doors;
    for (const Ordinal replica : world_.store.desired.ordinals())
        if (replica != self) doors.push_back(std::to_string(replica.value));
    const std::uint64_t boot = world_.kernel.streams.draw(slot, Purpose::consensus);
    machine.node.emplace(server::Start{files->self, files->addresses, files->stands_alone,
                                       files->given_up_by, boot, "", std::move(doors)},
                         world_.kernel.now);
    machine.started_at = world_.kernel.now;
    machine.is_frozen = false;
    step(*machine.node, server::AddressLearned{self, address_of(slot)}, world_.kernel.now);
    step(*machine.node, machine.memory, world_.kernel.now);
    later(slot, Kind::server_timer, Span{}, server_seeks);
    load(slot);
}

void Servers::load(std::uint8_t slot) {
    Streams& streams = world_.kernel.streams;
    const Ordinal self{replica_of(slot)};
    std::optional<consensus::Acceptor>& stored = volume_of(slot).acceptor;
    if (!stored || stored->name.replica != self)
        stored = {{self, consensus::AcceptorId{streams.draw(slot, Purpose::consensus)}}, {}, {}};
    if (slot != copy_slot) world_.oracles.agreement().loaded(*stored);
    machines_[slot].entropy = streams.draw(slot, Purpose::consensus);
    take(slot, server::AcceptorLoaded{*stored, machines_[slot].entropy});
}

void Servers::end(std::uint8_t slot) {
    Machine& machine = machines_[slot];
    ++machine.life;
    machine.node.reset();
    machine.awaited.clear();
    machine.published.reset();
    machine.split_since.reset();
    machine.wake_at = {};
    machine.welcomed_at = {};
    machine.agent_is_allowed = false;
    machine.agent_failures = 0;
}

// The agent gets SIGKILL when its parent ends. A unit that is stopping is not started again.
bool Servers::crash(std::uint8_t o) {
    if (!machines_[o].node || world_.pods[o].phase != Pod::Phase::running) return false;
    end(o);
    machines_[o].starts_at = world_.kernel.now + unit_restarts_after;
    world_.agents[o]->leave_etcd();
    return true;
}

// The agent stops waiting for a server that stands still, which may carry the request out later.
void Servers::abandon_overdue_requests(std::uint8_t o) {
    for (const auto& [id, until] : std::map(machines_[o].awaited))
        if (world_.kernel.now >= until && machines_[o].awaited.erase(id) > 0)
            world_.agents[o]->store_answered({id, Unknown{"the server does not answer"}});
}

bool Servers::copy(std::uint8_t o, std::uint8_t beside) {
    const Volume& volume = world_.volumes[o];
    if (copy_ || !volume.server || volume.server->self.replica != Ordinal{o}) return false;
    copy_.emplace();
    copy_->of = o;
    copy_->beside = beside;
    copy_->volume.server = volume.server;
    copy_->volume.acceptor = volume.acceptor;
    ++machines_[copy_slot].moves;
    machines_[copy_slot].memory = machines_[o].memory;
    start(copy_slot);
    return true;
}

void Servers::end_copy() {
    end(copy_slot);
    copy_.reset();
}

void Servers::ask_to_stop(std::uint8_t o, StopUrgency urgency) {
    machines_[o].urgency = urgency;
    machines_[o].is_frozen = false;  // systemd sends SIGCONT after SIGTERM
    if (machines_[o].node) take(o, server::StopAsked{});
}

void Servers::submit(std::uint8_t o, consensus::RequestId id, consensus::Change change,
                     Span within) {
    if (answers(o) && id != unawaited) machines_[o].awaited[id] = world_.kernel.now + within;
    if (answers(o))
        take(o, server::Requested{{id, std::move(change), world_.kernel.now + within}});
    else if (id != unawaited)
        world_.agents[o]->store_answered(
            {id, Refused{Refusal::not_reachable, "the server does not answer"}});
}

void Servers::note_voter(std::uint8_t o, MemberId voter) {
    if (answers(o) && machines_[o].node->facts.voter != voter) take(o, server::MemberProbed{voter});
}

const consensus::SharedState* Servers::state_at(std::uint8_t o) const {
    return machines_[o].published ? &*machines_[o].published : nullptr;
}

bool Servers::holds_lease(std::uint8_t o, Fence fence, Instant until) const {
    return answers(o) && participant_of(o) != nullptr &&
           participant_of(o)->holds_lease(fence, until);
}

void Servers::happen(const Happening& what) {
    const std::uint8_t slot = what.target;
    if (what.kind == Kind::server_call) return deliver(what.payload);
    if (what.kind == Kind::server_receipt) return answer(what.payload);
    Machine& machine = machines_[slot];
    if (what.guard != machine.life) return;
    if (machine.is_frozen) {
        abandon_overdue_requests(slot);
        return world_.kernel.schedule(milliseconds(100), what);
    }
    if (what.payload == agent_starts) return start_agent(slot);
    if (what.payload == server_wakes) {
        if (machine.wake_at > world_.kernel.now) return;
        machine.wake_at = {};
        take(slot, server::Woken{});
        return;
    }
    later(slot, Kind::server_timer, server::seek_period, server_seeks);
    if (machine.memory != machine.node->others) take(slot, machine.memory);
    if (machine.node) take(slot, server::SeekIsDue{});
}

// An effect may end the process, so each is carried out only while the process lives.
std::optional<server::CallAnswer> Servers::take(std::uint8_t slot, const server::Input& input) {
    Machine& machine = machines_[slot];
    const std::uint64_t life = machine.life;
    const Instant now = world_.kernel.now;
    server::Effects effects = step(*machine.node, input, now);
    if (effects.must_sync)
        effects = step(*machine.node, server::Synced{sync(slot) ? "" : "the disk fails"}, now);
    if (effects.entry) world_.oracles.server_decided(replica_of(slot), *effects.entry);
    if (effects.entry && world_.watched())
        for (const std::string& rule : effects.entry->rules)
            world_.say((slot == copy_slot ? "the copy of server " : "server ") +
                       std::to_string(int{replica_of(slot)}) + ": " +
                       std::string(server::row_named(rule)->because) + " (" + rule + ")");
    follow_rounds(slot);
    for (server::Sending& sending : effects.sendings)
        send(slot, std::move(sending));
    if (const Instant at = machine.node->wake_at; at != std::exchange(machine.wake_at, at))
        later(slot, Kind::server_timer, std::max(at - now, Span{}), server_wakes);

    for (const server::Command command : effects.commands)
        if (machine.life == life) carry_out(slot, command);
    if (machine.life == life) publish(slot);
    for (consensus::RequestEnded& ended : effects.ended)
        if (machine.life == life && machine.awaited.erase(ended.id) > 0)
            world_.agents[slot]->store_answered(std::move(ended));
    if (machine.life == life && effects.must_load) load(slot);
    return machine.life == life ? std::move(effects.answer) : std::nullopt;
}

bool Servers::sync(std::uint8_t slot) {
    if (slot != copy_slot && !world_.agents[slot]->can_sync()) return false;
    const consensus::Acceptor& acceptor = machines_[slot].node->participant->acceptor();
    Volume& volume = volume_of(slot);
    volume.acceptor = acceptor;
    if (auto list = key_list_of(acceptor)) volume.server->list = std::move(*list);
    if (slot != copy_slot) world_.oracles.agreement().synced(acceptor);
    return true;
}

// The oracles need to know when a round of this server begins, and what it has chosen. A server
// that is a quorum by itself does both in one step.
void Servers::follow_rounds(std::uint8_t slot) {
    Machine& machine = machines_[slot];
    if (!machine.node->participant) return;
    const consensus::Participant& participant = *machine.node->participant;
    // The copy of the only server knows no other machine, so it is a cluster of its own.
    if (const auto& accepted = participant.acceptor().accepted;
        slot == copy_slot && accepted && accepted->acceptors.size() == 1)
        return;
    const std::uint8_t o = replica_of(slot);
    const auto note_round = [&](const consensus::Ballot& ballot) {
        if (ballot.proposer == machine.entropy && std::exchange(machine.round, ballot) != ballot)
            world_.oracles.agreement().round_begins(o);
    };
    // A copy on the side that was given up speaks for that side, not for the server it came from.
    if (const auto& accepted = participant.acceptor().accepted;
        slot == copy_slot && is_split_ && accepted &&
        accepted->rank.give_ups < newest_.rank.give_ups)
        return;
    if (slot != copy_slot) note_side(o);
    if (participant.state() != nullptr) {
        const consensus::Rank rank = participant.chosen().rank;
        if (rank.ballot.proposer == machine.entropy &&
            std::exchange(machine.chosen, rank) != rank) {
            note_round(rank.ballot);
            note_chosen(o, participant.chosen());
        }
    }
    note_round(participant.acceptor().promised);
}

void Servers::publish(std::uint8_t slot) {
    Machine& machine = machines_[slot];
    const server::Node& node = *machine.node;
    ServerFiles& files = *volume_of(slot).server;
    const bool has_changed = files.addresses != node.contacts.addresses() ||
                             files.stands_alone != node.standing.stands_alone ||
                             files.given_up_by != node.standing.given_up_by;
    if (has_changed && (slot == copy_slot || world_.agents[slot]->can_sync())) {
        files.addresses = node.contacts.addresses();
        files.stands_alone = node.standing.stands_alone;
        files.given_up_by = node.standing.given_up_by;
        machine.last_files = files;
    }
    if (const consensus::SharedState* state = state_of(node);
        state != nullptr && machine.published != *state) {
        const auto before = std::exchange(machine.published, *state);
        if (!before || !before->record || !state->record ||
            before->record->epoch != state->record->epoch)
            machine.epoch_published_at = world_.kernel.now;
        machine.memory = {};
        for (const auto& [replica, listed] : state->servers)
            if (const std::string* address = files.addresses.find(replica);
                replica != files.self.replica)
                machine.memory.addresses.push_back(address != nullptr ? *address : "");
        if (!machine.memory.addresses.empty())
            machine.memory.growth = growth_of(node.participant->chosen());
        files.memory = machine.memory;
        machine.last_files = files;
        if (slot != copy_slot && before && before->desired != state->desired)
            world_.agents[slot]->post(DesiredSeen{state->desired});
        if (slot != copy_slot && before && before->record != state->record)
            world_.agents[slot]->post(RecordSeen{state->record, {}});
    }
    const server::AgentStart start{files.given_up_by};
    if (machine.published && node.facts.published != start) take(slot, server::Published{start});
}

void Servers::carry_out(std::uint8_t slot, server::Command command) {
    using enum server::Command;
    if (slot == copy_slot) {
        if (command == allow_agent || command == confirm_removal) end_copy();
        return;
    }
    Machine& machine = machines_[slot];
    Agent& agent = *world_.agents[slot];
    switch (command) {
        case allow_agent:
            machine.agent_is_allowed = true;
            return later(slot, Kind::server_timer, milliseconds(20), agent_starts);
        case restart_agent:
            return agent.leave_etcd();
        case stop_children:
            machine.agent_is_allowed = false;
            if (agent.alive()) return agent.ask_to_stop(machine.urgency);
            take(slot, server::ChildrenStopped{});
            return;
        case confirm_removal:
            take(slot, server::MachineSeen{server::Directory::marked_as_removed});
            return;
        case exit_removed:
            world_.oracles.agreement().removed(machine.node->facts.self, is_apart(slot));
            world_.wipe(slot);
            return forget(slot);
        case kill_children:
        case exit_stopped:
            return agent.die();
        // No simulated server is reloaded, paused, on a node of kubeadm or without its directory.
        case hold_agent:
        case stop_etcd:
        case kill_etcd:
        case restart_control_plane:
        case note_reset:
        case mark_as_removed:
        case exit_to_reload:
        case exit_without_directory:
            return world_.oracles.report("CORE", "a server gives a command without a cause");
    }
}

void Servers::start_agent(std::uint8_t o) {
    if (!machines_[o].agent_is_allowed || world_.agents[o]->alive()) return;
    machines_[o].agent_started_at = world_.kernel.now;
    world_.agents[o]->start();
}

void Servers::agent_started(std::uint8_t o) {
    world_.agents[o]->post(DesiredSeen{machines_[o].published->desired});
    world_.agents[o]->post(RecordSeen{machines_[o].published->record, {}});
}

// As process::Keeper does, with a shorter back-off.
void Servers::agent_ended(std::uint8_t o) {
    Machine& machine = machines_[o];
    if (!machine.node) return;
    if (machine.node->standing.course != server::Course::runs) {
        take(o, server::ChildrenStopped{});
        return;
    }
    note_voter(o, MemberId{});
    if (world_.kernel.now - machine.agent_started_at > minutes(1)) machine.agent_failures = 0;
    const Span pause = agent_backoff_min * (1 << std::min(++machine.agent_failures, 5U));
    later(o, Kind::server_timer, pause, agent_starts);
}

}  // namespace quorate::sim
