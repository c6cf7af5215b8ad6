#include "sim/world/owner.hpp"

#include <algorithm>
#include <utility>

#include "core/consensus/roster.hpp"
#include "core/consensus/set_claim.hpp"
#include "core/rules/adoption.hpp"
#include "sim/ports/volume.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

constexpr Span command_patience = seconds(30);

VolumeClaim claim_for(Manager goal) {
    return goal == Manager::quorate ? VolumeClaim::adopting : VolumeClaim::returning;
}

}  // namespace

void Owner::begin() {
    for (const Ordinal replica : world_.config.desired.ordinals()) {
        Unit& unit = units_[replica.value];
        unit.configured = unit.started = Manager::owner;
        unit.is_new = true;
    }
}

bool Owner::starts_unit(std::uint8_t o, bool pod_is_new) {
    Unit& unit = units_[o];
    if (pod_is_new || !world_.has_host()) unit.started = unit.configured;
    unit.takes_over = world_.config.adopts && world_.has_host() &&
                      unit.started == Manager::quorate &&
                      world_.cluster.process(o).life == Life::down;
    return unit.started == Manager::owner || unit.takes_over;
}

void Owner::tick() {
    if (world_.has_host()) return tick_pods();
    for (std::uint8_t o = 0; o < world_.config.desired.replicas; ++o) {
        Unit& unit = units_[o];
        keep_etcd_running(o);
        // An agent may have seen its member serve between two ticks.
        if (unit.restarted != world_.cluster.process(o).incarnation &&
            (world_.cluster.serves(o) || is_adopted(o)))
            unit.restarted.reset();
        if (world_.pods[o].held) unit.command.reset();
        if (unit.command) carry_out(o, *unit.command);
        act_by_habit(o);
        if (!unit.command) continue;
        observe(o, *unit.command);
        unit.command->next = next_server_adoption_step(unit.command->facts).step;
    }
}

// What such a manager does on data that a fault has changed is no promise of Quorate.
void Owner::keep_etcd_running(std::uint8_t o) {
    Unit& unit = units_[o];
    const Pod& pod = world_.pods[o];
    if (world_.volumes[o].data) unit.is_new = false;
    if (unit.started != Manager::owner || pod.phase != Pod::Phase::running || pod.held ||
        unit.is_stopped || world_.cluster.process(o).life != Life::down ||
        world_.oracles.has_lost(o) || !(unit.is_new || world_.volumes[o].data))
        return;
    StartEtcd start;
    start.name = "replica-" + std::to_string(int{o});
    start.founding = unit.is_new;
    start.token = "of-the-owner";
    for (std::uint8_t one = 0; one < world_.config.desired.replicas; ++one)
        start.initial_cluster +=
            "replica-" + std::to_string(int{one}) + "=" + Cluster::peer_url(one) + ",";
    EtcdFlags flags;
    flags.snapshot_count = world_.config.snapshot_count;
    world_.cluster.start(o, start, flags, world_.config.version);
}

void Owner::act_by_habit(std::uint8_t o) {
    const auto chance = [&](std::uint32_t percent) {
        return world_.kernel.streams.chance(o, Purpose::owner, percent);
    };
    if (habit == OwnerHabit::waits) return;
    if (units_[o].command) {
        if (habit == OwnerHabit::tries && chance(5)) kill_command(o);
    } else if (!is_adopted(o) && (habit == OwnerHabit::finishes || chance(20))) {
        run_command(o, Manager::quorate);
    } else if (habit == OwnerHabit::tries && chance(1) && chance(is_adopted(o) ? 15 : 100)) {
        run_command(o, Manager::owner);
    }
}

std::optional<VolumeClaim> Owner::claim_of(std::uint8_t o) const {
    const auto& record = world_.store.record;
    const ReplicaEntry* entry = record ? record->replicas.find(Ordinal{o}) : nullptr;
    return entry == nullptr ? std::nullopt : std::optional(entry->claim);
}

bool Owner::is_adopted(std::uint8_t o) const {
    return units_[o].configured == Manager::quorate && units_[o].started == Manager::quorate &&
           world_.store.record && !is_unadopted(claim_of(o).value_or(VolumeClaim::unknown));
}

bool Owner::another_stays_adopted(std::uint8_t o) const {
    for (std::uint8_t other = 0; other < world_.config.desired.replicas; ++other)
        if (other != o && is_adopted(other) && !units_[other].command) return true;
    return false;
}

bool Owner::has_members() const {
    if (has_finished_) return is_adopting(world_.store.record);
    for (std::uint8_t o = 0; world_.config.adopts && o < world_.config.desired.replicas; ++o)
        if (!is_adopted(o)) return true;
    return false;
}

bool Owner::all_serve_but(std::uint8_t o) const {
    const auto leader = world_.cluster.able_leader();
    if (!leader) return false;
    const std::vector<View>& members = world_.cluster.process(*leader).conf;
    return members.size() == world_.config.desired.replicas &&
           std::ranges::all_of(members, [&](const View& view) {
               return !view.learner && view.ordinal < members.size() &&
                      (view.ordinal == o || (world_.cluster.serves(view.ordinal) &&
                                             world_.network.linked(o, view.ordinal)));
           });
}

// As checkup::refusal_to_adopt() does.
bool Owner::plan_refuses(std::uint8_t o) const {
    const MemberStatus own = world_.cluster.status(o);
    if (!own.serves || !all_serve_but(o) || own.alarm_corrupt || own.alarm_nospace) return true;
    for (std::uint8_t other = 0; other < world_.config.desired.replicas; ++other)
        if (world_.content_differs(o, other)) return true;
    return false;
}

// The last agent is never given back, since the oracles follow one record. Nor is a member of a
// cluster that has been scaled or restored: its owner's manager knows only the first one.
bool Owner::run_command(std::uint8_t o, Manager goal) {
    Unit& unit = units_[o];
    if (unit.command || world_.pods[o].held) return false;
    const bool is_listed = server_with_id(world_.servers.newest(), unit.id).has_value();
    if (goal == Manager::quorate && unit.started == Manager::owner && plan_refuses(o)) return false;
    if (goal == Manager::owner &&
        (!is_listed || !another_stays_adopted(o) || world_.store.record->epoch != Epoch{1} ||
         world_.store.desired.ordinals() != world_.config.desired.ordinals()))
        return false;
    if (unit.id.value == 0) unit.id.value = world_.kernel.streams.draw(o, Purpose::owner) | 1;
    world_.say(std::string("PERSON adopt ") + (goal == Manager::quorate ? "apply " : "undo ") +
               std::to_string(int{o}));
    unit.command = Command{.facts = {.goal = goal}, .since = world_.kernel.now};
    return true;
}

bool Owner::has_data(std::uint8_t o) const {
    const Agent& agent = *world_.agents[o];
    if (world_.cluster.serves(o)) return true;
    if (agent.alive() && agent.state().replica.phase == ReplicaPhase::parked) return false;
    return holds_its_member(*world_.store.record, Ordinal{o},
                            examine(world_.volumes[o], InUse::no));
}

void Owner::observe(std::uint8_t o, Command& command) const {
    const Unit& unit = units_[o];
    const Pod::Phase phase = world_.pods[o].phase;
    const bool runs = phase == Pod::Phase::running || phase == Pod::Phase::terminating;
    const bool is_listed = server_with_id(world_.servers.newest(), unit.id).has_value();
    const bool has_others = has_another_agent(world_.servers.newest(), Ordinal{o});
    ServerAdoptionFacts& facts = command.facts;
    facts.configured = unit.configured;
    facts.running = runs ? unit.started : Manager::none;
    facts.is_adopted = is_listed && !is_unadopted(*claim_of(o));
    facts.is_claimed |=
        facts.goal == Manager::quorate
            ? facts.is_adopted || (is_listed && claim_of(o) == VolumeClaim::adopting)
            : !is_listed || claim_of(o) == VolumeClaim::returning;
    facts.is_last_acceptor = has_others && world_.servers.is_acceptor(o);
    facts.own_serves =
        facts.running == unit.configured || !facts.has_restarted ? world_.cluster.serves(o) : false;
    facts.own_leads = world_.cluster.able_leader() == o && world_.config.desired.replicas > 1;
    if (facts.goal == Manager::owner && !facts.has_restarted) facts.has_data = has_data(o);
    facts.others_serve = all_serve_but(o);
    facts.has_failed = world_.kernel.now >= command.since + command_patience;
}

void Owner::carry_out(std::uint8_t o, Command& command) {
    ServerAdoptionFacts& facts = command.facts;
    switch (command.next) {
        case ServerAdoptionStep::wait:
        case ServerAdoptionStep::take_snapshot:
        case ServerAdoptionStep::write_unit:  // these four are in sim/kubeadm
        case ServerAdoptionStep::stop_unit:
        case ServerAdoptionStep::remove_unit:
        case ServerAdoptionStep::declare:
        case ServerAdoptionStep::end_former_etcd:  // a simulated etcd has no watches to wait for
            return;
        case ServerAdoptionStep::claim:
            return ask(o, claim_for(facts.goal));
        case ServerAdoptionStep::move_leader: {
            const auto next = static_cast<std::uint8_t>((o + 1U) % world_.config.desired.replicas);
            if (const EtcdData* data = world_.cluster.data(next))
                static_cast<void>(world_.cluster.move_leader(o, data->id));
            return;
        }
        case ServerAdoptionStep::configure:
            units_[o].configured = facts.goal;
            return;
        case ServerAdoptionStep::restart:
        case ServerAdoptionStep::stop:
            facts.has_restarted = true;
            units_[o].is_stopped = command.next == ServerAdoptionStep::stop;
            return restart(o);
        case ServerAdoptionStep::finish:
            return facts.goal == Manager::owner ? give_back(o) : kill_command(o);
        case ServerAdoptionStep::go_back:
            kill_command(o);
            run_command(o, Manager::owner);
            return;
        case ServerAdoptionStep::give_up:
            return kill_command(o);
    }
}

void Owner::ask(std::uint8_t o, VolumeClaim claim) {
    const MemberStatus own = world_.cluster.status(o);
    const consensus::SetClaim change{
        claim,
        Ordinal{o},
        "replica-" + std::to_string(int{o}),
        units_[o].id,
        own.serves ? running_member(own) : RunningMember{},
        {consensus::ServerKey{std::to_string(units_[o].id.value >> 24)}}};
    if (has_record_) {
        const auto agent = world_.agent_to_ask(o);
        if (agent && world_.network.linked(o, *agent))
            world_.servers.submit(*agent, Servers::unawaited, change, milliseconds(400));
        return;
    }
    std::vector<RunningMember> members;
    for (std::uint8_t one = 0; one < world_.config.desired.replicas; ++one) {
        if (!world_.cluster.status(one).serves) return;
        members.push_back(running_member(world_.cluster.status(one)));
    }
    has_record_ = true;
    const consensus::AcceptorId id{world_.kernel.streams.draw(o, Purpose::owner)};
    world_.servers.found(adopting_acceptor(id, adopted_record({"adopted"}, members), change));
}

void Owner::restart(std::uint8_t o) {
    for (std::uint8_t other = 0; other < Network::size; ++other)
        if (other != o && units_[other].restarted) world_.oracles.restarting_beside(o, other);
    units_[o].restarted = world_.cluster.process(o).incarnation;
    world_.delete_pod(o);
}

// Quorate's files are set aside only after the record has let the member go.
void Owner::give_back(std::uint8_t o) {
    // systemctl returns only when the processes of the unit have ended.
    if (world_.agents[o]->alive() || world_.servers.is_on(o)) return;
    units_[o].restarted.reset();
    if (server_with_id(world_.servers.newest(), units_[o].id)) {
        ask(o, VolumeClaim::foreign);
        if (units_[o].command->facts.has_failed) kill_command(o);
        return;
    }
    Volume& volume = world_.volumes[o];
    volume.identity = volume.identity_before = std::nullopt;
    world_.servers.forget(o);
    world_.oracles.journal_lost(o);
    world_.set_journal_aside(o);
    units_[o].id = {};
    kill_command(o);
}

std::string Owner::obstacle() const {
    for (std::uint8_t o = 0; o < world_.config.desired.replicas; ++o) {
        const EtcdData* data = world_.cluster.data(o);
        const MemberStatus status = world_.cluster.status(o);
        if (world_.oracles.has_lost(o) || data == nullptr || data->changed != 0)
            return "a member has lost data";
        if (units_[o].is_refused) return "a pod refuses to take its member over";
        if (units_[o].is_stopped) return "a member was given back without its data";
        if (status.alarm_corrupt || status.alarm_nospace) return "an alarm stands";
    }
    if (const auto leader = world_.cluster.able_leader(); leader && !world_.has_host()) {
        const std::vector<View>& members = world_.cluster.process(*leader).conf;
        if (std::ranges::count(members, false, &View::learner) != world_.config.desired.replicas)
            return "a member was given back in the middle of a repair";
    }
    if (world_.faults.ever_took(Fault::remove_by_hand) ||
        world_.faults.ever_took(Fault::add_by_hand))
        return "a person has changed the membership";
    if (has_record_ && world_.servers.has_lost_its_quorum()) return "the record is lost";
    return {};
}

}  // namespace quorate::sim
