#include "sim/run/course.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"

namespace quorate::sim {
namespace {

Config config_of(const Tape& tape, const LifeOptions& options) {
    Config config = config_of(tape);
    config.step = options.core;
    config.onlooker = options.onlooker;
    config.released_into = options.released_into;
    config.leaps = options.leaps;
    return config;
}

std::vector<Episode> timed_in(const Tape& tape) {
    std::vector<Episode> timed;
    for (const Episode& episode : tape.episodes)
        if (episode.command == 0 && episode.at < tape.faults_end) timed.push_back(episode);
    return timed;
}

std::vector<Episode> planned_in(const Tape& tape) {
    std::vector<Episode> planned;
    for (const Episode& episode : tape.episodes)
        if (episode.command != 0) planned.push_back(episode);
    return planned;
}

// Both tapes begin in the same world. Only their faults, the end of these and the approval differ.
bool begin_alike(const Tape& a, Tape b) {
    b.episodes = a.episodes;
    b.faults_end = a.faults_end;
    b.approves = a.approves;
    return a == b;
}

// A life ends where it has converged or parked. What happens then is another one, on a copy.
void leave_out_of_the_story(World& sequel) {
    if (sequel.watched() && !sequel.config.onlooker->stays_for_next_steps())
        sequel.config.onlooker = nullptr;
    sequel.config.released_into = nullptr;
}

bool serves_from_damaged_files(const World& world) {
    for (std::uint8_t o = 0; o < World::size; ++o)
        if (world.cluster.serves(o) && world.cluster.data(o)->damage != Damage::none) return true;
    return false;
}

Span next_second(Span at) { return Span{(at.us / 1'000'000 + 1) * 1'000'000}; }

}  // namespace

Course::Course(const Tape& tape, const LifeOptions& options)
    : tape_(tape),
      stop_(options.stop),
      world_(config_of(tape, options)),
      begin_(world_.kernel.now),
      timed_(timed_in(tape)) {
    for (const Episode& episode : planned_in(tape))
        world_.faults.plan(episode);
}

bool Course::broken() const {
    return stop_ == Stop::at_the_first_violation && !world_.oracles.found().empty();
}

bool Course::go_on() {
    if (broken()) return false;
    const bool all_begun = begun_ == timed_.size();
    const Span due = all_begun ? tape_.faults_end : timed_[begun_].at;
    if (at() < due) {
        world_.run_until(begin_ + std::min(due, next_second(at())));
        return true;
    }
    if (all_begun) return false;
    world_.faults.begin(timed_[begun_++]);
    return true;
}

RunVerdict Course::end() {
    Conclusion end;
    if (!broken()) end = conclude(world_, tape_.approves ? Operator::approves : Operator::absent);
    const bool needs_a_person = end.ending == Ending::parked || end.ending == Ending::gap;
    if (!broken() && needs_a_person && !world_.owner.has_members()) {
        World after(world_);
        leave_out_of_the_story(after);
        const std::string why = follow_next_steps(after);
        world_.oracles.take_excuses_of(after.oracles);
        if (!why.empty()) end = {Ending::did_not_settle, "next steps: " + why, end.settled_after};
    }
    if (world_.oracles.found().empty() && end.ending == Ending::converged) {
        World after(world_);
        leave_out_of_the_story(after);
        const std::string why = break_one_more_thing(after);
        if (!why.empty()) {
            // The agent has reported the damage, and with so few replicas no quorum is intact.
            const bool is_parked = world_.oracles.excused(
                Excuse::quorum_lost, "L1",
                serves_from_damaged_files(world_) && after.parked() &&
                    !after.oracles.recoverable() && after.oracles.found().empty());
            end = {is_parked ? Ending::parked : Ending::did_not_settle, "one more failure: " + why,
                   end.settled_after};
        }
    }
    if (!broken()) world_.oracles.finish();
    RunVerdict verdict;
    verdict.seed = tape_.seed;
    verdict.ending = end.ending;
    verdict.what = end.what;
    verdict.settled_after = end.settled_after;
    verdict.violations = world_.oracles.found();
    if (!verdict.violations.empty()) {
        verdict.ending = Ending::broke_safety;
        verdict.what = verdict.violations.front().id + ": " + verdict.violations.front().what;
        verdict.broken_at = world_.oracles.found_at();
    }
    verdict.digest = world_.kernel.digest;
    verdict.deeds = world_.kernel.deeds;
    verdict.events = world_.kernel.events;
    verdict.faults = world_.faults.injected();
    verdict.faults_at_commands = world_.faults.took_at_commands();
    verdict.injected = world_.faults.counts();
    verdict.virtual_time = at();
    verdict.counts = world_.oracles.counts();
    if (verdict.good() && !first_used(verdict.counts.excused, ExcuseKind::gap).empty())
        verdict.ending = Ending::gap;
    verdict.acknowledged = verdict.counts.acknowledged;
    verdict.coverage = world_.coverage;
    for (const auto& agent : world_.agents)
        verdict.decisions += agent->decisions();
    return verdict;
}

// The planned faults that would still wait if this life had been run with `tape`; nullopt: its life
// would not be the same so far. A fault that `tape` leaves out must still be waiting, because then
// it had no effect yet. A fault that only `tape` has might have had an effect.
std::optional<std::vector<Episode>> Course::waiting_under(const Tape& tape) const {
    if (!begin_alike(tape_, tape) || tape.faults_end < at()) return std::nullopt;
    const std::vector<Episode> timed = timed_in(tape);
    const auto begun = timed_.begin() + static_cast<std::ptrdiff_t>(begun_);
    if (timed.size() < begun_ || !std::equal(timed_.begin(), begun, timed.begin()))
        return std::nullopt;
    if (timed.size() > begun_ && timed[begun_].at < at()) return std::nullopt;
    std::vector<Episode> waiting = world_.faults.planned();
    const std::vector<Episode> planned = planned_in(tape);
    auto next = planned.begin();
    for (const Episode& episode : planned_in(tape_)) {
        if (next != planned.end() && *next == episode) {
            ++next;
            continue;
        }
        const auto found = std::find(waiting.begin(), waiting.end(), episode);
        if (found == waiting.end()) return std::nullopt;
        waiting.erase(found);
    }
    if (next != planned.end()) return std::nullopt;
    return waiting;
}

void Course::turn_to(const Tape& tape) {
    auto waiting = waiting_under(tape);
    QUORATE_REQUIRE(waiting.has_value());
    world_.faults.plan_only(std::move(*waiting));
    timed_ = timed_in(tape);
    tape_ = tape;
}

}  // namespace quorate::sim
