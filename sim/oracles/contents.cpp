#include "sim/oracles/contents.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "core/base/mix.hpp"
#include "core/explain.hpp"
#include "core/facts/sizes.hpp"
#include "core/rules/waking.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {

std::uint64_t Contents::list_of(std::uint8_t leader) const {
    std::uint64_t digest = 1;
    for (const View& view : world_.cluster.process(leader).conf)
        digest = mix(digest, view.id.value * 2 + (view.learner ? 1 : 0));
    return digest;
}

// Only comparisons of voters count: missing content on a learner says nothing about the leader. A
// member that a majority agrees with is no longer a suspect, whichever agent suspected it, and also
// when the answers arrive while no member leads.
void Contents::observed(std::uint8_t agent, CommandId asked, const ContentCompared& compared) {
    const auto leader = world_.cluster.able_leader();
    const Command* command = world_.agents[agent]->state().in_flight.find(asked);
    if (command == nullptr) return;
    std::map<std::uint32_t, std::size_t> with_it;
    std::set<std::int64_t> compacted;
    std::size_t answered = 0;
    for (const auto& [ordinal, hash] : compared.hashes) {
        if (!hash.answered) continue;
        const auto& conf = world_.cluster.process(leader.value_or(agent)).conf;
        const bool votes =
            std::any_of(conf.begin(), conf.end(), [&, &one = hash](const View& view) {
                return view.id == one.member_id && !view.learner;
            });
        if (!votes) return;
        ++answered;
        ++with_it[hash.hash];
        compacted.insert(hash.compact_revision.value);
    }
    if (answered < 2 || compacted.size() > 1) return;  // nothing could be compared
    for (const auto& [ordinal, hash] : compared.hashes) {
        if (!hash.answered) continue;
        const auto o = static_cast<std::uint8_t>(ordinal.value);
        if (with_it[hash.hash] * 2 > answered) {
            for (Suspects& found : suspects_)
                found[o].reset();
            continue;
        }
        if (!leader) continue;
        Suspect& suspect = suspects_[agent][o].emplace(Suspect{});
        suspect.life = world_.agents[agent]->life();
        suspect.asked = asked;
        suspect.asked_at =
            command->deadline -
            time_allowed(command->body, world_.agents[agent]->state().facts.settings);
        suspect.id = hash.member_id;
        suspect.list = list_of(*leader);
        suspect.found_at = world_.kernel.now;
    }
}

void Contents::audit() {
    const auto leader = world_.cluster.able_leader();
    if (leader)
        watch(*leader);
    else
        differing_ = {};
    for (std::uint8_t o = 0; o < Network::size; ++o)
        check_ready(o);
    for (std::uint8_t finder = 0; finder < Network::size; ++finder)
        for (std::uint8_t o = 0; o < Network::size; ++o)
            if (suspects_[finder][o]) check_suspect(finder, o);
}

void Contents::watch(std::uint8_t leader) {
    const Agent& agent = *world_.agents[leader];
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const auto& conf = world_.cluster.process(leader).conf;
        const EtcdData* data = world_.cluster.data(o);
        if (data != nullptr) largest_file_ = std::max(largest_file_, Bytes{data->file_mib << 20});
        const bool votes =
            data != nullptr && std::any_of(conf.begin(), conf.end(), [&](const View& view) {
                return view.id == data->id && view.ordinal == o && !view.learner;
            });
        const bool comparable =
            votes && o != leader && world_.cluster.serves(o) && world_.cluster.serves(leader);
        const bool sees = agent.alive() && agent.ages() && !agent.halted() &&
                          !world_.cluster.asks_for_passwords();
        if (!comparable || !world_.content_differs(leader, o) ||
            findings_.excused(Excuse::cannot_see, "S14", !sees)) {
            differing_[o].reset();
            continue;
        }
        ++findings_.counts.differing;
        const bool goes_on = differing_[o] && differing_[o]->leader == leader &&
                             differing_[o]->life == agent.life() && differing_[o]->id == data->id;
        const Instant now = world_.kernel.now;
        if (!goes_on) differing_[o] = Differing{leader, agent.life(), data->id, now, Instant{}};
        Differing& one = *differing_[o];
        const bool lately = one.noticed_at + unknowable > now;
        if (noticed(one) || (lately && asks_anew(agent.state()))) one.noticed_at = now;
        const Instant since = std::max(one.since, agent.runs_since());
        const Span bound = comparison_period(world_.config.policy, largest_file_) * 2 + unknowable;
        if (since + bound > now || one.noticed_at + unknowable > now) continue;
        findings_.report("S14", name(o) + " differs in content from " + name(leader) +
                                    ", and no agent has noticed for " +
                                    std::to_string((now - since).us / 1'000'000) + " s");
        one.since = now;  // reported once
    }
}

// The agent first ends a change that is under way, and waits for a lost answer until its deadline.
bool Contents::asks_anew(const State& state) {
    const ChangePhase phase = state.change.phase;
    if (phase != ChangePhase::idle && phase != ChangePhase::catching_up) return true;
    return std::any_of(state.in_flight.begin(), state.in_flight.end(), [](const auto& one) {
        const CommandBody& body = one.second.body;
        return std::holds_alternative<ListMembers>(body) ||
               std::holds_alternative<CompareContent>(body);
    });
}

// Of two members that differ, the leader may be the one that was found to be wrong.
bool Contents::noticed(const Differing& one) const {
    const EtcdData* leading = world_.cluster.data(one.leader);
    const MemberId leader = leading != nullptr ? leading->id : MemberId{};
    return std::any_of(world_.agents.begin(), world_.agents.end(), [&](const auto& agent) {
        if (!agent->alive()) return false;
        const State& state = agent->state();
        return state.alarm.phase != AlarmPhase::clear || state.facts.diverged.contains(one.id) ||
               state.facts.diverged.contains(leader) ||
               (state.facts.judged.at >= one.since &&
                state.facts.judged.verdict == HashVerdict::undecided) ||
               (state.change.phase != ChangePhase::idle && state.change.member_id == one.id);
    });
}

bool Contents::truly_differs(std::uint8_t o) const {
    for (std::uint8_t other = 0; other < Network::size; ++other)
        if (other != o && world_.cluster.serves(other) && world_.content_differs(o, other))
            return true;
    return false;
}

// An agent that was frozen reports its old state until its first probe has ended.
void Contents::check_ready(std::uint8_t o) {
    const Agent& agent = *world_.agents[o];
    const Instant served = world_.oracles.served_at(o);
    const Span budget = world_.config.policy.probe_period * 2;
    if (!agent.says_ready()) return;
    ++findings_.counts.ready;
    if (served + budget >= world_.kernel.now) return;
    const bool just_woke = agent.runs_since() + budget >= world_.kernel.now;
    if (findings_.excused(Excuse::frozen_agent, "S15", just_woke)) return;
    findings_.report("S15", name(o) + " is reported ready although it last served " +
                                std::to_string((world_.kernel.now - served).us / 1'000) +
                                " ms ago");
}

// An agent cannot know how old a result is that it slept through, and drops it (S12).
bool Contents::was_dropped(const State& finder, Suspect& suspect) {
    if (suspect.taken) return false;
    if (!finder.in_flight.contains(suspect.asked)) suspect.taken = true;
    return finder.facts.slept_at > suspect.asked_at;
}

// The agent that found the difference can report it: both run, are connected, and know the same
// cluster (its lineage and epoch).
bool Contents::in_touch(std::uint8_t finder, std::uint8_t o, const Suspect& suspect) const {
    const Agent& sender = *world_.agents[finder];
    const Agent& receiver = *world_.agents[o];
    if (!sender.alive() || sender.life() != suspect.life) return false;
    if (finder == o) return true;
    if (world_.config.policy.peers_wait == Span{}) return false;
    const Span enough = world_.config.policy.probe_period * 3;
    const Instant since =
        std::max({suspect.found_at, world_.network.linked_since(finder, o), sender.runs_since(),
                  receiver.runs_since(), sender.reported_falsely_at()});
    const auto& senders = sender.state().facts.record;
    const auto& known = receiver.state().facts.record;
    return world_.network.linked(finder, o) && !sender.frozen() && !receiver.frozen() && senders &&
           known && senders->lineage == known->lineage && senders->epoch == known->epoch &&
           since + enough <= world_.kernel.now;
}

// After a report the agent knows it for two checks, without another report.
bool Contents::must_know(std::uint8_t finder, std::uint8_t o, Suspect& suspect) const {
    if (in_touch(finder, o, suspect)) {
        suspect.reported = true;
        suspect.in_touch_at = world_.kernel.now;
    }
    const Span kept = world_.config.policy.hash_check_period * 2;
    const bool reported_in_this_life = suspect.in_touch_at >= world_.agents[o]->runs_since();
    return suspect.reported && reported_in_this_life &&
           world_.kernel.now < suspect.in_touch_at + kept;
}

namespace {

// An agent dates a peer's comparison by its age. While its clock stands still, that places it
// before the agent's own last one, and nothing shows that it was later.
bool seems_outdated(const Agent& agent, Ordinal finder, Instant found_at) {
    if (!agent.alive() || !agent.clock_stood_after(found_at)) return false;
    const Facts& facts = agent.state().facts;
    const PeerFact* peer = facts.peers.find(finder);
    return peer != nullptr && peer->report.content && !peer->report.content->doubted.empty() &&
           peer->content_compared_at < facts.judged.at;
}

}  // namespace

// When the members have changed, it is open again whether this one differs. An agent that compares
// anew may drop the finding for as long as the comparison takes.
void Contents::check_suspect(std::uint8_t finder, std::uint8_t o) {
    const Agent& agent = *world_.agents[o];
    const EtcdData* data = world_.cluster.data(o);
    const auto leader = world_.cluster.able_leader();
    auto& suspect = suspects_[finder][o];
    const bool own = finder == o;
    if (own && (!agent.alive() || suspect->life != agent.life())) return suspect.reset();
    if (findings_.excused(Excuse::frozen_agent, "S14",
                          was_dropped(world_.agents[finder]->state(), *suspect)) ||
        findings_.excused(Excuse::standing_clock, "S14",
                          !own && seems_outdated(agent, Ordinal{finder}, suspect->found_at)))
        return suspect.reset();
    const bool so = leader && data != nullptr && data->id == suspect->id &&
                    suspect->list == list_of(*leader) && truly_differs(o) &&
                    must_know(finder, o, *suspect);
    if (so) ++(own ? findings_.counts.suspects : findings_.counts.suspects_reported);
    if (!so || !agent.says_ready()) {
        suspect->ready_since = Instant{};
        return;
    }
    if (suspect->ready_since == Instant{}) suspect->ready_since = world_.kernel.now;
    if (suspect->ready_since + world_.config.policy.probe_period > world_.kernel.now) return;
    findings_.report("S14", name(o) + " is reported ready although " +
                                (own ? "its agent" : "the agent of " + name(finder)) +
                                " found that its content differs");
    suspect.reset();  // reported once
}

}  // namespace quorate::sim
