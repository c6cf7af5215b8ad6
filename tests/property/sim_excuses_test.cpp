// What the oracles forgive: only the promises of a row, counted, and not beyond the row's end.
#include <gtest/gtest.h>

#include <string>

#include "sim/run/run.hpp"
#include "tests/property/quick_world.hpp"

namespace quorate::sim {
namespace {

std::uint64_t uses_of(const World& world, Excuse excuse) {
    return world.oracles.counts().excused[static_cast<std::size_t>(excuse)];
}

// Breaks S24 and S25: no such operation was ever committed.
void act_for_no_operation(World& world) {
    world.oracles.keeping(OperationId{99});
    world.oracles.installing(0, OperationId{99}, *world.cluster.data(0));
}

TEST(Excuses, ApplyOnlyToThePromisesOfTheirRow) {
    World world(quick());
    EXPECT_FALSE(world.oracles.excused(Excuse::lost_record, "S2", true));
    EXPECT_FALSE(world.oracles.excused(Excuse::lost_record, "S24", false));
    EXPECT_EQ(uses_of(world, Excuse::lost_record), 0U);
    EXPECT_TRUE(world.oracles.excused(Excuse::lost_record, "S24", true));
    EXPECT_EQ(uses_of(world, Excuse::lost_record), 1U);
}

TEST(Excuses, AreNotUsedWithoutAFault) {
    World world(quick());
    world.run_for(minutes(1));
    EXPECT_EQ(world.oracles.counts().excused, ExcuseCounts{});
}

TEST(Excuses, OfALostRecordEndWhenTheClusterHasHealed) {
    World world(quick());
    world.run_for(seconds(20));
    ASSERT_TRUE(world.suffer("lose record"));
    World at_once(world);
    act_for_no_operation(at_once);
    EXPECT_TRUE(at_once.oracles.found().empty());
    EXPECT_EQ(uses_of(at_once, Excuse::lost_record), 3U);
    world.run_for(minutes(1));
    act_for_no_operation(world);
    EXPECT_TRUE(found(world, "S24"));
    EXPECT_TRUE(found(world, "S25"));
}

TEST(Excuses, BeginAgainWhenOldDataReturns) {
    World world(quick());
    world.run_for(seconds(20));
    ASSERT_TRUE(world.suffer("save 1"));
    ASSERT_TRUE(world.suffer("lose record"));
    world.run_for(minutes(1));
    EXPECT_FALSE(world.oracles.record_is_in_doubt());
    ASSERT_TRUE(world.suffer("rollback 1"));
    EXPECT_TRUE(world.oracles.record_is_in_doubt());
    world.run_for(minutes(3));
    EXPECT_FALSE(world.oracles.record_is_in_doubt());
}

TEST(Excuses, NoneOutlastsALifeThatConvergesAndNoneStandsForParking) {
    RunOptions options;
    for (options.seed = 1; options.seed <= 40; ++options.seed) {
        options.place = options.seed % 2 == 0 ? PlaceKind::servers : RunOptions{}.place;
        bool has_parked = false;
        bool is_excused = false;
        const auto look = [&](const World& end) {
            has_parked = end.parked().has_value();
            World later(end);
            later.run_for(seconds(20));
            is_excused = later.oracles.lasts(end.kernel.now);
        };
        const RunVerdict verdict = run_tape(draw_tape(options), {.look = look});
        EXPECT_FALSE(verdict.ending == Ending::converged && is_excused) << text_of(verdict);
        EXPECT_FALSE(verdict.ending == Ending::parked && !has_parked) << text_of(verdict);
    }
}

TEST(Excuses, AreAddedUpByLives) {
    ExcuseCounts uses{};
    ExcuseTally tally = tally_of(uses);
    uses[static_cast<std::size_t>(Excuse::lost_record)] = 2;
    add(tally, tally_of(uses));
    add(tally, tally_of(uses));
    uses = {};
    uses[static_cast<std::size_t>(Excuse::another_history)] = 1;
    add(tally, tally_of(uses));
    const std::string text = text_of(tally);
    for (const char* line :
         {"1 of 4 lives (25.00%) ended in a known gap\n", "2 of 4 lives (50.00%) used an excuse\n",
          "  2 lives, 4 times  lost_record (", "  1 lives, 1 times  gap another_history (",
          "  0 lives, 0 times  given_up (S26)\n"})
        EXPECT_NE(text.find(line), std::string::npos) << line << " is not in\n" << text;
}

}  // namespace
}  // namespace quorate::sim
