#include "core/rules/former_store.hpp"

#include <gtest/gtest.h>

namespace quorate {
namespace {

using enum FormerStoreStep;
using State = FormerStoreState;

LogEnd end_at(std::uint64_t term, std::uint64_t index, std::uint64_t cluster = 7) {
    return {ClusterId{cluster}, {Term{term}, LogIndex{index}}};
}

FormerStoreStep joining_with(std::optional<LogEnd> own, bool has_joined = true,
                             State state = State::open) {
    return former_store_step(
        {.state = state, .is_server = has_joined, .own = own, .copied = end_at(3, 100)});
}

TEST(FormerStore, AKilledFoundingGoesOnWhereItStopped) {
    EXPECT_EQ(former_store_step({State::open}), close_and_copy);
    EXPECT_EQ(former_store_step({State::closed}), close_and_copy);
    EXPECT_EQ(former_store_step({.state = State::closed, .is_server = true, .began_with_it = true}),
              close_and_mark);
    EXPECT_EQ(former_store_step({.state = State::replaced, .is_server = true}), none);
}

TEST(FormerStore, NoClusterBeginsEmptyOrOutdated) {
    EXPECT_EQ(former_store_step({State::absent}), refuse_absent);
    EXPECT_EQ(former_store_step({State::replaced}), refuse_outdated);
    EXPECT_EQ(former_store_step({.state = State::open, .is_in_use = true}), refuse_in_use);
}

TEST(FormerStore, AServerVouchesOnlyForWhatItCopiedAndStayedClosed) {
    EXPECT_EQ(former_store_step({.state = State::closed, .is_server = true}), refuse_not_copied);
    EXPECT_EQ(former_store_step({.state = State::open, .is_server = true, .began_with_it = true}),
              refuse_not_copied);
}

TEST(FormerStore, AMemberIsClosedOnlyAfterItsMachineHasJoined) {
    EXPECT_EQ(joining_with(end_at(3, 100), false), none);
    EXPECT_EQ(joining_with(end_at(3, 100)), close_and_mark);
}

TEST(FormerStore, LogsAreComparedAsInAVote) {
    EXPECT_EQ(joining_with(end_at(2, 200)), close_and_mark);
    EXPECT_EQ(joining_with(end_at(3, 101)), refuse_ahead);
    EXPECT_EQ(joining_with(end_at(4, 99)), refuse_ahead);
    EXPECT_EQ(joining_with(end_at(4, 99), false, State::replaced), refuse_ahead);
}

TEST(FormerStore, AnUnknownLogIsNotTakenToBeBehind) {
    EXPECT_EQ(joining_with(std::nullopt), refuse_incomparable);
    EXPECT_EQ(joining_with(end_at(1, 1, 8)), refuse_incomparable);
}

}  // namespace
}  // namespace quorate
