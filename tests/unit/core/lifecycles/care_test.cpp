// What is done before an alarm: compaction, defragmentation, the forecast, and the replacement of
// data on which etcd keeps exiting.
#include <gtest/gtest.h>

#include "core/facts/fold.hpp"
#include "core/facts/growth.hpp"
#include "core/facts/sizes.hpp"
#include "core/lifecycles/replica.hpp"
#include "core/lifecycles/restart.hpp"
#include "core/lifecycles/space.hpp"
#include "core/rules/content.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/space.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::care {
namespace {

constexpr Bytes mib(std::uint64_t count) { return {count << 20}; }

MemberStatus& own(State& state) { return state.facts.probes[state.facts.settings.self].status; }
void observe(State& state, Span later, Observation observation) {
    fold(state, {EventSeq{state.seq.value + 1}, state.now + later, std::move(observation)});
}

// Replica 0 leads. The quota is 100 MiB, and the history has the revisions 1000 to 5001.
State using_mib(std::uint64_t in_use, std::uint32_t self = 0) {
    State state = test::state(self);
    state.facts.settings.quota = mib(100);
    own(state).revision = Revision{5001};
    own(state).db_size = own(state).db_size_in_use = mib(in_use);
    own(state).storage = StorageStatus{.compacted = Revision{1000}, .disk_free = mib(1000)};
    state.facts.space.compacted = Revision{1000};
    return state;
}
void size_becomes(State& state, std::uint64_t in_use, Span later, bool was_compacted = false) {
    MemberStatus status = own(state);
    status.db_size_in_use = mib(in_use);
    status.db_size = std::max(status.db_size, status.db_size_in_use);
    if (was_compacted) ++status.storage->compacted.value;
    observe(state, later, ReplicaProbed{state.facts.settings.self, status});
}

TEST(Compaction, DropsMoreOfTheHistoryAsTheDatabaseGetsFuller) {
    EXPECT_EQ("none", moved(turn_space(using_mib(59))));
    EXPECT_EQ("B20 Compact -> enough", moved(turn_space(using_mib(60))));
    EXPECT_EQ(Revision{2000}, command_of<Compact>(turn_space(using_mib(60))).at);
    EXPECT_EQ(Revision{3000}, revision_to_compact(using_mib(70).facts));
    EXPECT_EQ(Revision{5000}, revision_to_compact(using_mib(99).facts));
}

TEST(Compaction, BeginsEarlierWhenClientsWriteFast) {
    State fast = using_mib(20);
    State slow = fast;
    size_becomes(fast, 40, seconds(1));
    size_becomes(slow, 40, seconds(20));
    EXPECT_TRUE(revision_to_compact(fast.facts));
    EXPECT_FALSE(revision_to_compact(slow.facts));
}

TEST(Compaction, StepsInLateForOthersThatShouldCompact) {
    for (const bool by_etcd : {false, true}) {
        const auto at = [&](std::uint64_t in_use) {
            State state = using_mib(in_use);
            state.facts.settings.etcd_compacts = by_etcd;
            own(state).storage->has_kube_apiserver = !by_etcd;
            return revision_to_compact(state.facts);
        };
        EXPECT_EQ(std::nullopt, at(79));
        EXPECT_EQ(Revision{2333}, at(80));
        EXPECT_EQ(Revision{5000}, at(90));
    }
}

TEST(Compaction, CanBeTurnedOff) {
    State state = using_mib(95);
    state.facts.settings.policy.compacts = false;
    EXPECT_EQ("none", moved(turn_space(state)));
    state.facts.settings.etcd_compacts = true;
    EXPECT_EQ("none", moved(turn_space(state)));
}

TEST(Compaction, IsLeftToOthersThatCompact) {
    const auto after = [](void (*change)(State&)) {
        State state = using_mib(79);
        change(state);
        EXPECT_EQ("none", moved(turn_space(state)));
        return compactor_of(state.facts);
    };
    EXPECT_EQ(Compactor::kube_apiserver,
              after([](State& state) { own(state).storage->has_kube_apiserver = true; }));
    EXPECT_EQ(Compactor::etcd,
              after([](State& state) { state.facts.settings.etcd_compacts = true; }));
    EXPECT_EQ(Compactor::none,
              after([](State& state) { state.facts.settings.policy.compacts = false; }));
    EXPECT_EQ(Compactor::unknown, after([](State& state) { own(state).storage.reset(); }));
}

TEST(Compaction, IsLeftToTheAgentBesideTheLeader) {
    EXPECT_EQ("none", moved(turn_space(using_mib(95, 1))));
}

TEST(Compaction, KeepsWhatTheBackupHasNotReadWhileThereIsRoom) {
    const auto limit = [](std::uint64_t in_use, std::int64_t backed_up) {
        State state = using_mib(in_use);
        own(state).storage->backed_up = Revision{backed_up};
        return revision_to_compact(state.facts);
    };
    EXPECT_EQ(Revision{1499}, limit(84, 1500));
    EXPECT_EQ(std::nullopt, limit(84, 0));
    EXPECT_EQ(Revision{4500}, limit(85, 1500));
}

TEST(Compaction, ThatFreedNothingIsNotRepeatedUntilTheDatabaseGrows) {
    State state = using_mib(76);
    size_becomes(state, 76, seconds(30), true);
    size_becomes(state, 81, seconds(30));
    EXPECT_FALSE(revision_to_compact(state.facts));
    size_becomes(state, 83, seconds(30));
    EXPECT_TRUE(revision_to_compact(state.facts));
}

TEST(Compaction, WaitsWhileNearlyAllIsLiveData) {
    const auto with_live = [](std::uint64_t in_use, std::uint64_t live) {
        State state = using_mib(in_use);
        own(state).storage->live = mib(live);
        return revision_to_compact(state.facts);
    };
    EXPECT_FALSE(with_live(84, 80));
    EXPECT_TRUE(with_live(86, 80));
    EXPECT_TRUE(with_live(70, 80)) << "keys were deleted since the measurement";
}

TEST(Compaction, ThatFailedIsRepeatedAfterAWait) {
    State state = using_mib(70);
    state.space = turn_space(state)->next;
    EXPECT_EQ("none", moved(turn_space(state)));
    state.now = state.now + state.facts.settings.policy.command_deadline;
    EXPECT_EQ("B20 Compact -> enough", moved(turn_space(state)));
}

TEST(Sizes, OfTheOwnMemberArePostedInSteps) {
    const auto of = [](std::uint64_t in_use) {
        State state = using_mib(in_use);
        return own(state);
    };
    EXPECT_FALSE(is_news(of(50), of(51), mib(100)));
    EXPECT_TRUE(is_news(of(50), of(52), mib(100)));
}

// Of a file of 50 MiB, 10 MiB have been in use for as long as the policy asks.
State wasteful(std::uint32_t self = 1) {
    State state = using_mib(50, self);
    size_becomes(state, 10, seconds(1));
    state.now = state.now + state.facts.settings.policy.defragment_after;
    return state;
}

TEST(Defragmentation, IsAPlannedRestart) {
    State state = wasteful();
    EXPECT_EQ("Y19 -> waiting", moved(turn_restart(state)));
    state.restart.phase = RestartPhase::checking;
    state.facts.record->turn = Ordinal{1};
    const auto turn = turn_restart(state);
    EXPECT_EQ("Y20 -> ending", moved(turn));
    EXPECT_TRUE(turn->next.defragments);
}

TEST(Defragmentation, NeedsAllOfItsConditions) {
    for (void (*change)(State&) : std::initializer_list<void (*)(State&)>{
             [](State& state) { state.now = state.now - seconds(1); },
             [](State& state) { state.facts.settings.policy.defragment_after = {}; },
             [](State& state) { own(state).storage->disk_free = mib(19); },
             [](State& state) { own(state).storage->disk_free.reset(); },
             [](State& state) {
                 state.facts.settings.etcd_version = {3, 4, 37};
             },
             [](State& state) { state.facts.desired->replicas = 2; },
             [](State& state) { own(state).alarm_nospace = true; },
             [](State& state) { own(state).alarm_corrupt = true; },
             [](State& state) { state.facts.health_problem = "the disk fails"; },
             [](State& state) { state.facts.space.was_defragmented = true; },
             [](State& state) { size_becomes(state, 31, seconds(1)); }}) {
        State state = wasteful();
        ASSERT_TRUE(defragmentation_is_due(state));
        change(state);
        EXPECT_FALSE(defragmentation_is_due(state));
    }
}

TEST(Defragmentation, OfTheLeaderWaitsForTheOthersButNotForEver) {
    State state = wasteful(0);
    state.facts.probes[Ordinal{2}].status.db_size = mib(50);
    EXPECT_FALSE(defragmentation_is_due(state));
    state.now = state.now + state.facts.settings.policy.defragment_after * 2;
    EXPECT_TRUE(defragmentation_is_due(state));
}

TEST(Defragmentation, DoesNotDelayAStartWithoutTheTurn) {
    State state = test::state();
    state.facts.space.defragments_at_start = true;
    EXPECT_FALSE(start_defragments(state.facts));
    state.facts.record->turn = Ordinal{0};
    EXPECT_TRUE(start_defragments(state.facts));
}

TEST(Defragmentation, OfALargeDatabaseExcusesALongSilence) {
    State state = test::state();
    state.facts.settings.quota = mib(8192);
    state.facts.record->turn = Ordinal{2};
    state.facts.probes[Ordinal{2}].status.db_size = mib(8000);
    state.facts.probes[Ordinal{2}].status.db_size_in_use = mib(4000);
    observe(state, seconds(1), ReplicaProbed{Ordinal{2}, {}});
    EXPECT_EQ(state.now + seconds(420), silence_is_excused_until(state.facts, Ordinal{2}));
    EXPECT_EQ(Instant{}, silence_is_excused_until(state.facts, Ordinal{1}));
}

// The live data has one of these sizes each day.
State live_data_of(std::initializer_list<std::uint64_t> sizes) {
    State state = using_mib(0);
    for (const std::uint64_t size : sizes) {
        own(state).storage->live = mib(size);
        size_becomes(state, size, hours(24));
    }
    return state;
}

TEST(Forecast, SaysWhenLiveDataReachesTheQuota) {
    EXPECT_EQ((SpaceForecast{hours(24 * 7), mib(10), false}),
              space_forecast(live_data_of({10, 20, 30})));
}

TEST(Forecast, SaysWhenTheDiskFillsFirst) {
    State state = live_data_of({10, 20, 30});
    own(state).storage->disk_free = mib(20);
    EXPECT_EQ((SpaceForecast{hours(48), mib(10), true}), space_forecast(state));
}

TEST(Forecast, DoesNotTakeOneLargeWriteForATrend) {
    EXPECT_FALSE(space_forecast(live_data_of({20, 20, 60})));
    EXPECT_FALSE(space_forecast(live_data_of({20, 60, 60})));
}

TEST(Forecast, EndsWhenTheDatabaseIsSmallerThanTheLiveDataThatWasMeasured) {
    State state = live_data_of({10, 20, 30});
    own(state).db_size_in_use = mib(5);
    EXPECT_FALSE(space_forecast(state));
}

TEST(Forecast, DoesNotTakeHistoryForLiveData) {
    State state = live_data_of({1, 1, 1});
    for (const std::uint64_t left_by_compaction : {45, 55, 65, 75})
        size_becomes(state, left_by_compaction, hours(24), true);
    EXPECT_FALSE(space_forecast(state));
}

// The etcd of replica 0 has ended with these last lines, five seconds apart.
State exited_with(std::initializer_list<const char*> lines) {
    State state = test::state();
    state.process.phase = ProcessPhase::backing_off;
    state.facts.reach = Reach{Epoch{1}, {Term{2}, LogIndex{9}}, LogIndex{9}};
    state.facts.settings.etcd_version = serving_status(1).version;
    for (const char* line : lines)
        observe(state, seconds(5), EtcdExited{{ExitClass::unknown, 2, 0, line}});
    state.now = state.now + state.facts.settings.policy.probe_period * 2;
    return state;
}
State exited_thrice() {
    return exited_with({"panic at 0xc01f", "panic at 0xc2a0", "panic at 0xc7"});
}

TEST(RepeatedExits, AreDamageWhateverTheirText) {
    EXPECT_EQ("J06 SetAsideData -> setting_aside", moved(turn_replica(exited_thrice())));
}

TEST(RepeatedExits, AreNoDamageUnlessTheyAreAlike) {
    EXPECT_EQ("R10 -> examining", moved(turn_replica(exited_with({"panic", "panic", "other"}))));
}

TEST(RepeatedExits, AreNoDamageIfSomethingElseMayBeTheCause) {
    for (void (*change)(State&) : std::initializer_list<void (*)(State&)>{
             [](State& state) { state.facts.settings.policy.damaged_after = seconds(11); },
             [](State& state) { state.facts.repeated_exit.data_was_replaced = true; },
             [](State& state) { state.facts.reach = Reach{}; },
             [](State& state) { ++state.facts.settings.etcd_version.patch; },
             [](State& state) {
                 state.facts.record->operation =
                     Operation{{1}, Epoch{1}, OperationStage::open, "set", "", Rollout{}};
             },
             [](State& state) {
                 for (auto& [ordinal, probe] : state.facts.probes)
                     probe.status.serves = false;
             }}) {
        State state = exited_thrice();
        change(state);
        EXPECT_EQ("R10 -> examining", moved(turn_replica(state)));
    }
}

// The verdict on member 1 went with a change of the voters, and the next comparison gave none.
TEST(DoubtWithoutVerdict, KeepsAReplicaFromJoining) {
    State state = test::state();
    state.facts.judged = {HashVerdict::none, 0, state.now};
    ASSERT_FALSE(content_is_to_compare(state));
    state.facts.still_doubted = {member_id(1)};
    EXPECT_TRUE(content_is_to_compare(state));
}

// All three members have 8 GiB, and were found equal just now.
State large() {
    State state = test::state();
    MemberStatus status = own(state);
    status.db_size = mib(8192);
    observe(state, {}, ReplicaProbed{Ordinal{0}, status});
    state.facts.compared = {member_id(0), member_id(1), member_id(2)};
    return state;
}
std::optional<CompareContent> comparison_after(State state, Span later) {
    state.now = state.now + later;
    for (const Look& look : wanted_looks(state))
        if (const auto* comparison = std::get_if<CompareContent>(&look.command)) return *comparison;
    return std::nullopt;
}

TEST(LargeDatabase, GetsTimeToBeSentAndOpened) {
    EXPECT_EQ(minutes(2) + seconds(409), silence_limit(large().facts, Ordinal{1}));
    EXPECT_EQ(minutes(2) + seconds(818), learner_limit(large().facts));
}

TEST(LargeDatabase, KeepsItsTimeWhileNoMemberAnswers) {
    State state = large();
    observe(state, seconds(1), ReplicaProbed{Ordinal{0}, {}});
    EXPECT_EQ(seconds(409), time_for_data(state.facts));
}

TEST(LargeDatabase, IsComparedSeldomWithTimeForEachHash) {
    EXPECT_FALSE(comparison_after(large(), hours(4)));
    const auto comparison = comparison_after(large(), hours(5));
    ASSERT_TRUE(comparison);
    EXPECT_EQ(seconds(10 + 3 * 409), time_allowed(*comparison, large().facts.settings));
}

TEST(LargeDatabase, IsComparedSoonAfterAMemberWasAway) {
    State state = large();
    observe(state, seconds(1), ReplicaProbed{Ordinal{1}, {}});
    observe(state, seconds(1), ReplicaProbed{Ordinal{1}, serving_status(1)});
    EXPECT_TRUE(comparison_after(state, minutes(1)));
}

TEST(LargeDatabase, IsComparedSoonWhenRevisionsDifferAtOneIndex) {
    State state = large();
    --state.facts.probes[Ordinal{2}].status.revision.value;
    EXPECT_TRUE(comparison_after(state, minutes(1)));
}

TEST(LargeDatabase, IsComparedSoonWithAMemberThatWasNotComparedYet) {
    State state = large();
    state.facts.compared.pop_back();
    EXPECT_TRUE(comparison_after(state, minutes(1)));
}

}  // namespace
}  // namespace quorate::test::care
