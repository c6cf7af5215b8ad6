#include "sim/oracles/intents.hpp"

#include <algorithm>

#include "core/base/limits.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/sizes.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

template <class... Bodies>
bool is_one_of(const CommandBody& body) {
    return (std::holds_alternative<Bodies>(body) || ...);
}

const char* text_of(std::size_t matter) {
    static constexpr const char* texts[] = {"claiming its volume", "setting data aside", "a repair",
                                            "asking for authority", "disarming a CORRUPT alarm"};
    return texts[matter];
}

}  // namespace

// 0: no such work is unfinished.
std::uint8_t Intents::phase_of(Matter matter, const State& state) {
    const auto phase = [](bool in_hand, auto of) {
        return static_cast<std::uint8_t>(in_hand ? static_cast<int>(of) + 1 : 0);
    };
    switch (matter) {
        case Matter::volume: {
            const VolumePhase now = state.volume.phase;
            return phase(now != VolumePhase::open && now != VolumePhase::claimed, now);
        }
        case Matter::data:
            return phase(state.replica.phase == ReplicaPhase::setting_aside, state.replica.phase);
        case Matter::change:
            return phase(state.change.phase != ChangePhase::idle, state.change.phase);
        case Matter::authority: {
            const LeasePhase now = state.lease.phase;
            return phase(now == LeasePhase::acquiring || now == LeasePhase::releasing, now);
        }
        case Matter::alarm:
            return phase(state.alarm.phase == AlarmPhase::disarming, state.alarm.phase);
    }
    return 0;
}

// True if a command of this kind continues the work.
bool Intents::serves(Matter matter, const State& state, const CommandBody& body) {
    switch (matter) {
        case Matter::volume:
            return is_one_of<StampVolume, WriteRecord>(body);
        case Matter::data:
            return is_one_of<SetAsideData>(body);
        case Matter::change: {
            const auto* write = std::get_if<WriteRecord>(&body);
            const auto* compare = std::get_if<CompareContent>(&body);
            const auto& one = state.change.ordinal;
            // If a request gets no answer, the agent reads the member list before it tries again.
            return is_one_of<AddLearner, PromoteMember, RemoveMember, MoveLeader>(body) ||
                   (is_one_of<ListMembers>(body) && !state.facts.list_current) ||
                   (write != nullptr && (state.change.phase == ChangePhase::expelling ||
                                         state.change.phase == ChangePhase::admitting)) ||
                   (compare != nullptr &&
                    std::find(compare->replicas.begin(), compare->replicas.end(), one) !=
                        compare->replicas.end());
        }
        case Matter::authority:
            return is_one_of<AcquireLease, ReleaseLease>(body);
        case Matter::alarm:
            return is_one_of<DisarmCorrupt>(body);
    }
    return false;
}

void Intents::issued(std::uint8_t agent, const Command& command) {
    Desk& desk = desks_[agent];
    Agent& by = *world_.agents[agent];
    if (desk.life != by.life()) desk = Desk{by.life(), {}, {}};
    for (std::size_t i = 0; i < matters; ++i)
        if (serves(static_cast<Matter>(i), by.state(), command.body))
            desk.unfinished[i].moved_at = world_.kernel.now;
    if (!has_outcome(command.body)) return;
    // The agent's clock may be ahead of the world's.
    const Instant due = world_.kernel.now + (command.deadline - by.now());
    desk.open[command.id] = Open{name_of(command.body), due, false, {}};
}

void Intents::observed(std::uint8_t agent, const CommandEnded& ended) {
    Desk& desk = desks_[agent];
    const auto found = desk.open.find(ended.id);
    if (desk.life != world_.agents[agent]->life() || found == desk.open.end()) return;
    if (found->second.ended)
        findings_.report(
            "L11", name(agent) + " receives the result of its " + found->second.name + " twice");
    found->second.ended = true;
    found->second.ended_at = world_.kernel.now;
    ++findings_.counts.ended;
}

void Intents::audit() {
    const Span passed = world_.kernel.now - audited_at_;
    audited_at_ = world_.kernel.now;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const Agent& agent = *world_.agents[o];
        Desk& desk = desks_[o];
        if (!agent.alive() || desk.life != agent.life()) continue;
        if (!findings_.excused(Excuse::frozen_agent, "L11", !agent.ages())) {
            look_at(o, desk);
            continue;
        }
        // The time for which the agent was stopped does not count.
        for (Unfinished& one : desk.unfinished)
            one.moved_at = one.moved_at + passed;
        for (auto& [id, open] : desk.open) {
            open.due = open.due + passed;
            open.ended_at = open.ended_at + passed;
        }
    }
}

void Intents::look_at(std::uint8_t agent, Desk& desk) {
    const Instant now = world_.kernel.now;
    const State& state = world_.agents[agent]->state();
    const Span retry = world_.config.policy.retry_period + seconds(1);
    std::erase_if(desk.open, [&](const auto& entry) {
        const auto& [id, open] = entry;
        if (!open.ended && open.due + limits::outcome_grace + retry >= now) return false;
        if (open.ended && open.ended_at + unknowable >= now) return false;
        if (!open.ended)
            findings_.report("L11", name(agent) + " never receives the result of its " + open.name);
        else if (state.in_flight.contains(id))
            findings_.report("L11",
                             name(agent) + " still waits for a " + open.name + " that has ended");
        return true;
    });
    for (std::size_t i = 0; i < matters; ++i)
        look_for_forgotten(agent, desk, static_cast<Matter>(i));
}

// A change waits for a learner, and then perhaps for a quorum that was lost meanwhile. Each wait
// ends by itself.
Span Intents::patience(const Facts& facts) const {
    const Policy& policy = world_.config.policy;
    return std::max(learner_limit(facts), policy.unresponsive_after) + policy.quorum_lost_after +
           policy.command_deadline + unknowable;
}

void Intents::look_for_forgotten(std::uint8_t agent, Desk& desk, Matter matter) {
    const State& state = world_.agents[agent]->state();
    const auto number = static_cast<std::size_t>(matter);
    Unfinished& one = desk.unfinished[number];
    const std::uint8_t phase = phase_of(matter, state);
    const bool under_way =
        std::any_of(state.in_flight.begin(), state.in_flight.end(),
                    [&](const auto& entry) { return serves(matter, state, entry.second.body); });
    // No member can be added or removed while a restore has stopped them all; L1 sees that it ends.
    const bool is_held = matter == Matter::change && restore_holds_etcd(state.facts);
    // An agent that got an unknown observation stops on purpose.
    if (phase == 0 || phase != one.phase || under_way || is_held ||
        findings_.excused(Excuse::halted_agent, "L11", world_.agents[agent]->halted())) {
        one = Unfinished{phase, world_.kernel.now};
        return;
    }
    ++findings_.counts.unfinished;
    if (one.moved_at + patience(state.facts) > world_.kernel.now) return;
    findings_.report("L11", name(agent) + " is in the middle of " + text_of(number) +
                                " and has made no progress for " +
                                std::to_string(patience(state.facts).us / 1'000'000) + " s");
    one.moved_at = world_.kernel.now;  // reported once
}

}  // namespace quorate::sim
