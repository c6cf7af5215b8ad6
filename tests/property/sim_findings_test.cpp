// What `quorate status` would print in simulated lives: whenever a replica is not ready, a finding
// names it, a cause and a step; and the steps help, where a life ends parked and in the middle of
// one.
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <list>
#include <map>
#include <set>
#include <utility>

#include "core/facts/evidence.hpp"
#include "core/findings.hpp"
#include "sim/run/run.hpp"
#include "sim/world/world.hpp"
#include "tests/support/environment.hpp"

namespace quorate::sim {
namespace {

bool is_ready_in(const World& world, std::uint32_t o) {
    return world.agents[o]->alive() && world.agents[o]->says_ready();
}

// Then the status shows the restore and its step, and members that are stopped are no finding.
bool is_being_restored(const World& world) {
    return std::any_of(world.agents.begin(), world.agents.end(), [](const auto& agent) {
        return agent->alive() && restore_holds_etcd(agent->state().facts);
    });
}

std::vector<Finding> findings_in(const World& world) {
    std::vector<Diagnosis> all;
    std::vector<Ordinal> expected;
    bool serving = false;
    for (std::uint8_t o = 0; o < World::size; ++o) {
        if (o < world.store.desired.replicas) expected.push_back({o});
        if (!world.runs(o) || world.agents[o]->frozen()) continue;
        // A copy, because a state notes the instants that it is compared with.
        const State state = world.agents[o]->state();
        if (state.facts.settings.addresses.empty()) continue;
        all.push_back(diagnose(state));
        serving = serving || is_ready_in(world, o);
    }
    return findings_of(all, expected, serving);
}

std::string printed(const std::vector<Finding>& findings) {
    std::string text;
    for (const Finding& one : findings)
        text += "\n" + (one.replica ? std::to_string(one.replica->value) : "all") + ": " +
                one.what + " => " + one.next_step.advice;
    return text;
}

// Reads the status once a second.
struct StatusReader final : Onlooker {
    Instant next;
    std::set<Topic> topics;
    std::uint64_t degraded = 0;
    std::map<std::string, int> kinds;  // of last findings: how many states were kept
    std::set<std::string> kinds_of_this_life;
    std::list<World> kept;

    // A few states of each kind, from different lives.
    void keep(const World& world, const Finding& last) {
        std::string kind = last.what.substr(0, last.what.find_first_of("(:;")) + last.doing +
                           last.next_step.advice;
        std::erase_if(kind, [](char c) { return c < 'g' || c > 'z'; });  // also hexadecimal ids
        if (kinds_of_this_life.insert(kind).second && kinds[kind]++ < 3)
            kept.emplace_back(world).config.onlooker = nullptr;
    }

    void said(const World&, const std::string&) override {}
    void decided(const World&, std::uint8_t, const Event&, const Decision&) override {}
    void happened(const World& world, const Happening&) override {
        if (world.kernel.now < next) return;
        next = world.kernel.now + seconds(1);
        if (world.steady() || is_being_restored(world)) return;
        ++degraded;
        const std::vector<Finding> findings = findings_in(world);
        if (!findings.empty() && world.store.desired.replicas > 0) keep(world, findings.back());
        for (const Finding& one : findings) {
            topics.insert(one.topic);
            EXPECT_FALSE(one.what.empty() || one.doing.empty() || one.next_step.advice.empty())
                << printed({one});
        }
        for (std::uint32_t o = 0; o < world.store.desired.replicas; ++o) {
            const auto explains = [&](const Finding& one) {
                return one.replica ? one.replica == Ordinal{o} : one.topic >= Topic::outage;
            };
            if (is_ready_in(world, o) || std::any_of(findings.begin(), findings.end(), explains))
                continue;
            ADD_FAILURE() << "nothing explains replica " << o << printed(findings);
            next = next + hours(24);
        }
    }
};

bool becomes_steady(World& world) {
    for (int waited = 0; waited < 900 && !world.steady(); ++waited)
        world.run_for(seconds(1));
    return world.steady();
}

// Types the command that the status ends with, until there is none. True: that was all it took.
// Other steps are left to sim/run/conclude.cpp, which follows them in every life.
bool commands_heal(World& world) {
    for (int typed = 0; typed < 8; ++typed) {
        const std::vector<Finding> findings = findings_in(world);
        if (findings.empty()) break;
        const Finding& last = findings.back();
        // The simulator has no backup of a database that etcd cannot open.
        if (last.next_step.advice.find("restore a backup") != std::string::npos) return false;
        // No fault is left, so to wait or to read a log is no help.
        if (last.topic < Topic::quorum) break;
        const NextStep& step = last.next_step;
        if (step.is(ActionKind::scale))
            world.scale(step.action->replicas);
        else if (!step.is(ActionKind::abort_operation) && !step.is(ActionKind::plan_recovery))
            return false;
        else if (step.is(ActionKind::abort_operation) ? !world.abort_operation(0)
                                                      : !world.approve_rebuild())
            break;
        if (becomes_steady(world)) return true;
    }
    ADD_FAILURE() << "the steps do not help: " << world.why_not_steady()
                  << printed(findings_in(world));
    return false;
}

TEST(Lives, HaveAStatusThatNamesReplicaCauseAndAStepThatHelps) {
    if (!test::variable("QUORATE_LAW_CASES").empty()) GTEST_SKIP() << "too few lives park";
    constexpr std::uint64_t seeds = 240;
    StatusReader reader;
    std::uint64_t healed = 0;
    std::uint64_t recovered = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        RunOptions options;
        options.seed = seed;
        Tape tape = draw_tape(options);
        tape.approves = false;
        reader.next = {};
        run_tape(tape, {.onlooker = &reader, .look = [&](const World& end) {
                            if (end.steady()) return;
                            World after(end);
                            if (commands_heal(after)) ++healed;
                        }});
        // The steps of a degraded cluster are to wait, or to repair a network, disk or process.
        for (World& degraded : std::exchange(reader.kept, {})) {
            SCOPED_TRACE("from" + printed(findings_in(degraded)));
            degraded.end_faults();
            if (becomes_steady(degraded) || commands_heal(degraded)) ++recovered;
        }
        reader.kinds_of_this_life.clear();
    }
    std::cout << reader.degraded << " states read, " << healed << " parked lives healed, "
              << recovered << " states of " << reader.kinds.size() << " kinds recovered\n";
    EXPECT_GT(recovered, reader.kinds.size());
    reader.topics.insert(Topic::backup);  // reported by the backup program, which no life runs
    reader.topics.insert(Topic::risk);  // from the checks of the claims, which no life runs either
    reader.topics.insert(Topic::loss);  // made from the names of folders, outside of the core
    EXPECT_EQ(reader.topics.size(), static_cast<std::size_t>(Topic::parked) + 1);
    EXPECT_GT(healed, seeds / 50);
}

}  // namespace
}  // namespace quorate::sim
