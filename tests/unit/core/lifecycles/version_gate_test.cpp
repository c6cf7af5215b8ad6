// Which etcd may start where. Each gate is closed by the condition that it names and by nothing
// else, and it names the next step.
#include <gtest/gtest.h>

#include "core/lifecycles/replica.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/version_gate.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

using namespace test;

constexpr Version etcd_3_4{3, 4, 23};
constexpr Version etcd_3_5_old{3, 5, 23};
constexpr Version etcd_3_5{3, 5, 35};
constexpr Version etcd_3_6{3, 6, 16};
constexpr Version etcd_3_7{3, 7, 3};

// A volume of a healthy cluster of three that runs `before`, started with `binary`.
VersionCase swapped(Version before, Version binary) {
    VersionCase input;
    input.binary = binary;
    input.has_data = true;
    if (before >= Version{3, 6, 0}) input.stored = minor_of(before);
    input.cluster_version = minor_of(before);
    input.last = before;
    input.others = {{Ordinal{1}, before}, {Ordinal{2}, before}};
    return input;
}

// The rule that closes the gate; empty: the gate is open.
std::string closed_by(const VersionCase& input) {
    const auto gate = version_gate(input);
    if (!gate) return {};
    EXPECT_FALSE(gate->why.empty());
    EXPECT_FALSE(gate->next_step.empty());
    return "U0" + std::to_string(static_cast<int>(gate->rule) - static_cast<int>(RuleId::U01) + 1);
}
std::string words(const VersionCase& input) {
    const auto gate = version_gate(input);
    return gate ? gate->why + "; " + gate->next_step : "open";
}
bool says(const VersionCase& input, const std::string& text) {
    return words(input).find(text) != std::string::npos;
}

TEST(VersionGate, EveryPairOfReleasesIsOpenOrClosedAsTheTableSays) {
    struct Row {
        Version before;
        const char* to_3_4;
        const char* to_3_5_old;
        const char* to_3_5;
        const char* to_3_6;
        const char* to_3_7;
    };
    // clang-format off
    const Row rows[] = {
        {etcd_3_4,     "",    "",    "",    "U04", "U04"},
        {etcd_3_5_old, "U02", "",    "",    "U06", "U04"},
        {etcd_3_5,     "U02", "",    "",    "",    "U04"},
        {etcd_3_6,     "U02", "U02", "U02", "",    ""},
        {etcd_3_7,     "U02", "U02", "U02", "U02", ""},
    };
    // clang-format on
    for (const Row& row : rows) {
        EXPECT_EQ(row.to_3_4, closed_by(swapped(row.before, etcd_3_4))) << to_text(row.before);
        EXPECT_EQ(row.to_3_5_old, closed_by(swapped(row.before, etcd_3_5_old)))
            << to_text(row.before);
        EXPECT_EQ(row.to_3_5, closed_by(swapped(row.before, etcd_3_5))) << to_text(row.before);
        EXPECT_EQ(row.to_3_6, closed_by(swapped(row.before, etcd_3_6))) << to_text(row.before);
        EXPECT_EQ(row.to_3_7, closed_by(swapped(row.before, etcd_3_7))) << to_text(row.before);
    }
}

TEST(VersionGate, AReleaseThatLosesDataIsNotStarted_U01) {
    EXPECT_EQ("U01", closed_by(swapped({3, 5, 35}, {3, 5, 2})));
}

TEST(VersionGate, NewerDataNamesTheReleaseAndTheEnabledWayBack_U02) {
    const VersionCase input = swapped(etcd_3_6, etcd_3_5);
    EXPECT_TRUE(says(input, "run etcd 3.6 again")) << words(input);
    EXPECT_TRUE(says(input, "quorate upgrade --etcd 3.5")) << words(input);
    EXPECT_FALSE(says(swapped(etcd_3_5, etcd_3_4), "quorate upgrade")) << "3.5 has none";
}

TEST(VersionGate, TheDatabaseAloneShowsThatDataIsNewer_U02) {
    VersionCase input = swapped(etcd_3_6, etcd_3_5);
    input.cluster_version = Version{3, 5, 0};  // lowered, but not yet in the database
    EXPECT_EQ("U02", closed_by(input));
}

TEST(VersionGate, TheWayBackIsOpenUntilTheClusterAgreedOnTheNewerOne) {
    VersionCase input = swapped(etcd_3_5, etcd_3_5);
    input.last = etcd_3_6;
    input.others = {{Ordinal{1}, etcd_3_6}, {Ordinal{2}, etcd_3_5}};
    EXPECT_EQ("", closed_by(input));
}

TEST(VersionGate, TheWayBackIsOpenAfterADowngradeWasEnabled) {
    VersionCase input = swapped(etcd_3_6, etcd_3_5);
    input.cluster_version = Version{3, 5, 0};
    input.stored = {};
    EXPECT_EQ("", closed_by(input));
}

TEST(VersionGate, WhatEtcdItselfSaidOfNewerDataStands_U03) {
    VersionCase input = swapped(etcd_3_5, etcd_3_5);
    input.refused_by_etcd = true;
    input.etcd_said = "invalid downgrade";
    EXPECT_EQ("U03", closed_by(input));
    EXPECT_TRUE(says(input, "invalid downgrade"));
}

TEST(VersionGate, NoMinorReleaseIsLeftOutAndTheOneBetweenIsNamed_U04) {
    EXPECT_TRUE(says(swapped(etcd_3_4, etcd_3_6), "run 3.5.x (>= 3.5.26) on every replica first"));
    EXPECT_TRUE(says(swapped(etcd_3_5, etcd_3_7), "run 3.6.x (>= 3.6.11) on every replica first"));
}

TEST(VersionGate, AClusterThatHasNotAgreedOnTheMinorReleaseBetweenIsNotTakenFurther_U04) {
    VersionCase input = swapped(etcd_3_6, etcd_3_7);
    input.stored = {};
    input.cluster_version = Version{3, 5, 0};  // this one already ran 3.6, others did not
    EXPECT_EQ("U04", closed_by(input));
}

TEST(VersionGate, AVolumeWithoutRecordedReleaseIsJudgedByItsClusterVersion_U04) {
    VersionCase input = swapped(etcd_3_4, etcd_3_6);
    input.last = {};
    EXPECT_EQ("U04", closed_by(input));
}

TEST(VersionGate, TheSameReleaseStartsAgainWhateverTheOthersRan) {
    VersionCase input = swapped(etcd_3_6, etcd_3_6);
    input.cluster_version = Version{3, 5, 0};
    input.stored = {};
    input.others = {{Ordinal{1}, etcd_3_5_old}, {Ordinal{2}, etcd_3_5}};
    EXPECT_EQ("", closed_by(input)) << "it runs it already; refusing would only cost a voter";
}

TEST(VersionGate, ABinaryOlderThanAllTheOthersDoesNotJoin_U05) {
    VersionCase input = swapped(etcd_3_6, etcd_3_5);
    input.has_data = false;
    input.stored = input.cluster_version = input.last = {};
    EXPECT_EQ("U05", closed_by(input));
    EXPECT_TRUE(says(input, "run 3.6.x here"));
    input.others[0].version = etcd_3_5;
    EXPECT_EQ("", closed_by(input)) << "one of them is as old: a rolling upgrade";
}

TEST(VersionGate, MembersAreNeverTwoMinorReleasesApart_U05) {
    VersionCase input = swapped(etcd_3_5, etcd_3_5);
    input.others[1].version = etcd_3_7;
    EXPECT_EQ("U05", closed_by(input));
}

TEST(VersionGate, EachReplicaBelowTheFloorIsNamed_U06) {
    VersionCase input = swapped(etcd_3_5_old, etcd_3_6);
    EXPECT_TRUE(says(input, "this replica last ran 3.5.23")) << words(input);
    EXPECT_TRUE(says(input, "replica 1 last ran 3.5.23")) << words(input);
    EXPECT_TRUE(says(
        input,
        "run 3.5.x (>= 3.5.26) on every replica until all are serving, then upgrade to 3.6.16"));
    input.last = etcd_3_5;
    input.others[0].version = etcd_3_5;
    EXPECT_EQ("U06", closed_by(input));
    EXPECT_FALSE(says(input, "this replica"));
    EXPECT_FALSE(says(input, "replica 1 "));
    EXPECT_TRUE(says(input, "replica 2 last ran 3.5.23"));
    input.others[1].version = etcd_3_5;
    EXPECT_EQ("", closed_by(input));
}

TEST(VersionGate, TheFloorIsExact_U06) {
    EXPECT_EQ("U06", closed_by(swapped({3, 5, 25}, etcd_3_6)));
    EXPECT_EQ("", closed_by(swapped({3, 5, 26}, etcd_3_6)));
    EXPECT_EQ("U06", closed_by(swapped({3, 6, 10}, etcd_3_7)));
    EXPECT_EQ("", closed_by(swapped({3, 6, 11}, etcd_3_7)));
}

TEST(VersionGate, AVolumeThatNeverServedGoesByNoFloor_U06) {
    VersionCase input = swapped(etcd_3_5, etcd_3_6);
    input.last = {};
    EXPECT_EQ("U06", closed_by(input));
    EXPECT_TRUE(says(input, "has not served yet"));
}

TEST(VersionGate, ANewMemberJoinsNoClusterBelowItsFloor_U06) {
    VersionCase input = swapped(etcd_3_5, etcd_3_6);
    input.has_data = false;
    input.stored = input.cluster_version = input.last = {};
    EXPECT_EQ("", closed_by(input));
    input.others[1].version = etcd_3_5_old;
    EXPECT_EQ("U06", closed_by(input));
}

TEST(VersionGate, TheFirstOf36FailOnWhat35Wrote_U07) {
    EXPECT_EQ("U07", closed_by(swapped(etcd_3_5, {3, 6, 3})));
    EXPECT_TRUE(says(swapped(etcd_3_5, {3, 6, 3}), "use 3.6.4 or later"));
    EXPECT_EQ("", closed_by(swapped(etcd_3_5, {3, 6, 4})));
    EXPECT_EQ("", closed_by(swapped({3, 6, 3}, {3, 6, 3}))) << "it runs there already";
}

MembershipStores stores(std::vector<StoredMember> v2, std::vector<StoredMember> db) {
    return {std::move(v2), std::move(db)};
}

TEST(VersionGate, MembershipStoresThatDifferAreNotTakenTo36_U08) {
    VersionCase input = swapped(etcd_3_5, etcd_3_6);
    const StoredMember one{MemberId{0xa1}, false};
    const StoredMember two{MemberId{0xa2}, false};
    input.stores = stores({one, two}, {one, two});
    EXPECT_EQ("", closed_by(input));
    input.stores = stores({one}, {one, two});
    EXPECT_EQ("U08", closed_by(input));
    EXPECT_TRUE(says(input, "a2 was removed")) << words(input);
    input.binary = {3, 5, 36};
    EXPECT_EQ("", closed_by(input)) << "3.5 does not go by the database";
}

TEST(VersionGate, DifferencesOfTheStoresNameTheMemberAndWhatIsWrong) {
    const StoredMember one{MemberId{0xa1}, false};
    const StoredMember learner{MemberId{0xa1}, true};
    EXPECT_EQ("", difference_of(stores({one}, {one})));
    EXPECT_EQ("a1 was promoted", difference_of(stores({one}, {learner})));
    EXPECT_EQ("a1 is a learner", difference_of(stores({learner}, {one})));
    EXPECT_EQ("a1 is missing", difference_of(stores({one}, {})));
    EXPECT_EQ("a1 was removed", difference_of(stores({}, {one})));
    std::vector<StoredMember> many;
    for (std::uint64_t i = 1; i <= 6; ++i)
        many.push_back({MemberId{i}, false});
    EXPECT_EQ("1 is missing, 2 is missing, 3 is missing, 4 is missing and 2 more",
              difference_of(stores(many, {})));
}

TEST(VersionGate, ALogThatStillHoldsV2RequestsIsNotTakenTo37_U09) {
    VersionCase input = swapped(etcd_3_6, etcd_3_7);
    input.v2_requests = true;
    EXPECT_EQ("U09", closed_by(input));
    EXPECT_TRUE(says(input, "write a raft snapshot"));
    input.binary = etcd_3_6;
    EXPECT_EQ("", closed_by(input)) << "3.6 replays them";
}

TEST(VersionGate, EveryRuleSaysWhatItIsFor) {
    for (const RuleId rule : {RuleId::U01, RuleId::U02, RuleId::U03, RuleId::U04, RuleId::U05,
                              RuleId::U06, RuleId::U07, RuleId::U08, RuleId::U09})
        EXPECT_STRNE("", because_of_gate(rule));
    EXPECT_STREQ("", because_of_gate(RuleId::N01));
}

// --- From the state of an agent ------------------------------------------------------------------

// The agent is about to start etcd. The other two serve with 3.5.35, which this one ran before.
State about_to_start(Version binary) {
    State state = stopped();
    Facts& facts = state.facts;
    facts.settings.etcd_version = binary;
    for (auto& [ordinal, entry] : facts.record->replicas)
        entry.etcd_version = etcd_3_5;
    for (auto& [ordinal, probe] : facts.probes)
        probe.status.version = etcd_3_5;
    facts.probes[Ordinal{0}].status = MemberStatus{};
    facts.disk->cluster_version = "3.5.0";
    return state;
}

TEST(VersionGate, ASwappedBinaryStartsOrParksWithTheWayForward) {
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(about_to_start(etcd_3_5))));
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(about_to_start(etcd_3_6))));
    const auto turn = turn_replica(about_to_start(etcd_3_7));
    EXPECT_EQ("U04 -> parked", moved(turn));
    EXPECT_EQ("run 3.6.x (>= 3.6.11) on every replica first", turn->next.next_step.advice);
}

TEST(VersionGate, DataOfANewerEtcdIsNotOpened) {
    State state = about_to_start(etcd_3_6);
    state.facts.disk->storage_version = "3.7.0";
    EXPECT_EQ("U02 -> parked", moved(turn_replica(state)));
}

TEST(VersionGate, WithoutADatabaseTheLogIsOfTheReleaseThatServedLast) {
    State state = about_to_start(etcd_3_4);
    state.facts.disk->shape = DiskShape::wal_without_db;
    state.facts.disk->cluster_version = "";
    const auto turn = turn_replica(state);
    EXPECT_EQ("U02 -> parked", moved(turn));
    EXPECT_EQ("the data was written by etcd 3.5, but the binary is 3.4.23", turn->next.reason);
}

// The replica has run an older release since its cluster agreed on a newer one (swarm 27000010040).
TEST(VersionGate, WithoutADatabaseTheLogMayBeOfTheReleaseThatAllOthersRun) {
    State state = about_to_start(etcd_3_4);
    state.facts.disk->shape = DiskShape::wal_without_db;
    state.facts.disk->cluster_version = "";
    own(state).etcd_version = etcd_3_4;
    EXPECT_EQ("U02 -> parked", moved(turn_replica(state)));
}

TEST(VersionGate, AParkedReplicaGoesOnWhenTheOthersHaveRunWhatMustComeFirst) {
    State state = about_to_start(etcd_3_6);
    state.facts.record->replicas[Ordinal{2}].etcd_version = etcd_3_5_old;
    state.facts.probes[Ordinal{2}].status = MemberStatus{};  // away: its last release counts
    EXPECT_EQ("U06 -> parked", moved(turn_replica(state)));
    state.replica = turn_replica(state)->next;
    EXPECT_EQ("none", moved(turn_replica(state)));
    state.facts.record->replicas[Ordinal{2}].etcd_version = etcd_3_5;
    EXPECT_EQ("R26 -> examining", moved(turn_replica(state)));
}

TEST(VersionGate, WhatAReplicaRunsNowCountsBeforeWhatItLastRan) {
    State state = about_to_start(etcd_3_6);
    state.facts.record->replicas[Ordinal{2}].etcd_version = etcd_3_5_old;
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state))) << "it answers with 3.5.35";
    state.facts.probes[Ordinal{2}].status.version = etcd_3_5_old;
    EXPECT_EQ("U06 -> parked", moved(turn_replica(state)));
}

TEST(VersionGate, AReplicaWhoseMemberWasRemovedHoldsNoOtherBack) {
    State state = about_to_start(etcd_3_6);
    state.facts.probes[Ordinal{2}].status = MemberStatus{};
    ReplicaEntry& gone = state.facts.record->replicas[Ordinal{2}];
    gone.etcd_version = etcd_3_5_old;
    gone.claim = VolumeClaim::expelled;
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
}

TEST(VersionGate, DataThatIsNotContinuedIsSetAsideWithAnyBinary) {
    State state = about_to_start(etcd_3_7);
    state.facts.disk->identity->nonce = Nonce{1};
    EXPECT_EQ("X25 SetAsideData -> setting_aside", moved(turn_replica(state)));
}

TEST(VersionGate, NoAdmissionIsAskedForWithABinaryThatCouldNotJoin) {
    State state = about_to_start(etcd_3_7);
    state.facts.disk->shape = DiskShape::empty;
    state.facts.disk->identity.reset();
    EXPECT_EQ("U06 -> parked", moved(turn_replica(state)));
    state.facts.settings.etcd_version = etcd_3_6;
    EXPECT_EQ("X27 WriteRecord -> awaiting_admission", moved(turn_replica(state)));
}

TEST(VersionGate, AClusterVersionThatIsNotDecidedYetSaysNothing) {
    State state = about_to_start(etcd_3_5);
    state.facts.disk->cluster_version = "3.0.0";
    state.facts.record->replicas[Ordinal{0}].etcd_version = {};
    EXPECT_EQ("X28 -> claiming", moved(turn_replica(state)));
}

TEST(VersionGate, TheReleaseInTheRecordRisesWhenItServesAndFallsWhenItStarts) {
    State state = test::state();
    ReplicaEntry& entry = state.facts.record->replicas[Ordinal{0}];
    entry.etcd_version = etcd_3_5;
    state.facts.settings.etcd_version = etcd_3_6;
    EXPECT_EQ(etcd_3_5, with_confirmed(state.facts, Nonce{7}).replicas[Ordinal{0}].etcd_version);
    state.facts.probes[Ordinal{0}].status.version = etcd_3_6;
    EXPECT_TRUE(own_entry_is_outdated(state));
    EXPECT_EQ(etcd_3_6, with_own_state(state).replicas[Ordinal{0}].etcd_version);
    state.facts.probes[Ordinal{0}].status.serves = false;
    EXPECT_EQ(etcd_3_5, with_own_state(state).replicas[Ordinal{0}].etcd_version);
    entry.etcd_version = etcd_3_6;
    state.facts.settings.etcd_version = etcd_3_5;
    EXPECT_EQ(etcd_3_5, with_confirmed(state.facts, Nonce{7}).replicas[Ordinal{0}].etcd_version);
}

TEST(VersionGate, ARebuildKeepsTheReleaseOfItsSurvivor) {
    State state = test::state();
    state.facts.record->replicas[Ordinal{0}].etcd_version = etcd_3_5;
    const ClusterRecord record = with_new_epoch(state.facts);
    EXPECT_EQ(etcd_3_5, record.replicas.find(Ordinal{0})->etcd_version);
    EXPECT_EQ(Version{}, record.replicas.find(Ordinal{1})->etcd_version);
}

const std::vector<Version> all_releases{etcd_3_4, etcd_3_5_old, etcd_3_5, etcd_3_6, etcd_3_7};

TEST(UpgradePath, KeepsTheGateOpenBetweenAnyTwoReleases) {
    for (const Version from : all_releases)
        for (const Version to : all_releases) {
            if (minor_of(to) < minor_of(from)) continue;
            Version at = from;
            for (const Version step : upgrade_path({from}, to, all_releases).steps)
                EXPECT_EQ("", closed_by(swapped(std::exchange(at, step), step)));
            EXPECT_EQ(to, at);
        }
}

TEST(UpgradePath, HasNoStepThatIsNotNeeded) {
    using Steps = std::vector<Version>;
    EXPECT_EQ((Steps{etcd_3_6}), upgrade_path({{3, 5, 26}}, etcd_3_6, all_releases).steps);
    EXPECT_EQ((Steps{etcd_3_6, etcd_3_7}),
              upgrade_path({etcd_3_5, etcd_3_6}, etcd_3_7, all_releases).steps);
}

TEST(UpgradePath, NamesTheReleaseThatIsMissing) {
    const UpgradePath path = upgrade_path({etcd_3_4}, etcd_3_7, {etcd_3_5_old, etcd_3_6});
    EXPECT_TRUE(path.steps.empty());
    EXPECT_NE(std::string::npos, path.refusal.find("3.5.x (>= 3.5.26)")) << path.refusal;
}

TEST(UpgradePath, NamesEveryReleaseThatIsMissing) {
    const std::string refusal = upgrade_path({etcd_3_4}, etcd_3_7, {}).refusal;
    EXPECT_NE(std::string::npos, refusal.find("3.5.x (>= 3.5.26) and 3.6.x")) << refusal;
}

TEST(UpgradePath, GoesBackByOneMinorReleaseFrom36On) {
    EXPECT_TRUE(upgrade_path({etcd_3_7}, etcd_3_6, {}).goes_back);
    EXPECT_TRUE(upgrade_path({etcd_3_7}, etcd_3_5, all_releases).steps.empty());
    EXPECT_TRUE(upgrade_path({etcd_3_5}, etcd_3_4, all_releases).steps.empty());
    EXPECT_FALSE(upgrade_path({etcd_3_5, etcd_3_6}, etcd_3_5, {}).goes_back);
}

}  // namespace
}  // namespace quorate
