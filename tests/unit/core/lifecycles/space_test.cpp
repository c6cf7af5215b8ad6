// The NOSPACE alarm: compact, defragment one member at a time with the leader last, check the
// sizes, disarm. Nothing of this happens where it would take a second member away (S13).
#include "core/lifecycles/space.hpp"

#include <gtest/gtest.h>

#include "core/rules/intent.hpp"
#include "core/rules/space.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::space {

using enum SpacePhase;

void size_is(State& state, std::uint32_t replica, std::uint64_t file_mib, std::uint64_t used_mib) {
    ProbeFact& probe = state.facts.probes[Ordinal{replica}];
    probe.status.db_size = Bytes{file_mib << 20};
    probe.status.db_size_in_use = Bytes{used_mib << 20};
    probe.at = state.now;
}
void sizes_are(State& state, std::uint64_t file_mib, std::uint64_t used_mib) {
    for (const std::uint32_t one : {0U, 1U, 2U})
        size_is(state, one, file_mib, used_mib);
}

// Replica 0 leads and has the lease. All members report the alarm, and their files fill the quota
// of 100 MiB.
State full(SpacePhase phase) {
    State state = test::state();
    state.facts.settings.quota = Bytes{100U << 20};
    state.space.phase = phase;
    state.space.compacting_at = Revision{4000};
    for (auto& [ordinal, probe] : state.facts.probes) {
        probe.status.alarm_nospace = true;
        probe.status.revision = Revision{5000};
    }
    sizes_are(state, 100, 90);
    return state;
}

// All members are defragmented, and have reported files of this size since then.
State defragmented(std::uint64_t file_mib, SpacePhase phase = defragmenting) {
    State state = full(phase);
    state.space.compactions = 1;
    for (const std::uint32_t one : {0U, 1U, 2U})
        state.space.defragmented[Ordinal{one}] = state.now;
    state.now = state.now + seconds(1);
    sizes_are(state, file_mib, file_mib);
    return state;
}

void the_alarm_stands(State&) {}
void the_alarm_is_gone(State& state) {
    for (auto& [ordinal, probe] : state.facts.probes)
        probe.status.alarm_nospace = false;
}
void lease_is_gone(State& state) { state.lease.phase = LeasePhase::without; }
void the_compaction_is_done(State& state) { state.facts.compacted = state.space.compacting_at; }
void the_files_have_room(State& state) { sizes_are(state, 80, 80); }
void the_pages_have_room(State& state) { sizes_are(state, 100, 80); }

struct Case {
    SpacePhase phase;
    void (*when)(State&);
    const char* move;
};
constexpr Case cases[] = {
    {enough, the_alarm_is_gone, "none"},
    {enough, the_alarm_stands, "B01 -> wanting"},

    {wanting, the_alarm_is_gone, "B11 -> enough"},
    {wanting, lease_is_gone, "none"},
    {wanting, the_alarm_stands, "B02 Compact -> compacting"},

    {compacting, the_alarm_is_gone, "B12 -> enough"},
    {compacting, lease_is_gone, "B16 -> wanting"},
    {compacting, the_compaction_is_done, "B04 -> defragmenting"},
    {compacting, the_alarm_stands, "B03 Compact -> compacting"},

    {defragmenting, the_alarm_is_gone, "B13 -> enough"},
    {defragmenting, lease_is_gone, "B17 -> wanting"},
    {defragmenting, the_alarm_stands, "B05 Defragment -> defragmenting"},

    {disarming, the_alarm_is_gone, "B14 -> enough"},
    {disarming, lease_is_gone, "B18 -> wanting"},
    {disarming, the_alarm_stands, "B19 -> wanting"},
    {disarming, the_files_have_room, "B09 DisarmNospace -> disarming"},

    {parked, the_alarm_is_gone, "B15 -> enough"},
    {parked, the_pages_have_room, "B10 -> wanting"},
};

TEST(Space, IsMadeByTheAgentWithAuthorityUntilTheAlarmIsGone) {
    for (const Case& one : cases) {
        State state = full(one.phase);
        one.when(state);
        EXPECT_EQ(one.move, moved(turn_space(state)));
    }
}

TEST(Space, RunsOutWithTheAlarmOfAnyMember) {
    State state = test::state();
    state.facts.probes[Ordinal{2}].status.alarm_nospace = true;
    EXPECT_EQ("B01 -> wanting", moved(turn_space(state)));
}

TEST(Space, TheFirstCompactionLeavesWatchesTheNewestRevisions) {
    EXPECT_EQ(Revision{4000}, command_of<Compact>(turn_space(full(wanting))).at);
}

TEST(Space, TheSecondCompactionLeavesNone) {
    State state = full(wanting);
    state.space.compactions = 1;
    EXPECT_EQ(Revision{5000}, command_of<Compact>(turn_space(state)).at);
}

void a_member_is_away(State& state) { state.facts.probes[Ordinal{1}].status.serves = false; }
void a_member_learns(State& state) { state.facts.list->members[1].learner = true; }
void the_membership_changes(State& state) { state.change.phase = ChangePhase::removing; }
// To 3.5, disarming NOSPACE would let writes through although CORRUPT stands.
void the_content_is_in_doubt(State& state) {
    state.facts.probes[Ordinal{1}].status.alarm_corrupt = true;
}

TEST(Space, NothingIsDoneInAnUnsettledCluster) {
    for (const auto unsettled :
         {a_member_is_away, a_member_learns, the_membership_changes, the_content_is_in_doubt})
        for (const SpacePhase phase : {wanting, compacting, defragmenting, disarming}) {
            State state = full(phase);
            unsettled(state);
            EXPECT_EQ("none", moved(turn_space(state)));
        }
}

TEST(Space, AMemberThatStaysAwayIsLeftOut) {
    const auto after = [](Span silence) {
        State state = full(wanting);
        silent(state, 1, silence);
        return moved(turn_space(state));
    };
    EXPECT_EQ("none", after(seconds(29)));
    EXPECT_EQ("B02 Compact -> compacting", after(seconds(30)));
}

TEST(Space, MembersAreDefragmentedOneAfterTheOtherTheLeaderLast) {
    State state = full(defragmenting);
    for (const std::uint32_t next : {1U, 2U, 0U}) {
        EXPECT_EQ(Ordinal{next}, command_of<Defragment>(turn_space(state)).replica);
        state.space.defragmented[Ordinal{next}] = now;
    }
}

TEST(Space, NoMemberIsDefragmentedWhileAnotherOneIs) {
    State state = full(defragmenting);
    awaited(state, Defragment{Ordinal{2}, Fence{6}});
    EXPECT_EQ("none", moved(turn_space(state)));
}

// The only member has not answered for an hour.
State alone_and_silent() {
    State state = full(defragmenting);
    state.facts.list = list_of(1);
    for (const std::uint32_t one : {0U, 1U, 2U})
        silent(state, one, hours(1));
    state.facts.none_serves_since = state.now - hours(1);
    return state;
}

TEST(Space, TheSilenceOfTheOnlyMemberEndsNothingWhileItIsDefragmented) {
    State state = alone_and_silent();
    awaited(state, Defragment{Ordinal{0}, Fence{6}});
    EXPECT_EQ("none", moved(turn_space(state)));
    EXPECT_FALSE(quorum_is_lost(state));
}

TEST(Space, TheOnlyMemberHasALimitedTimeToServeAfterItWasDefragmented) {
    State state = alone_and_silent();
    state.space.defragmented[Ordinal{0}] = state.now;
    EXPECT_EQ("none", moved(turn_space(state)));
    state.now = state.now + state.facts.settings.policy.command_deadline;
    EXPECT_EQ("B13 -> enough", moved(turn_space(state)));
    EXPECT_TRUE(quorum_is_lost(state));
}

TEST(Space, TheAlarmIsDisarmedWhenEveryFileTakesAtMostFourFifthsOfTheQuota) {
    State state = defragmented(80);
    EXPECT_EQ("B06 DisarmNospace -> disarming", moved(turn_space(state)));
    size_is(state, 2, 81, 30);
    EXPECT_EQ("B07 -> wanting", moved(turn_space(state)));
}

TEST(Space, SizesFromBeforeTheDefragmentationDoNotCount) {
    State state = defragmented(30);
    state.space.defragmented[Ordinal{2}] = state.now;
    EXPECT_EQ("none", moved(turn_space(state)));
}

TEST(Space, TheAlarmIsNotDisarmedASecondTimeWhenAFileGrewAgain) {
    State state = defragmented(80, disarming);
    EXPECT_EQ("B09 DisarmNospace -> disarming", moved(turn_space(state)));
    size_is(state, 2, 81, 80);
    EXPECT_EQ("B19 -> wanting", moved(turn_space(state)));
}

TEST(Space, TheAlarmIsNotDisarmedASecondTimeForSizesFromBeforeTheFirst) {
    State state = defragmented(80, disarming);
    state.space.retry_at = state.now;
    state.facts.probes[Ordinal{2}].at = state.now - microseconds(1);
    EXPECT_EQ("none", moved(turn_space(state)));
}

TEST(Space, AFullQuotaWaitsForAPersonAfterTheSecondCompaction) {
    State state = defragmented(90);
    state.space.compactions = 2;
    const auto turn = turn_space(state);
    EXPECT_EQ("B08 -> parked", moved(turn));
    EXPECT_EQ("the database is full: 90 MiB of 100 MiB are in use after compaction",
              turn->next.reason);
}

// The alarm has been parked for `span`, at revision 5000.
State waiting(Span span) {
    State state = full(parked);
    state.space.compacting_at = Revision{5000};
    state.space.since = now - span;
    return state;
}

TEST(Space, AWaitForAPersonEndsWhenTheRevisionShowsThatKeysWereDeleted) {
    State state = waiting(Policy{}.stability_window);
    EXPECT_EQ("none", moved(turn_space(state)));
    state.facts.probes[Ordinal{1}].status.revision = Revision{5001};
    EXPECT_EQ("B10 -> wanting", moved(turn_space(state)));
}

// Each attempt makes every member unavailable for a while.
TEST(Space, AWaitForAPersonDoesNotEndAtEveryDeletion) {
    State state = waiting(seconds(1));
    state.facts.probes[Ordinal{1}].status.revision = Revision{5001};
    EXPECT_EQ("none", moved(turn_space(state)));
}

TEST(Space, ALargeDatabaseIsLeftAloneForAMinuteBetweenAttempts) {
    for (const auto& [waited, move] : {std::pair(59, "none"), std::pair(60, "B10 -> wanting")}) {
        State state = waiting(seconds(waited));
        state.facts.space.largest_file = Bytes{8ULL << 30};
        state.facts.probes[Ordinal{1}].status.revision = Revision{5001};
        EXPECT_EQ(move, moved(turn_space(state)));
    }
}

TEST(Space, IsWorkForTheAgentBesideTheLeader) {
    State state = full(wanting);
    EXPECT_TRUE(space_is_work(state));
    state.facts.settings.self = Ordinal{1};
    EXPECT_FALSE(space_is_work(state));
}

// The leader may change while it is defragmented.
TEST(Space, StaysWorkForTheAgentThatHasBegun) {
    State state = full(defragmenting);
    state.facts.settings.self = Ordinal{1};
    EXPECT_TRUE(space_is_work(state));
}

TEST(Space, IsNoWorkForAnAgentWhileItWaitsForAPerson) { EXPECT_FALSE(space_is_work(full(parked))); }

// The compaction so many revisions before 4000 was refused for its recreated keys.
State refused(State state, std::uint32_t steps_back) {
    state.space.steps_back = steps_back;
    state.facts.space.unsafe_revision = Revision{4000 - steps_back};
    return state;
}

TEST(Space, ARevisionWithRecreatedKeysIsFollowedByTheOneBefore) {
    State calm = refused(full(enough), 0);
    the_alarm_is_gone(calm);
    EXPECT_EQ("B21 Compact -> enough", moved(turn_space(calm)));
    const auto turn = turn_space(refused(full(compacting), 2));
    EXPECT_EQ("B22 Compact -> compacting", moved(turn));
    EXPECT_EQ(Revision{3997}, command_of<Compact>(turn).at);
}

TEST(Space, WithoutASafeRevisionTheHistoryIsBlamedAndNotLiveData) {
    EXPECT_EQ("B23 -> defragmenting", moved(turn_space(refused(full(compacting), 15))));
    State state = refused(defragmented(90), 15);
    state.space.compactions = 2;
    EXPECT_EQ("B24 -> parked", moved(turn_space(state)));
}

}  // namespace quorate::test::space
