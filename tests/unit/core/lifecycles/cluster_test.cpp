// What an agent does for the whole cluster: changes of membership, and a lost quorum.
#include "core/lifecycles/cluster.hpp"

#include <gtest/gtest.h>

#include "core/rules/intent.hpp"
#include "core/rules/record_edits.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::cluster {

using enum ClusterPhase;

struct Case {
    ClusterPhase phase;
    void (*when)(State&);
    const char* move;
};

void authority_is_held(State&) {}
void all_is_as_desired(State&) {}
void lease_is_gone(State& state) { state.lease = LeaseState{}; }
void none_has_served_for_long(State& state) { none_serves(state, hours(1)); }
void a_replica_asks_admission(State& state) { asks_admission(state, 2); }
void a_replica_is_surplus(State& state) { state.facts.desired->replicas = 2; }
void a_member_has_failed(State& state) { state.members[member_id(2)].phase = MemberPhase::failed; }
void a_change_is_under_way(State& state) { state.change.phase = ChangePhase::removing; }
void a_member_is_defragmented(State& state) {
    a_replica_is_surplus(state);
    awaited(state, Defragment{Ordinal{1}, Fence{6}});
}

constexpr Case changes[] = {
    {following, none_has_served_for_long, "C12 -> quorum_lost"},
    {following, authority_is_held, "C01 -> steady"},
    {following, lease_is_gone, "none"},

    {steady, none_has_served_for_long, "C13 -> quorum_lost"},
    {steady, lease_is_gone, "C08 -> following"},
    {steady, a_replica_asks_admission, "C02 -> growing"},
    {steady, a_replica_is_surplus, "C03 -> shrinking"},
    {steady, a_member_has_failed, "C04 -> repairing"},
    {steady, all_is_as_desired, "none"},
    {steady, a_member_is_defragmented, "none"},

    {growing, none_has_served_for_long, "C14 -> quorum_lost"},
    {growing, lease_is_gone, "C09 -> following"},
    {growing, a_change_is_under_way, "none"},
    {growing, a_replica_asks_admission, "none"},
    {growing, all_is_as_desired, "C05 -> steady"},

    {shrinking, none_has_served_for_long, "C15 -> quorum_lost"},
    {shrinking, lease_is_gone, "C10 -> following"},
    {shrinking, a_change_is_under_way, "none"},
    {shrinking, a_replica_is_surplus, "none"},
    {shrinking, all_is_as_desired, "C06 -> steady"},

    {repairing, none_has_served_for_long, "C16 -> quorum_lost"},
    {repairing, lease_is_gone, "C11 -> following"},
    {repairing, a_change_is_under_way, "none"},
    {repairing, a_member_has_failed, "none"},
    {repairing, all_is_as_desired, "C07 -> steady"},
};

TEST(Cluster, TheAgentWithAuthorityMakesOneChangeAfterTheOther) {
    for (const Case& one : changes) {
        State state = test::state();
        state.cluster.phase = one.phase;
        one.when(state);
        EXPECT_EQ(one.move, moved(turn_cluster(state)));
    }
}

// An agent without the lease. No member has served for `span`.
State outage(Span span = hours(1)) {
    State state = test::state();
    state.lease = LeaseState{};
    state.cluster.phase = following;
    none_serves(state, span);
    return state;
}

TEST(Quorum, IsLostWhenNoMemberHasServedForTheLimit) {
    const Span limit = Policy{}.quorum_lost_after;
    EXPECT_EQ("none", moved(turn_cluster(outage(limit + microseconds(-1)))));
    EXPECT_EQ("C12 -> quorum_lost", moved(turn_cluster(outage(limit))));
}

TEST(Quorum, IsLostAtOnceWhenAMajorityHasLostItsVolumes) {
    State state = outage(seconds(2));
    volume_lost(state, 1);
    EXPECT_EQ("none", moved(turn_cluster(state)));
    volume_lost(state, 2);
    EXPECT_EQ("C12 -> quorum_lost", moved(turn_cluster(state)));
}

TEST(Quorum, IsLostAtOnceWhenAMajorityWasGivenUpAndStaysSilent) {
    State state = outage(seconds(2));
    state.facts.record->given_up = {Ordinal{1}, Ordinal{2}};
    EXPECT_EQ("C12 -> quorum_lost", moved(turn_cluster(state)));
    state.facts.probes[Ordinal{2}].status.answers = true;
    EXPECT_EQ("none", moved(turn_cluster(state)));
}

TEST(Quorum, IsNotLostByAPause) {
    State state = outage();
    state.facts.desired->replicas = 0;
    EXPECT_EQ("none", moved(turn_cluster(state)));
}

State forming() {
    State state = outage();
    state.facts.record->stage = RecordStage::forming;
    return state;
}

TEST(Quorum, IsNotLostWhileTheFoundersCanFormACluster) {
    State state = forming();
    state.facts.desired->replicas = 2;
    volume_lost(state, 2);
    EXPECT_EQ("none", moved(turn_cluster(state)));
}

TEST(Quorum, IsLostWhenTooFewFoundersAreStillDesired) {
    State state = forming();
    state.facts.desired->replicas = 1;
    EXPECT_EQ("C12 -> quorum_lost", moved(turn_cluster(state)));
}

TEST(Quorum, IsLostWhenTooFewFoundersHaveTheirVolumes) {
    State state = forming();
    volume_lost(state, 1);
    volume_lost(state, 2);
    EXPECT_EQ("C12 -> quorum_lost", moved(turn_cluster(state)));
}

// After a rebuild the survivor is the only founder of the new epoch.
TEST(Quorum, IsLostWhenTheOnlyFounderWaitsForAPerson) {
    State state = forming();
    state.facts.record = record(1);
    state.facts.record->stage = RecordStage::forming;
    EXPECT_EQ("none", moved(turn_cluster(state)));
    state.replica.phase = ReplicaPhase::parked;
    EXPECT_EQ("C12 -> quorum_lost", moved(turn_cluster(state)));
}

ReplicaEntry& recorded(State& state, std::uint32_t ordinal) {
    return state.facts.record->replicas[Ordinal{ordinal}];
}

// Quorum was lost an hour ago. The volume of replica 0 is whole, and its position is in the record.
State without_quorum() {
    State state = outage();
    state.cluster.phase = quorum_lost;
    state.cluster.since = now - hours(1);
    state.facts.disk = disk();
    state.facts.disk->in_use = true;
    recorded(state, 0).surviving = state.facts.disk->last;
    return state;
}

void nothing_changes(State&) {}
void a_member_serves(State& state) { state.facts.none_serves_since.reset(); }
void the_volume_is_unrecorded(State& state) { recorded(state, 0).surviving.reset(); }
void a_rebuild_is_approved(State& state) {
    state.facts.approved_token = recovery_plan(state)->token;
}
void a_rebuild_is_ordered(State& state) {
    state.facts.record->rebuild = Rebuild{Ordinal{2}, {}, {}, "token"};
}
void the_ordered_survivor_is_scaled_away(State& state) {
    a_rebuild_is_ordered(state);
    state.facts.desired->replicas = 2;
}
void the_cluster_is_paused(State& state) {
    a_rebuild_is_ordered(state);
    state.facts.desired->replicas = 0;
}

constexpr Case recoveries[] = {
    {quorum_lost, a_rebuild_is_ordered, "C23 -> rebuilding"},
    {quorum_lost, a_member_serves, "C17 -> following"},
    {quorum_lost, the_volume_is_unrecorded, "C18 WriteRecord -> quorum_lost"},
    {quorum_lost, a_rebuild_is_approved, "C21 WriteRecord -> quorum_lost"},
    {quorum_lost, nothing_changes, "C19 -> parked"},

    {parked, the_ordered_survivor_is_scaled_away, "C28 -> parked"},
    {parked, a_rebuild_is_ordered, "C24 -> rebuilding"},
    {parked, a_member_serves, "C20 -> following"},
    {parked, the_volume_is_unrecorded, "C29 WriteRecord -> parked"},
    {parked, a_rebuild_is_approved, "C22 WriteRecord -> parked"},
    {parked, nothing_changes, "C26 -> parked"},

    {rebuilding, nothing_changes, "C25 -> following"},
    {rebuilding, the_ordered_survivor_is_scaled_away, "C27 -> parked"},
    {rebuilding, a_rebuild_is_ordered, "none"},
    {rebuilding, the_cluster_is_paused, "none"},
};

TEST(Quorum, ALossEndsWhenAMemberServesOrTheClusterIsRebuilt) {
    for (const Case& one : recoveries) {
        State state = without_quorum();
        state.cluster.phase = one.phase;
        one.when(state);
        EXPECT_EQ(one.move, moved(turn_cluster(state)));
    }
}

TEST(Survivor, WritesToTheRecordHowFarItsVolumeReaches) {
    State state = without_quorum();
    the_volume_is_unrecorded(state);
    const auto write = command_of<WriteRecord>(turn_cluster(state));
    EXPECT_EQ(state.facts.disk->last, write.record.replicas.find(Ordinal{0})->surviving);
}

TEST(Survivor, ThatIsARunningLearnerWritesNoPosition) {
    State state = without_quorum();
    the_volume_is_unrecorded(state);
    MemberStatus& own = state.facts.probes[Ordinal{0}].status;
    own.answers = own.learner = true;
    EXPECT_EQ("C19 -> parked", moved(turn_cluster(state)));
    state.cluster.phase = parked;
    EXPECT_EQ("C26 -> parked", moved(turn_cluster(state)));
}

TEST(Survivor, TakesItsPositionBackWhenItsVolumeIsLost) {
    State state = without_quorum();
    state.facts.disk = DiskReport{};
    const auto turn = turn_cluster(state);
    ASSERT_EQ("C18 WriteRecord -> quorum_lost", moved(turn));
    const auto write = command_of<WriteRecord>(turn);
    const ReplicaEntry& entry = *write.record.replicas.find(Ordinal{0});
    EXPECT_EQ(std::nullopt, entry.surviving);
    EXPECT_EQ(recorded(state, 0).high_water, entry.high_water);
}

TEST(Survivor, AVolumeWithAnEmptyLogIsNone) {
    State state = without_quorum();
    the_volume_is_unrecorded(state);
    state.facts.disk->last = LogPosition{};
    EXPECT_EQ("C19 -> parked", moved(turn_cluster(state)));
}

// A store without a route refuses within milliseconds (S21).
TEST(Survivor, WritesToTheRecordAgainAtThePaceOfRetries) {
    State state = without_quorum();
    the_volume_is_unrecorded(state);
    state.cluster = turn_cluster(state)->next;
    EXPECT_EQ("none", moved(turn_cluster(state)));
    state.now = now + state.facts.settings.policy.retry_period;
    EXPECT_EQ("C18 WriteRecord -> quorum_lost", moved(turn_cluster(state)));
}

TEST(Survivor, IsNotRebuiltFromWhileBetterOnesMayReturn) {
    State state = without_quorum();
    a_rebuild_is_approved(state);
    state.cluster.since = now;
    EXPECT_EQ("none", moved(turn_cluster(state)));
}

TEST(Survivor, WaitsForNoReplicaThatWasGivenUp) {
    State state = without_quorum();
    state.cluster.since = now;
    state.facts.record->given_up = {Ordinal{1}};
    EXPECT_EQ("none", moved(turn_cluster(state)));
    state.facts.record->given_up.push_back(Ordinal{2});
    EXPECT_EQ("C19 -> parked", moved(turn_cluster(state)));
}

// The only replica that is desired, which was the only member.
State only_member() {
    State state = without_quorum();
    for (const std::uint32_t other : {1U, 2U})
        state.facts.record->replicas.erase(Ordinal{other});
    state.facts.desired->replicas = 1;
    state.cluster.phase = parked;
    return state;
}

TEST(Rebuild, NeedsNoApprovalWhereNothingCanBeLost) {
    EXPECT_EQ("C22 WriteRecord -> parked", moved(turn_cluster(only_member())));
}

TEST(Rebuild, OfACopyNeedsAnApprovalAndMakesItAClusterOfItsOwn) {
    State state = only_member();
    state.facts.settings.home = "copy/db";
    state.facts.record->home = "db/db";
    const auto turn = turn_cluster(state);
    EXPECT_EQ("C26 -> parked", moved(turn));
    EXPECT_NE(turn->next.reason.find("is a copy of db/db"), std::string::npos);
    EXPECT_EQ("copy/db", with_new_epoch(state.facts).home);
}

TEST(Rebuild, NeedsTheVolumeThatTheRecordNames) {
    State state = only_member();
    state.facts.disk = DiskReport{};
    EXPECT_EQ("C29 WriteRecord -> parked", moved(turn_cluster(state)));
    state.facts.record = command_of<WriteRecord>(turn_cluster(state)).record;
    EXPECT_EQ("C26 -> parked", moved(turn_cluster(state)));
}

TEST(Rebuild, NeedsTheTokenOfExactlyThisPlan) {
    State state = without_quorum();
    state.facts.approved_token = "of-another-plan";
    const auto turn = turn_cluster(state);
    EXPECT_EQ("C19 -> parked", moved(turn));
    EXPECT_NE(turn->next.reason.find("not the one that was approved"), std::string::npos);
}

TEST(Rebuild, IsOrderedFromTheBestSurvivor) {
    State state = without_quorum();
    recorded(state, 1).surviving = LogPosition{Term{3}, LogIndex{599}};
    a_rebuild_is_approved(state);
    const auto write = command_of<WriteRecord>(turn_cluster(state));
    EXPECT_EQ(Ordinal{0}, write.record.rebuild.value().survivor);
}

TEST(Rebuild, RaisesTheRevisionByAMillionAndAHundredForEachSecondSince2026) {
    State state = without_quorum();
    a_rebuild_is_approved(state);
    state.now = Instant{} + seconds(1'767'225'600) + hours(24);
    const auto write = command_of<WriteRecord>(turn_cluster(state));
    EXPECT_GT(write.record.rebuild.value().bump, LogIndex{1'000'000 + 8'640'000});
}

// A rebuild is approved. A member whose log reaches `index` answers, but does not serve.
State approved_beside(MemberId id, LogIndex index) {
    State state = without_quorum();
    a_rebuild_is_approved(state);
    MemberStatus status = serving_status(2);
    status.serves = false;
    status.member_id = id;
    status.index = index;
    probe(state, 2, status);
    return state;
}

// Its agent will write that to the record, or the member will serve in a moment (S4).
TEST(Rebuild, WaitsForAMemberThatAnswersAndReachedFurther) {
    const auto turn = turn_cluster(approved_beside(member_id(2), LogIndex{601}));
    ASSERT_EQ("C19 -> parked", moved(turn));
    EXPECT_EQ("wait for the agent of the replica with the longer log, or stop that replica",
              turn->next.next_step.advice);
}

TEST(Rebuild, DoesNotWaitForAMemberThatReachedNoFurther) {
    const State state = approved_beside(member_id(2), LogIndex{600});
    EXPECT_EQ("C21 WriteRecord -> quorum_lost", moved(turn_cluster(state)));
}

TEST(Rebuild, DoesNotWaitForAMemberOfAnotherCluster) {
    const State state = approved_beside(MemberId{99}, LogIndex{601});
    EXPECT_EQ("C21 WriteRecord -> quorum_lost", moved(turn_cluster(state)));
}

TEST(Rebuild, WaitsForABestSurvivorThatIsScaledAway) {
    State state = without_quorum();
    recorded(state, 2).surviving = LogPosition{Term{3}, LogIndex{601}};
    state.facts.desired->replicas = 1;
    a_rebuild_is_approved(state);
    const auto turn = turn_cluster(state);
    ASSERT_EQ("C19 -> parked", moved(turn));
    EXPECT_EQ(scale_to(3), turn->next.next_step.action);
}

// The volume may be half rebuilt, so no other survivor takes its place.
TEST(Rebuild, NamesAnOrderedSurvivorThatIsScaledAwayOnce) {
    State state = without_quorum();
    state.cluster.phase = rebuilding;
    the_ordered_survivor_is_scaled_away(state);
    state.cluster = turn_cluster(state)->next;
    EXPECT_EQ(scale_to(3), state.cluster.next_step.action);
    EXPECT_EQ("none", moved(turn_cluster(state)));
}

}  // namespace quorate::test::cluster
