#include "sim/run/conclude.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/consensus/roster.hpp"
#include "core/facts/sizes.hpp"
#include "core/findings.hpp"
#include "core/parked.hpp"
#include "core/rules/quorum.hpp"

namespace quorate::sim {
namespace {

// Time to replace one bad member after another, each after its limit, and for elections.
Span bound_of(const Policy& policy) {
    return (policy.unresponsive_after + policy.learner_stuck_after) * 4 + minutes(3);
}

// Long enough for three checks of the content. If they find something, it has not settled.
Span hold_window(const Policy& policy) { return policy.hash_check_period * 3 + seconds(10); }

// The cluster is steady for the whole window, and no destructive command is given in it.
bool settles_within(World& world, Span bound) {
    const Instant end = world.kernel.now + bound;
    while (world.kernel.now < end) {
        world.run_for(seconds(1));
        if (!world.oracles.found().empty()) return false;
        if (!world.steady()) continue;
        const std::uint64_t destroyed = world.destructive_commands;
        world.run_for(hold_window(world.config.policy));
        if (world.steady() && world.destructive_commands == destroyed) return true;
    }
    return false;
}

// Large databases are compared rarely, so a difference may outlast the bound before any agent can
// know of it; S14 limits that time. nullopt: the cluster waits for no such comparison.
std::optional<Span> time_to_rare_comparison(const World& world) {
    const auto leader = world.cluster.able_leader();
    if (!leader || world.parked()) return std::nullopt;
    bool differs = false;
    Bytes largest;
    for (const View& view : world.cluster.process(*leader).conf) {
        if (view.learner || !world.cluster.serves(view.ordinal)) continue;
        differs = differs || world.content_differs(*leader, view.ordinal);
        largest = std::max(largest, Bytes{world.cluster.data(view.ordinal)->file_mib << 20});
    }
    const Policy& policy = world.config.policy;
    const Span period = comparison_period(policy, largest);
    return differs && period > policy.hash_check_period ? std::optional(period) : std::nullopt;
}

bool settles(World& world, Span bound) {
    if (settles_within(world, bound)) return true;
    if (!world.oracles.found().empty()) return false;
    const auto more = time_to_rare_comparison(world);
    return more && settles_within(world, *more + bound);
}

// A survivor beyond the desired replicas has no pod. The operator first brings it back and then
// reads the plan again, because that replica may turn out to be no survivor.
bool approve(World& world) {
    world.run_for(seconds(30));
    for (auto survivor = world.best_survivor();
         survivor && !world.store.desired.includes(*survivor); survivor = world.best_survivor()) {
        world.scale(survivor->value + 1);
        world.run_for(seconds(30));
        if (!world.store.desired.includes(*survivor)) return false;  // agents refused it
    }
    return world.approve_rebuild();
}

bool needs_files(const NextStep& step) {
    return step.is(ActionKind::plan_salvage) || step.is(ActionKind::plan_restore) ||
           step.is(ActionKind::begin_from_snapshot);
}

// The first action among the agents' next steps; nullopt: there is none. A lost copy is replaced
// from real files, which the simulator does not have.
std::optional<StepAction> next_action(const World& world) {
    for (const auto& agent : world.agents) {
        if (!agent->alive()) continue;
        for (const Parked& cause : parked_causes(agent->state())) {
            const NextStep& step = cause.next_step;
            if (step.action && !needs_files(step)) return step.action;
        }
    }
    return std::nullopt;
}

// For some agent this is the first cause to deal with.
bool waits_for(const World& world, ParkedBy by) {
    return std::any_of(world.agents.begin(), world.agents.end(), [by](const auto& agent) {
        const auto cause = agent->alive() ? parked(agent->state()) : std::nullopt;
        return cause && cause->by == by;
    });
}

// A volume came back after another cluster was founded, and the operator keeps the cluster on that
// volume: stops all agents, moves the record of the other cluster away, and starts them again.
bool choose_the_cluster_of_a_volume(World& world) {
    const auto& record = world.store.record;
    const auto is_of_another = [&](const Volume& volume) {
        return volume.data && volume.identity && volume.identity->lineage != record->lineage;
    };
    if (!record || world.cluster.able_leader() ||
        std::none_of(world.volumes.begin(), world.volumes.end(), is_of_another))
        return false;
    for (std::uint8_t o = 0; o < World::size; ++o)
        world.kill_agent(o);
    return world.lose_record();
}

// The next step of X37: the survivor's own volume is lost, and the one in its place is not needed,
// because its owner has its data back.
bool move_foreign_data_away(World& world) {
    const auto& record = world.store.record;
    if (!record || !record->rebuild) return false;
    const auto survivor = static_cast<std::uint8_t>(record->rebuild->survivor.value);
    const Volume& volume = world.volumes[survivor];
    if (!volume.data || !volume.identity || volume.identity->ordinal == record->rebuild->survivor ||
        world.oracles.has_lost(static_cast<std::uint8_t>(volume.identity->ordinal.value)))
        return false;
    world.wipe(survivor);
    return true;
}

// While a voter does not serve, the others may be no quorum without the wrong member.
bool remove_a_voter_that_does_not_serve(World& world) {
    const auto leader = world.cluster.able_leader();
    if (!leader) return false;
    const auto& members = world.cluster.process(*leader).conf;
    const auto stuck = std::find_if(members.begin(), members.end(), [&](const View& view) {
        return !view.learner && !world.cluster.serves(view.ordinal);
    });
    return stuck != members.end() &&
           world.suffer("remove member " + std::to_string(int{stuck->ordinal}));
}

// Removes a member whose values are not those that clients wrote, as an operator does after
// comparing the members' content.
bool remove_a_wrong_member(World& world) {
    for (std::uint8_t o = 0; o < World::size; ++o) {
        const EtcdData* data = world.cluster.data(o);
        if (data != nullptr && data->changed != 0 && world.cluster.serves(o) &&
            world.suffer("remove member " + std::to_string(int{o})))
            return true;
    }
    return false;
}

// On servers the next step is `quorate server remove --cancel`, which removes no other server.
void scale_back_to(World& world, std::uint32_t replicas) {
    const auto agent = world.agent_to_ask(0);
    if (world.has_host() || !agent || !world.store.record) {
        world.scale(replicas);
        return;
    }
    Desired desired = consensus::with_replica(world.store.desired, Ordinal{replicas - 1});
    for (const auto& [replica, entry] : world.store.record->replicas)
        if (is_member(*world.store.record, replica, entry))
            desired = consensus::with_replica(desired, replica);
    world.servers.submit(*agent, Servers::unawaited, consensus::SetDesired{desired},
                         world.config.policy.command_deadline);
}

// Voters whose replicas are scaled away may hold the content that decides.
bool bring_silent_voters_back(World& world) {
    const auto leader = world.cluster.able_leader();
    if (!leader) return false;
    std::uint32_t needed = 0;
    for (const View& view : world.cluster.process(*leader).conf)
        if (!view.learner && !world.desires(view.ordinal))
            needed = std::max(needed, view.ordinal + 1U);
    if (needed == 0) return false;
    scale_back_to(world, needed);
    return true;
}

// What was done; empty: the simulator does not have this action, or it was refused.
std::string carry_out(World& world, const StepAction& action) {
    if (action.kind == ActionKind::scale) {
        scale_back_to(world, action.replicas);
        return "scale " + std::to_string(action.replicas);
    }
    if (action.kind == ActionKind::abort_operation) return world.abort_operation(0) ? "abort" : "";
    return action.kind == ActionKind::plan_recovery && world.approve_rebuild() ? "recover plan"
                                                                               : "";
}

// The replicas that the agents ask for: data that is needed lies on a volume whose replica is
// scaled away.
bool scale_as_asked(World& world, bool was_recoverable) {
    const auto action = next_action(world);
    if (action && action->kind == ActionKind::scale) return !carry_out(world, *action).empty();
    // `status` offers no rebuild while replicas that were scaled away would make a quorum.
    for (const auto& agent : world.agents) {
        if (!agent->alive() || !was_recoverable) continue;
        for (const Finding& finding : findings_of(diagnose(agent->state())))
            if (finding.topic == Topic::quorum && finding.next_step.is(ActionKind::scale))
                return !carry_out(world, *finding.next_step.action).empty();
    }
    return false;
}
// On servers a person first gives up the lost acceptors, or no agent could record a plan.
bool give_up_as_asked(World& world) {
    if (world.has_host() || !world.servers.has_lost_its_quorum()) return false;
    world.say("PERSON take-over");
    return world.servers.give_up();
}
bool settles_when_scaled(World& world, Span bound) {
    constexpr int enough = 8;
    const bool was_recoverable = world.oracles.recoverable();
    const auto acts = [&] {
        return give_up_as_asked(world) || scale_as_asked(world, was_recoverable);
    };
    bool settled = settles(world, bound);
    for (int i = 0; i < enough && !settled && acts(); ++i)
        settled = settles(world, bound);
    return settled;
}

// What was done; empty: nothing, because only a snapshot would help.
std::string take_next_step(World& world) {
    if (const auto server = world.servers.split_off()) {
        world.wipe(*server);
        return "starting a server over that is split off";
    }
    if (give_up_as_asked(world)) return "giving up the lost acceptors";
    if (const auto action = next_action(world)) return carry_out(world, *action);
    if (waits_for(world, ParkedBy::content) && bring_silent_voters_back(world))
        return "bringing the silent replicas back";
    if (waits_for(world, ParkedBy::content) && remove_a_voter_that_does_not_serve(world))
        return "removing a voter that does not serve";
    if (waits_for(world, ParkedBy::content) && remove_a_wrong_member(world))
        return "removing a member whose content differs";
    const bool misses_volumes =
        waits_for(world, ParkedBy::replica) || waits_for(world, ParkedBy::quorum);
    if (!misses_volumes) return {};
    if (world.bring_volumes_back()) return "bringing the volumes back";
    if (move_foreign_data_away(world)) return "moving another replica's data away";
    return choose_the_cluster_of_a_volume(world) ? "choosing which cluster to keep" : "";
}

// A volume that went back unnoticed has led the same term again. Members that no fault has changed
// then hold different acknowledged writes, and a person chooses between them.
bool has_two_histories(const World& world) {
    if (!world.oracles.went_back_unaware()) return false;
    const auto is_unchanged = [&](std::uint8_t o) {
        return world.cluster.serves(o) && world.cluster.data(o)->changed == 0;
    };
    for (std::uint8_t a = 0; a < World::size; ++a)
        for (std::uint8_t b = 0; b < a; ++b)
            if (is_unchanged(a) && is_unchanged(b) && world.content_differs(a, b)) return true;
    return false;
}

// A quorum went back unnoticed, and a voter has committed other entries than the leader. It can
// never take the leader's log, but it answers heartbeats, so no agent finds the quorum lost.
bool needed_voter_has_another_history(const World& world, bool recoverable) {
    const auto leader = world.cluster.able_leader();
    if (!leader || !world.oracles.went_back_unaware()) return false;
    const EtcdData& led = *world.cluster.data(*leader);
    std::size_t voters = 0;
    std::size_t apart = 0;
    for (const View& view : world.cluster.process(*leader).conf) {
        if (view.learner) continue;
        ++voters;
        const EtcdData* own = world.cluster.data(view.ordinal);
        if (own != nullptr && own->id == view.id &&
            own->term_at(own->commit) != led.term_at(own->commit))
            ++apart;
    }
    return apart > 0 && (!recoverable || voters - apart < quorum(voters));
}

std::string listed(const std::vector<std::string>& texts) {
    std::string all;
    for (const std::string& text : texts)
        all += (all.empty() ? "" : ", ") + text;
    return all;
}

}  // namespace

Conclusion conclude(World& world, Operator person) {
    world.end_faults();
    world.owner.habit = OwnerHabit::finishes;
    const Instant quiet = world.kernel.now;
    if (const auto left = world.faults.audit(); !left.empty())
        return {Ending::simulator_fault,
                "still active after all faults should have ended: " + listed(left), Span{}};
    if (world.store.desired.replicas == 0) world.scale(3);
    const Span bound = bound_of(world.config.policy);
    bool recoverable = world.oracles.recoverable();
    const bool was_split = world.servers.is_split();
    bool settled = settles_when_scaled(world, bound);
    // The person has ended the split since, and has given up the volumes of one side.
    if (was_split) recoverable = world.oracles.recoverable();
    // An order to rebuild may have been taken back since by a replica that holds more.
    // A change of the voters that an agent asked for before it could know of the last loss may have
    // taken effect since, and so may a restore that was committed before.
    const Instant asked = world.oracles.voters_asked_at();
    if (world.oracles.rebuilt_in_vain_at() >= quiet || world.oracles.restored_at() >= quiet ||
        (asked != Instant{} && asked < quiet + unknowable))
        recoverable = world.oracles.recoverable();
    // On servers, the agent that can reveal a rollback may have been away until the faults ended.
    if (!world.has_host() && world.oracles.went_back_unaware())
        recoverable = recoverable && world.oracles.recoverable();
    const auto after = [&] { return world.kernel.now - quiet; };
    if (settled) return {Ending::converged, "", after()};
    const auto excused = [&](Excuse excuse, bool holds) {
        return world.oracles.excused(excuse, "L1", holds);
    };
    const auto parked = world.parked();
    // Until all members are adopted, their owner repairs them.
    if (world.owner.has_members()) {
        const std::string obstacle = world.owner.obstacle();
        if (excused(Excuse::owner_repairs, !obstacle.empty()))
            return {parked ? Ending::parked : Ending::waiting,
                    "the adoption cannot go on: " + obstacle, after()};
        if (excused(Excuse::another_history, needed_voter_has_another_history(world, false)))
            return {Ending::gap, "the adoption cannot go on: a voter has another history", after()};
    }
    // In each of these cases a person chooses.
    if (parked && (excused(Excuse::two_clusters, world.oracles.founded_unaware()) ||
                   excused(Excuse::undecided_content, world.oracles.content_is_undecidable()) ||
                   excused(Excuse::two_histories, has_two_histories(world))))
        return {Ending::parked, *parked, after()};
    if (!parked &&
        excused(Excuse::another_history, needed_voter_has_another_history(world, recoverable)))
        return {Ending::gap, "a voter that the quorum needs has another history", after()};
    if (excused(Excuse::replaced_survivor,
                world.config.has_tiebreak && recoverable &&
                    parked.value_or("").contains("the pending rebuild needs this replica's own")))
        return {Ending::gap, *parked, after()};
    // After a person removed a member, it may not know of that.
    const bool left_by_hand = world.oracles.lasts(world.by_hand_at) && !world.cluster.able_leader();
    // After false reports a replica may park although its volume is whole. A person then decides.
    const bool misled = world.oracles.is_misled();
    std::string what;
    if (parked && (excused(Excuse::quorum_lost, !recoverable) ||
                   excused(Excuse::removed_by_hand, left_by_hand) ||
                   excused(Excuse::false_reports, misled))) {
        if (person == Operator::absent || world.cluster.able_leader() || !approve(world))
            return {Ending::parked, *parked, after()};
        settled = settles_when_scaled(world, bound);
        if (settled) return {Ending::converged, "rebuilt from the best survivor", after()};
        const auto again = world.parked();
        if (again && (excused(Excuse::quorum_lost, !world.oracles.recoverable()) ||
                      excused(Excuse::false_reports, misled)))
            return {Ending::parked, *again, after()};
        what = "after the approved rebuild: ";
    }
    what += world.why_not_steady() + (parked ? "; parked: " + *parked : "") +
            (recoverable ? "; recoverable" : "; not recoverable") + ", last voters " +
            world.oracles.voters_text();
    return {Ending::did_not_settle, what, after()};
}

std::string break_one_more_thing(World& world) {
    constexpr Span election_max = seconds(30);
    const std::vector<Ordinal> replicas = world.store.desired.ordinals();
    const std::uint64_t seed = world.config.seed;
    const std::string victim = std::to_string(replicas[seed / 3 % replicas.size()].value);
    std::string fault = "a restart of all replicas";
    world.say("the life has converged; one more failure follows");
    if (replicas.size() == quorum(replicas.size()) || seed % 3 == 0) {
        for (const Ordinal replica : replicas)
            world.suffer("kill agent " + std::to_string(replica.value));
    } else {
        fault = (seed % 3 == 1 ? "hold " : "wipe ") + victim;
        world.suffer(fault);
        world.run_for(election_max);
        if (!world.cluster.able_leader()) return "no member leads after " + fault;
    }
    world.end_faults();
    const bool has_healed = settles(world, bound_of(world.config.policy));
    if (const auto& found = world.oracles.found(); !found.empty())
        return fault + " broke " + found.front().id + ": " + found.front().what;
    return has_healed ? "" : "not healed after " + fault + ": " + world.why_not_steady();
}

static bool was_rebuilt_without_an_order(const World& world) {
    return std::ranges::any_of(world.agents, [](const Placed<Agent>& agent) {
        const Facts& facts = agent->state().facts;
        return facts.record && !facts.record->rebuild && facts.disk && facts.disk->identity &&
               facts.record->epoch < facts.disk->identity->epoch;
    });
}

// `done`: the steps that a person has taken.
static bool has_an_unlisted_server(const World& world, const std::string& done) {
    if (world.has_host()) return false;
    if (world.cluster.able_leader()) return world.servers.some_is_newer_than_the_state();
    return done.contains("volumes back") &&
           world.parked().value_or("").contains("can list this machine");
}

std::string follow_next_steps(World& world) {
    constexpr int enough = 8;
    std::string done;
    for (int i = 0; i < enough; ++i) {
        const std::string step = take_next_step(world);
        if (step.empty()) break;
        world.say("PERSON " + step);
        done += (done.empty() ? "" : ", ") + step;
        if (settles(world, bound_of(world.config.policy))) return {};
        const auto& found = world.oracles.found();
        if (!found.empty()) return done + " broke " + found.front().id + ": " + found.front().what;
        if (!world.parked()) return done + " did not settle the cluster: " + world.why_not_steady();
    }
    const auto parked = world.parked();
    Oracles& oracles = world.oracles;
    if (!parked || oracles.excused(Excuse::quorum_lost, "L7", !oracles.recoverable()) ||
        oracles.excused(Excuse::two_clusters, "L7", oracles.founded_unaware()) ||
        oracles.excused(Excuse::two_histories, "L7", oracles.went_back_unaware()) ||
        oracles.excused(Excuse::cancelled_rebuild, "L7",
                        world.config.has_tiebreak && done.contains("volumes back") &&
                            was_rebuilt_without_an_order(world)) ||
        oracles.excused(Excuse::unlisted_server, "L7", has_an_unlisted_server(world, done)))
        return {};
    return (done.empty() ? "none is available" : done + " left the cluster parked") + ": " +
           *parked;
}

}  // namespace quorate::sim
