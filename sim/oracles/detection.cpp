#include "sim/oracles/detection.hpp"

#include <algorithm>

#include "core/base/mix.hpp"
#include "core/explain.hpp"
#include "core/facts/evidence.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

bool removes(const State& state, std::uint8_t o) {
    const ChangePhase phase = state.change.phase;
    return state.change.ordinal == Ordinal{o} &&
           (phase == ChangePhase::moving_leader || phase == ChangePhase::removing ||
            phase == ChangePhase::expelling);
}

}  // namespace

void Detection::audit() {
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        look_at_alarm(o);
        look_at_volume(o);
    }
    look_at_learner();
}

Span Detection::bound() const { return world_.config.policy.hash_check_period * 2 + unknowable; }

// A new `of` starts the time again. 0: there is nothing to see.
bool Detection::overdue(Sight& sight, std::uint64_t of, Span bound) {
    if (of == 0 || sight.of != of) sight = Sight{of, world_.kernel.now, Instant{}};
    return of != 0 && sight.since + bound < world_.kernel.now;
}

bool Detection::must_notice(bool can_see) {
    return !findings_.excused(Excuse::cannot_see, "L4", !can_see);
}

bool Detection::sees(std::uint8_t agent) const {
    return world_.agents[agent]->alive() && world_.agents[agent]->ages();
}

// The agent can read the current state of the store: no cache shows an older one, and no request is
// refused. Without a StatefulSet the desired replicas are unknown, and no agent acts.
bool Detection::reads_the_store(std::uint8_t agent) const {
    if (!world_.has_host())
        return world_.servers.reaches_quorum(agent) && world_.servers.knows_the_newest(agent);
    return !world_.no_set() && world_.api_admits(agent) && world_.api.shows_now(agent) &&
           world_.api.trouble.busy == 0;
}

// No agent can connect to an etcd whose certificate is not valid, not even the agent of the same
// replica (fault "expired"). So no agent can see what only that etcd knows.
bool Detection::reaches_its_etcd(std::uint8_t agent) {
    if (!sees(agent)) return false;
    if (world_.network.connects(agent, agent)) return true;
    ++findings_.counts.unheard;
    return false;
}

// Each agent reads the alarm from its own etcd, and again after a restart of that etcd. A halted
// agent decides nothing about the cluster any more, but the others do.
void Detection::look_at_alarm(std::uint8_t o) {
    const Agent& agent = *world_.agents[o];
    const Process& etcd = world_.cluster.process(o);
    const bool stands = world_.cluster.serves(o) && !etcd.accused.empty();
    std::uint64_t of = 0;
    if (stands && must_notice(reaches_its_etcd(o) && !agent.halted()))
        of = mix(mix(o + 1, agent.life()), etcd.incarnation);
    if (of != 0) ++findings_.counts.accused;
    Sight& sight = alarms_[o];
    const bool late = overdue(sight, of, bound());
    if (agent.state().alarm.phase != AlarmPhase::clear) sight.noticed_at = world_.kernel.now;
    // A probe that failed between two audits hides the alarm until the next one.
    const bool noticed =
        sight.noticed_at != Instant{} && sight.noticed_at + unknowable > world_.kernel.now;
    if (!late || noticed) return;
    findings_.report("L4", name(o) + " does not detect a CORRUPT alarm");
    sight = Sight{};
}

// The replica's own agent compares the volume with the record and with what other agents remember.
// If the reason to park seems gone, the agent examines the volume again before it parks again
// (R26). That takes time; claiming the volume does not.
void Detection::look_at_volume(std::uint8_t o) {
    const Agent& agent = *world_.agents[o];
    // While a restore keeps etcd stopped, the volume is neither judged nor used.
    const bool shows = world_.oracles.is_amnesiac(o) &&
                       must_notice(sees(o) && reads_the_store(o)) &&
                       !restore_holds_etcd(agent.state().facts);
    std::uint64_t of = 0;
    if (shows) of = mix(world_.cluster.data(o)->id.value, agent.life());
    if (shows) ++findings_.counts.amnesiacs;
    Sight& sight = volumes_[o];
    const bool late = overdue(sight, of, bound());
    const ReplicaPhase phase = agent.state().replica.phase;
    const bool trusts = phase == ReplicaPhase::examining || phase == ReplicaPhase::claiming ||
                        phase == ReplicaPhase::serving;
    if (shows && !trusts) sight.noticed_at = world_.kernel.now;
    const bool looks_again = phase == ReplicaPhase::examining && sight.noticed_at != Instant{} &&
                             sight.noticed_at + unknowable > world_.kernel.now;
    if (!late || !trusts || looks_again) return;
    findings_.report("L4", name(o) + " does not detect that its volume has changed since member " +
                               hex(world_.cluster.data(o)->id) + " ran on it");
    sight = Sight{};
}

// The agent with the lease keeps all others from acting. While its clock stands still, none of its
// time limits is reached.
bool Detection::acting_clock_stands() const {
    return std::any_of(world_.agents.begin(), world_.agents.end(), [](const auto& agent) {
        return agent->alive() && !agent->ages() &&
               agent->state().lease.phase == LeasePhase::holding;
    });
}

// The agent with the lease can remove the learner through any member that serves. No member is
// removed while it is undecided which content is right, while no replicas are desired, or while
// etcd asks for a password, which no agent has.
void Detection::look_at_learner() {
    const auto leader = world_.cluster.able_leader();
    std::uint64_t of = 0;
    std::uint8_t silent = 0;
    const bool can_see = leader && reaches_its_etcd(*leader) && reads_the_store(*leader) &&
                         !world_.cluster.asks_for_passwords() && !acting_clock_stands();
    if (leader && world_.store.desired.replicas > 0 && !world_.owner.has_members())
        for (const View& view : world_.cluster.process(*leader).conf) {
            const bool quiet = !world_.cluster.process(view.ordinal).answers() ||
                               !world_.network.linked(*leader, view.ordinal);
            if (!view.learner || !quiet || !must_notice(can_see)) continue;
            of = view.id.value;
            silent = view.ordinal;
        }
    const Policy& policy = world_.config.policy;
    const Span stuck = policy.learner_stuck_after;
    const Span authority =
        policy.authority_ttl + policy.authority_stagger * std::int64_t{Network::size};
    if (of != 0 && learner_.of == of && learner_.since + stuck < world_.kernel.now)
        ++findings_.counts.stuck;
    if (!overdue(learner_, of, stuck + bound() + authority)) return;
    const bool noticed =
        std::any_of(world_.agents.begin(), world_.agents.end(), [&](const auto& agent) {
            if (!agent->alive()) return false;
            const State& state = agent->state();
            return removes(state, silent) || state.alarm.phase != AlarmPhase::clear;
        });
    if (noticed) return;
    findings_.report("L4", name(silent) + " is stuck as learner " + hex(MemberId{of}) +
                               ", and no agent detects it");
    learner_ = Sight{};
}

}  // namespace quorate::sim
