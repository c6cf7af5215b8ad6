#include "sim/world/attendant.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/rules/intent.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {

bool Attendant::chance(std::uint32_t percent) {
    return world_.kernel.streams.chance(Streams::world, Purpose::attendant, percent);
}

void Attendant::set_repairs(bool asks_first) {
    world_.config.policy.asks_first = asks_first;
    asks_since_ = world_.kernel.now;
    for (const auto& agent : world_.agents)
        agent->post(RepairsSet{asks_first});
}

std::optional<WaitingRepair> Attendant::waiting_repair(Ordinal replica) const {
    for (const auto& agent : world_.agents) {
        if (!agent->alive()) continue;
        for (WaitingRepair& repair : waiting_repairs(agent->state()))
            if (repair.approval.replica == replica) return std::move(repair);
    }
    return std::nullopt;
}

void Attendant::approve(const RepairApproved& approval) {
    world_.say("PERSON approves the repair of replica " + std::to_string(approval.replica.value));
    approvals_.push_back({approval, world_.kernel.now});
    const bool may_miss = world_.config.is_attended && !world_.faults.none_active();
    for (const auto& agent : world_.agents)
        if (!may_miss || !chance(10)) agent->post(approval);
}

bool Attendant::request_maintenance(Ordinal replica, Span lasts) {
    const auto agent = world_.agent_to_ask(0);
    if (agent) world_.agents[*agent]->post(MaintenanceRequested{replica, lasts});
    return agent.has_value();
}

// Without `repairs=ask`, the agents would order this rebuild by themselves.
void Attendant::approve_lossless_rebuild() {
    for (std::uint8_t o = 0; o < World::size; ++o) {
        const Agent& agent = *world_.agents[o];
        if (!agent.alive() || agent.state().cluster.phase != ClusterPhase::parked) continue;
        State automatic = agent.state();
        automatic.facts.settings.policy.asks_first = false;
        const Event event{EventSeq{automatic.seq.value + 1}, automatic.now, TimerFired{}};
        const Decision decision = step(std::move(automatic), event).decision;
        if (std::ranges::count(decision.hits, RuleId::C22, &RuleHit::rule) > 0) {
            world_.approve_rebuild();
            return;
        }
    }
}

void Attendant::tick() {
    const bool is_troubled = !world_.faults.none_active();
    if (is_troubled && chance(1)) {
        Streams& streams = world_.kernel.streams;
        const auto replica = static_cast<std::uint32_t>(
            streams.below(Streams::world, Purpose::attendant, world_.store.desired.replicas));
        const Span lasts =
            streams.between(Streams::world, Purpose::attendant, seconds(5), seconds(60));
        request_maintenance(Ordinal{replica}, chance(20) ? Span{} : lasts);
    }
    if (is_troubled && !chance(5)) return;
    for (const auto& agent : world_.agents) {
        if (!agent->alive() || agent->frozen()) continue;
        for (const WaitingRepair& repair : waiting_repairs(agent->state()))
            approve(repair.approval);
    }
    approve_lossless_rebuild();
}

// S31. A command may have been decided just before the setting changed.
void Attendant::check_approval(std::uint8_t agent, Ordinal replica,
                               std::optional<MemberId> removed) {
    const Facts& facts = world_.agents[agent]->state().facts;
    if (!world_.config.policy.asks_first || world_.kernel.now < asks_since_ + unknowable) return;
    const auto& volume = world_.volumes[agent].identity;
    const bool was_restored_or_rebuilt = !removed && volume && volume->epoch < facts.record->epoch;
    const auto allows = [&](const RepairApproval& one) {
        return one.of.replica == replica && one.of.epoch == facts.record->epoch &&
               (!removed || one.of.member == *removed);
    };
    if (was_restored_or_rebuilt || std::ranges::any_of(approvals_, allows)) return;
    world_.oracles.report("S31", name(agent) +
                                     (removed ? " removes member " + hex(*removed)
                                              : std::string(" sets its data aside")) +
                                     " without an approval");
}

// S32, by the record and the clock of the agent.
void Attendant::check_maintenance(std::uint8_t agent, Ordinal replica) {
    const State& state = world_.agents[agent]->state();
    const auto& maintenance = state.facts.record->maintenance;
    if (!maintenance || maintenance->replica != replica) return;
    const Instant now = state.now;
    if (now < maintenance->ends_at &&
        now < state.facts.repairs.maintenance_seen_at + maintenance->lasts)
        world_.oracles.report("S32", name(agent) + " repairs replica " +
                                         std::to_string(replica.value) + " during its maintenance");
}

void Attendant::check(std::uint8_t agent, const Command& command) {
    const Facts& facts = world_.agents[agent]->state().facts;
    Ordinal replica{agent};
    std::optional<MemberId> removed;
    if (const auto* removal = std::get_if<RemoveMember>(&command.body)) {
        const ListedMember* member = find_member(*facts.list, removal->member_id);
        if (member == nullptr) return;  // a repetition, after the member is gone
        replica = ordinal_of(facts, *member).value_or(no_replica);
        if (member->learner && replica != no_replica) return;
        removed = member->id;
    } else if (!std::holds_alternative<SetAsideData>(command.body)) {
        return;
    }
    if (!facts.record ||
        (replica != no_replica && facts.desired && facts.desired->removes(replica)))
        return;
    check_approval(agent, replica, removed);
    check_maintenance(agent, replica);
}

}  // namespace quorate::sim
