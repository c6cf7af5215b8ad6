// An agent that waits for a person reports every cause, and always a next step.
#include "core/parked.hpp"

#include <gtest/gtest.h>

#include <set>

#include "tests/support/parked_cases.hpp"

namespace quorate {
namespace {

TEST(Parked, IsNoneWhereAllGoesOn) {
    EXPECT_EQ(parked(test::state()), std::nullopt);
    EXPECT_TRUE(parked_causes(State{}).empty());
}

TEST(Parked, EveryCauseNamesTheReplicaTheReasonAndTheNextStep) {
    std::set<ParkedBy> seen;
    for (const test::ParkedCase& one : test::parked_cases) {
        const auto why = parked(one.state());
        ASSERT_TRUE(why) << static_cast<int>(one.by);
        EXPECT_EQ(why->by, one.by);
        EXPECT_EQ(why->replica, one.replica ? std::optional(Ordinal{1}) : std::nullopt);
        EXPECT_FALSE(why->reason.empty());
        EXPECT_FALSE(why->next_step.advice.empty()) << why->reason;
        seen.insert(why->by);
    }
    EXPECT_EQ(seen.size(), static_cast<std::size_t>(ParkedBy::release) + 1) << "a cause is missing";
}

// With the replica the quorum may return.
TEST(Parked, AReplicaIsMendedBeforeAClusterIsGivenUp) {
    State state = test::state(1);
    test::park(state.cluster);
    test::park(state.replica);
    EXPECT_EQ(parked(state)->by, ParkedBy::replica);
    EXPECT_EQ(parked_causes(state).size(), 2U);
}

TEST(Parked, TheLastResortDependsOnWhatIsLeft) {
    State state = test::state(1);
    test::park(state.replica);
    state.replica.next_step.action = StepAction{ActionKind::replace_lost_data};
    state.facts.disk.emplace().shape = DiskShape::unreadable;
    EXPECT_TRUE(parked(state)->next_step.is(ActionKind::plan_salvage));
    state.facts.disk->shape = DiskShape::empty;
    EXPECT_TRUE(parked(state)->next_step.is(ActionKind::plan_restore));
    state.facts.record.reset();
    EXPECT_TRUE(parked(state)->next_step.is(ActionKind::begin_from_snapshot));
}

}  // namespace
}  // namespace quorate
