// A tape determines a life: a seed writes it, a text holds it, one function ends the life, and a
// failing one can be reduced.
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <set>

#include "sim/report/report.hpp"
#include "sim/run/run.hpp"
#include "sim/script/script.hpp"
#include "sim/shrink/shrink.hpp"
#include "sim/tape/tape.hpp"

namespace quorate::sim {
namespace {

Tape drawn(std::uint64_t seed) {
    TapeOptions options;
    options.seed = seed;
    return draw_tape(options);
}

TEST(Tape, ItsTextIsTheSameTape) {
    for (std::uint64_t seed = 1; seed <= 2'000; ++seed) {
        Tape tape = drawn(seed);
        std::string why;
        const auto read = parse_tape(text_of(tape, "as drawn"), why);
        ASSERT_TRUE(read) << "seed " << seed << ": " << why;
        ASSERT_EQ(tape, *read) << "seed " << seed << "\n" << text_of(tape, "as drawn");
    }
}

TEST(Tape, AScenarioOfItIsTheSameLife) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        const Tape tape = drawn(seed);
        EXPECT_EQ(run_tape(tape).digest, run_script(text_of(tape, "as drawn")).digest);
    }
}

TEST(Tape, EveryFaultIsDrawnInSomeLife) {
    std::set<Fault> drawn_ones;
    TapeOptions options;
    for (options.seed = 1; options.seed <= 2'100; ++options.seed) {
        if (options.seed > 2'000) options.place = PlaceKind::servers;
        for (const Episode& episode : draw_tape(options).episodes)
            drawn_ones.insert(episode.fault);
    }
    for (std::size_t i = 0; i < faults_count; ++i) {
        const auto fault = static_cast<Fault>(i);
        EXPECT_EQ(is_drawn(fault), drawn_ones.count(fault) > 0) << kind_of(fault).verb;
    }
}

TEST(Tape, OnlyTheFaultsThatWereAskedForAreDrawn) {
    TapeOptions options;
    std::string unknown;
    options.faults = *parse_faults("wipe,network,freeze", unknown);
    for (options.seed = 1; options.seed <= 50; ++options.seed)
        for (const Episode& episode : draw_tape(options).episodes) {
            const FaultKind& kind = kind_of(episode.fault);
            const bool of_a_node = episode.fault == Fault::hold;  // lost together with a node
            EXPECT_TRUE(kind.family == Family::network || episode.fault == Fault::wipe ||
                        episode.fault == Fault::freeze || of_a_node)
                << kind.verb;
        }
    EXPECT_FALSE(parse_faults("wipe,nonsense", unknown));
    EXPECT_EQ("nonsense", unknown);
}

Episode some(const FaultKind& kind) {
    Episode episode;
    episode.fault = kind.fault;
    episode.one = 1;
    episode.other = kind.shape == Shape::two ? 2 : 0;
    episode.number = kind.least;
    episode.left = 1;
    episode.right = 6;
    return episode;
}

TEST(Faults, OneFunctionEndsWhateverGoesOn) {
    for (std::size_t i = 0; i < faults_count; ++i) {
        const FaultKind& kind = kind_of(static_cast<Fault>(i));
        Config config;
        config.policy = quick_policy();
        if (needs_servers(kind.fault)) config.place = PlaceKind::servers;
        World world(config);
        world.run_for(seconds(20));
        world.faults.begin(some(kind));
        EXPECT_EQ(
            kind.lasts_most == Span{} && kind.shape != Shape::crash && kind.fault != Fault::fill,
            world.faults.audit().empty())
            << kind.verb;
        world.run_for(milliseconds(100));
        world.end_faults();
        EXPECT_EQ(std::vector<std::string>{}, world.faults.audit()) << kind.verb;
    }
}

// It is not enough that a fault began: it must have influenced something.
TEST(Faults, WhatLastsIsFelt) {
    TapeOptions options;
    options.until = seconds(120);
    options.faults = {
        Fault::disk_errors,  Fault::full_disk,  Fault::slow_disk,     Fault::read_only,
        Fault::wall_ahead,   Fault::wall_back,  Fault::out_of_memory, Fault::crash_loop,
        Fault::port_taken,   Fault::no_files,   Fault::leftover,      Fault::bandwidth,
        Fault::blackhole,    Fault::slow_apply, Fault::auth,          Fault::flip_journal,
        Fault::full_journal, Fault::post_twice, Fault::false_reports};
    std::array<std::uint64_t, faults_count> felt{};
    for (options.seed = 1; options.seed <= 60; ++options.seed) {
        const RunVerdict verdict = run_seed(options);
        for (std::size_t i = 0; i < faults_count; ++i)
            felt[i] += verdict.injected[i].felt;
    }
    for (const Fault fault : options.faults)
        EXPECT_GT(felt[static_cast<std::size_t>(fault)], 0U) << kind_of(fault).verb;
}

TEST(Faults, WhatIsStoredForAWhileIsDeletedAsSoonAsAMemberLeads) {
    Config config;
    config.policy = quick_policy();
    World world(config);
    world.run_for(seconds(20));
    world.suffer("store 50 for 10s");
    world.run_for(seconds(5));
    EXPECT_EQ(50U, world.cluster.process(*world.cluster.able_leader()).stored_mib);
    world.suffer("partition 0 | 1 2");
    world.suffer("partition 1 | 2");
    world.run_for(seconds(20));
    world.end_faults();
    world.run_for(seconds(20));
    EXPECT_EQ(0U, world.cluster.process(*world.cluster.able_leader()).stored_mib);
}

TEST(Faults, ABinaryThatIsNotWrongIsNone) {
    Config config;
    config.policy = quick_policy();
    World world(config);
    world.run_for(seconds(20));
    EXPECT_FALSE(world.suffer("wrong binary 1 3.6.16")) << "the next one may be right";
    EXPECT_TRUE(world.suffer("wrong binary 1 3.7.3"));
    EXPECT_FALSE(world.suffer("wrong binary 1 3.4.23")) << "it is wrong already";
    world.end_faults();
    EXPECT_EQ(config.version, world.cluster.binary(1));
}

TEST(Faults, OneThatLastsIsOverWhenItsTimeIs) {
    Config config;
    World world(config);
    world.suffer("partition 0 | 1 2 for 3s");
    world.suffer("one-way 1 0 for 5s");
    world.run_for(seconds(4));
    EXPECT_TRUE(world.network.delivers(0, 1));
    EXPECT_FALSE(world.network.delivers(1, 0)) << "another fault still holds it";
    world.run_for(seconds(2));
    EXPECT_TRUE(world.network.whole());
}

// A core that never adds a member, so every fault that loses one makes the life fail.
Step adds_no_member(State state, const Event& event) {
    Step result = step(std::move(state), event);
    std::erase_if(result.decision.commands, [](const Command& command) {
        return std::holds_alternative<AddLearner>(command.body);
    });
    return result;
}

TEST(Shrink, KeepsTheFailureAndLosesTheRest) {
    const ShrinkOptions options{.core = &adds_no_member};
    const auto run = [](const Tape& tape) {
        return run_tape(tape, {.stop = Stop::at_the_first_violation, .core = &adds_no_member});
    };
    Tape tape;
    std::optional<Shrunk> shrunk;
    for (std::uint64_t seed = 1; !shrunk && seed <= 40; ++seed) {
        tape = drawn(seed);
        if (tape.episodes.size() > 20) shrunk = shrink(tape, options);
    }
    ASSERT_TRUE(shrunk) << "no life fails with a core that adds no member";
    EXPECT_FALSE(shrunk->verdict.good());
    EXPECT_EQ(shrunk->verdict.signature(), run(shrunk->tape).signature());
    EXPECT_LE(shrunk->tape.episodes.size(), 8U) << text_of(shrunk->tape, "reduced");
    if (shrunk->minimal)
        for (std::size_t i = 0; i < shrunk->tape.episodes.size(); ++i) {
            Tape without = shrunk->tape;
            without.episodes.erase(without.episodes.begin() + static_cast<std::ptrdiff_t>(i));
            EXPECT_NE(shrunk->verdict.signature(), run(without).signature());
        }
    // Without checkpoints the same lives give the same result.
    const auto slowly = shrink(tape, {.core = &adds_no_member, .checkpoints = {.most = 0}});
    ASSERT_TRUE(slowly);
    EXPECT_EQ(shrunk->tape, slowly->tape);
    EXPECT_EQ(shrunk->verdict.digest, slowly->verdict.digest);
    EXPECT_EQ(shrunk->lives, slowly->lives);
    EXPECT_GT(shrunk->spared, Span{});
    EXPECT_EQ(slowly->spared, Span{});
}

TEST(Shrink, ALifeThatDoesNotFailIsNotReduced) { EXPECT_FALSE(shrink(drawn(1), {})); }

TEST(Report, ABundleRunsAgainByItself) {
    const Tape tape = drawn(3);
    const std::string text = bundle(tape, tape, "0.0.0");
    EXPECT_LE(text.size(), bundle_bytes_max);
    std::string why;
    const auto again = parse_tape(text, why);
    ASSERT_TRUE(again) << why;
    EXPECT_EQ(run_tape(tape).digest, run_tape(*again).digest);
}

TEST(Report, TheFirstDifferenceOfTwoLivesIsShown) {
    EXPECT_EQ("", first_difference(drawn(5), drawn(5)));
    Tape other = drawn(5);
    other.episodes.clear();
    EXPECT_NE(std::string::npos, first_difference(drawn(5), other).find("A "));
}

}  // namespace
}  // namespace quorate::sim
