// Which former data is deleted, and when.
#include "core/lifecycles/retention.hpp"

#include <gtest/gtest.h>

#include "tests/unit/core/folding.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::retention {

// The folders "0", "1" and so on, newest first.
State with_folders(int count, FormerFolder like) {
    State state = test::state();
    for (int i = 0; i < count; ++i) {
        like.path = std::to_string(i);
        state.facts.former_data.push_back(like);
    }
    return state;
}
std::string deletion(const State& state) {
    const auto turn = turn_retention(state);
    return turn ? answer(turn) + " " + command_of<DeleteFormerData>(turn).path : "none";
}
constexpr Bytes gib{1 << 30};
const FormerFolder young{"", FormerDataKind::set_aside, hours(24 * 14), gib, gib};
const FormerFolder old{"", FormerDataKind::set_aside, hours(24 * 15), gib, gib};
const FormerFolder copy{"", FormerDataKind::upgrade_copy, hours(24 * 99), gib, gib};
const FormerFolder on_full_disk{"", FormerDataKind::journal, {}, gib, Bytes{100 << 20}};

TEST(Retention, OldDataGoesButForTheTwoNewest) {
    EXPECT_EQ("F02 3", deletion(with_folders(4, old)));
    EXPECT_EQ("none", deletion(with_folders(2, old)));
}

TEST(Retention, YoungDataGoesOnlyBeyondFourGiB) {
    EXPECT_EQ("F02 4", deletion(with_folders(5, young)));
    EXPECT_EQ("none", deletion(with_folders(4, young)));
}

TEST(Retention, LostWritesStayHoweverOldTheyAreAndHoweverFullTheDiskIs) {
    State state = with_folders(3, old);
    FormerFolder& oldest = state.facts.former_data.back();
    oldest.disk_free = {};
    for (const char* name :
         {"20261121T074657Z-other-history", "20261121T074657Z-other-history-2"}) {
        oldest.path = std::string("/data/set-aside/") + name;
        EXPECT_EQ("none", deletion(state));
    }
    oldest.path = "/other-history/20261121T074657Z-accepted-loss";
    EXPECT_EQ("F02 " + oldest.path, deletion(state));
}

TEST(Retention, ThreeCopiesFromBeforeAnUpgradeStay) {
    EXPECT_EQ("F01 3", deletion(with_folders(4, copy)));
    EXPECT_EQ("none", deletion(with_folders(3, copy)));
}

TEST(Retention, OnlyTheDiskThatIsFullLosesItsOldestFolder) {
    State state = with_folders(2, on_full_disk);
    state.facts.former_data.push_back(old);
    EXPECT_EQ("F03 1", deletion(state));
}

TEST(Retention, NothingGoesWhileNoMemberServes) {
    for (const FormerFolder& like : {old, copy, on_full_disk}) {
        State state = with_folders(4, like);
        none_serves(state, seconds(1));
        EXPECT_EQ("none", deletion(state));
    }
}

TEST(Retention, TheFreeSpaceIsMeasuredAgainAfterEachDeletion) {
    State state = with_folders(2, on_full_disk);
    const CommandId id = pending(state, DeleteFormerData{"1"});
    EXPECT_EQ("none", deletion(state));
    EXPECT_EQ("none", deletion(after(state, CommandEnded{id, Done{}, {}})));
}

}  // namespace quorate::test::retention
