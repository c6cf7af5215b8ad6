// Many lives in parallel give the same result, in whichever process each one runs.
#include "tools/simulator/swarm.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <variant>

namespace quorate::cli {
namespace {

SwarmOptions few(unsigned jobs) {
    SwarmOptions options;
    options.first = 1;
    options.last = 6;
    options.jobs = jobs;
    options.life.until = seconds(60);
    return options;
}

const auto ignore_progress = [](const SwarmReport&, const sim::RunVerdict&) {};

TEST(Swarm, SeedsAreARange) {
    EXPECT_EQ(parse_seeds("1..20000"), std::pair(std::uint64_t{1}, std::uint64_t{20000}));
    EXPECT_EQ(parse_seeds("7..7"), std::pair(std::uint64_t{7}, std::uint64_t{7}));
    for (const char* wrong : {"", "7", "8..7", "1..", "..7", "1..x", "a..b", "1...7", "-1..7"})
        EXPECT_EQ(parse_seeds(wrong), std::nullopt) << wrong;
}

TEST(Swarm, LivesEachSeedOnceAndTheSameWithAnyNumberOfProcesses) {
    const std::atomic<bool> stop = false;
    const SwarmReport alone = run_swarm(few(1), stop, ignore_progress);
    const SwarmReport together = run_swarm(few(3), stop, ignore_progress);
    EXPECT_EQ(alone.lives, 6U);
    EXPECT_EQ(together.lives, 6U);
    EXPECT_EQ(alone.digest, together.digest);
    EXPECT_EQ(alone.events, together.events);
    EXPECT_EQ(alone.counts.released, together.counts.released);
    EXPECT_EQ(alone.excuses.lives, 6U);
    EXPECT_EQ(alone.excuses.uses, together.excuses.uses);
    EXPECT_NE(text_of(alone).find(sim::text_of(alone.excuses)), std::string::npos);
    SwarmOptions others = few(1);
    others.first = 2;
    others.last = 7;
    EXPECT_NE(run_swarm(others, stop, ignore_progress).digest, alone.digest);
}

TEST(Swarm, WhatWasFoundIsKeptWhenItIsStopped) {
    std::atomic<bool> stop = false;
    const SwarmReport report =
        run_swarm(few(1), stop, [&](const SwarmReport& so_far, const sim::RunVerdict&) {
            if (so_far.lives == 2) stop = true;
        });
    EXPECT_EQ(report.lives, 2U);
}

// Aborts in about half of the lives, as a broken check of the core would.
Step ends_some_processes(State state, const Event& event) {
    const auto* started = std::get_if<AgentStarted>(&event.observation);
    if (started != nullptr && started->entropy % 8 == 0) std::abort();
    return step(std::move(state), event);
}

TEST(Swarm, ALifeThatEndsItsProcessIsAFailureAndTheOthersGoOn) {
    const std::atomic<bool> stop = false;
    SwarmOptions options = few(2);
    options.last = 20;
    options.core = &ends_some_processes;
    const SwarmReport report = run_swarm(options, stop, ignore_progress);
    EXPECT_EQ(report.lives, 20U);
    EXPECT_EQ(report.exit_code(), 12);
    EXPECT_GT(report.failures.size(), 0U);
    EXPECT_LT(report.failures.size(), 20U);
    for (const sim::RunVerdict& failure : report.failures) {
        EXPECT_EQ(failure.broken(), "CRASH");
        EXPECT_GT(failure.seed, 0U);
    }
}

TEST(Swarm, TheGravestFailureIsTheExitCode) {
    SwarmReport report;
    EXPECT_EQ(report.exit_code(), 0);
    EXPECT_EQ(report.gravest(), nullptr);
    report.failures.emplace_back();
    report.failures[0].ending = sim::Ending::did_not_settle;
    EXPECT_EQ(report.exit_code(), 11);
    report.failures.emplace_back();
    report.failures[1].ending = sim::Ending::broke_safety;
    EXPECT_EQ(report.exit_code(), 10);
    EXPECT_EQ(report.gravest(), &report.failures[1]);
}

TEST(Swarm, AnOracleThatNeverHadToJudgeIsNamed) {
    SwarmReport report;
    report.counts.removals = 3;
    const std::string text = text_of(report);
    EXPECT_NE(text.find("  3  S1 removals\n"), std::string::npos) << text;
    EXPECT_NE(text.find("0  S9 promotions  <- never"), std::string::npos) << text;
}

}  // namespace
}  // namespace quorate::cli
