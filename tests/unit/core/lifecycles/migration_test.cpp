#include <gtest/gtest.h>

#include "core/explain.hpp"
#include "core/lifecycles/migration.hpp"
#include "core/rules/closed_cluster.hpp"
#include "core/rules/migrated_source.hpp"
#include "core/rules/shared_migration.hpp"

namespace quorate {
namespace {

struct MigrationRules : testing::Test {
    // The rules that answer when the tasks end like this, one after the other.
    std::string after(const std::vector<TaskEnded>& ends) {
        std::string rules;
        for (TaskEnded ended : ends) {
            ended.target_runs = target_runs;
            const MigrationStep step = step_migration(now, ended);
            now = step.next;
            for (const RuleId rule : step.rules)
                rules += (rules.empty() ? "" : " ") + rule_name(rule);
        }
        return rules;
    }
    static TaskEnded at(std::int64_t revision, Span took = {}) {
        return {TaskOutcome::done, Revision{revision}, took};
    }
    void copy() { ASSERT_EQ(after({ok, ok, at(5)}), "G03 G02 G07"); }
    void close() {
        copy();
        ASSERT_EQ(after({at(6), ok, at(7)}), "G12 G11 G13");
    }

    Migration now;
    bool target_runs = false;  // as for a staged snapshot, and in the journals of earlier releases
    const TaskEnded ok{};
    const TaskEnded failed{TaskOutcome::failed};
    const TaskEnded compacted{TaskOutcome::needs_copy};
};

TEST_F(MigrationRules, ClientsSwitchAfterTheLastChangesAreCompared) {
    close();
    EXPECT_EQ(after({at(9), at(8), at(9), ok, at(9), ok}), "G17 G17 G18 G19 G20 G27");
}

TEST_F(MigrationRules, TheSourceStaysOpenWhenNoCommandWaitsToSwitchTheClients) {
    copy();
    EXPECT_EQ(after({at(6), ok, {.revision = Revision{7}, .is_unattended = true}}), "G12 G11 G25");
    EXPECT_FALSE(now.task);
}

TEST_F(MigrationRules, ASwitchThatNoCommandBeginsReopensTheSource) {
    close();
    EXPECT_EQ(after({at(7), ok, at(7), failed, ok}), "G18 G19 G20 G28 G29");
    EXPECT_FALSE(now.task);
}

TEST_F(MigrationRules, AnAbortThatFindsTheClientsSwitchedDoesNotRevert) {
    now = {MigrationPhase::switching, true};
    EXPECT_EQ(after({ok, ok}), "G26 G27");
    EXPECT_EQ(now.phase, MigrationPhase::done);
}

TEST_F(MigrationRules, AWriteBehindTheFenceReopensTheSource) {
    close();
    EXPECT_EQ(after({at(7), ok, at(8), ok}), "G18 G19 G16 G15 G14");
    EXPECT_FALSE(now.task);
}

TEST_F(MigrationRules, ASourceThatCannotBeReopenedStaysMarkedAsClosing) {
    close();
    EXPECT_EQ(after({failed, failed}), "G15");
    EXPECT_EQ(now.phase, MigrationPhase::closing);
}

TEST_F(MigrationRules, ATargetThatFallsBehindEndsTheCommand) {
    copy();
    EXPECT_EQ(
        after({at(6, seconds(20)), at(7, seconds(30)), at(8, seconds(45)), at(9, seconds(60))}),
        "G11 G11 G11 G10");
}

TEST_F(MigrationRules, OneLongOutageOfTheTargetIsAwaited) {
    copy();
    EXPECT_EQ(after({at(6, seconds(1)), at(7, minutes(3)), at(8, seconds(9)), at(9)}),
              "G11 G11 G11 G12");
}

TEST_F(MigrationRules, ACompactedSourceIsCopiedFiveTimesAtMost) {
    copy();
    for (int again = 0; again < 4; ++again)
        EXPECT_EQ(after({compacted, at(9)}), "G09 G06 G07");
    EXPECT_EQ(after({compacted}), "G08");
}

TEST_F(MigrationRules, AfterAKillTheSourceIsReopenedBeforeAnythingElse) {
    now = {MigrationPhase::closing, false};
    EXPECT_EQ(after({ok, ok}), "G15 G14 G09 G06");
    now = {MigrationPhase::closing, true};
    EXPECT_EQ(after({ok, ok, ok}), "G15 G14 G09 G05 G04");
}

TEST_F(MigrationRules, AnAbortBeforeOrAfterTheMigrationLeavesTheTargetAlone) {
    now = {MigrationPhase::planned, true};
    EXPECT_EQ(after({ok}), "G01");
    now = {MigrationPhase::done, true};
    EXPECT_EQ(after({ok, ok}), "G21 G22 G23");
    now = {MigrationPhase::aborted, false};
    EXPECT_EQ(after({ok, failed}), "G24 G03");
}

struct MigrationIntoARunningCluster : MigrationRules {
    MigrationIntoARunningCluster() { target_runs = true; }
    void fail_to_switch() {
        close();
        ASSERT_EQ(after({at(7), ok, at(7), failed}), "G18 G19 G20 G34");
    }
    const TaskEnded unused{TaskOutcome::needs_copy};
};

TEST_F(MigrationIntoARunningCluster, AFailedSwitchClosesTheCopyBeforeTheSourceOpens) {
    fail_to_switch();
    EXPECT_EQ(after({ok, unused, ok}), "G26 G28 G29");
    EXPECT_FALSE(now.task);
}

TEST_F(MigrationIntoARunningCluster, ACopyThatCannotBeClosedAfterTheSwitchKeepsTheSourceClosed) {
    fail_to_switch();
    EXPECT_EQ(after({failed}), "");
    EXPECT_EQ(now.phase, MigrationPhase::switching);
}

TEST_F(MigrationIntoARunningCluster, AWriteJustBeforeTheCopyClosesCompletesTheSwitch) {
    fail_to_switch();
    EXPECT_EQ(after({ok, ok, ok}), "G26 G33 G27");
}

TEST_F(MigrationIntoARunningCluster, AfterAKillTheCopyIsClosedFirst) {
    now = {MigrationPhase::switching, false};
    EXPECT_EQ(after({ok, unused, ok, unused, ok}), "G26 G34 G26 G28 G29 G09 G06");
    now = {MigrationPhase::closing, false};
    EXPECT_EQ(after({ok, ok, ok}), "G32 G15 G14 G09 G06");
}

TEST_F(MigrationIntoARunningCluster, BeforeTheSwitchASilentClusterDoesNotKeepTheSourceClosed) {
    close();
    EXPECT_EQ(after({failed, failed, ok}), "G32 G15 G14");
}

TEST_F(MigrationIntoARunningCluster, AMigrationThatParksClosesItsCopy) {
    copy();
    EXPECT_EQ(after({failed, ok}), "G31");
    now = {MigrationPhase::copying, false};
    EXPECT_EQ(after({ok, failed, ok}), "G06 G30");
    EXPECT_FALSE(now.task);
}

TEST_F(MigrationIntoARunningCluster, TheWayBackOpensTheSourceOnlyAfterTheClusterIsClosed) {
    now = {MigrationPhase::done, true};
    EXPECT_EQ(after({ok, failed}), "G21 G35");
    now = {MigrationPhase::reverting, true};
    EXPECT_EQ(after({ok, ok, ok}), "G35 G22 G23");
}

TEST_F(MigrationIntoARunningCluster, ASignalOnTheWayBackDoesNotLeaveBothStoresClosed) {
    now = {MigrationPhase::reverting, true};
    EXPECT_EQ(after({ok, {.stop_requested = true}}), "G35 G22");
}

TEST(MigratedSource, IsClosedAgainOnlyIfItIsExactlyAsTheMigrationLeftIt) {
    const auto verdict = [](bool is_open, std::int64_t newest, std::int64_t migrated = 7) {
        return verdict_on_source(
            {MigrationPhase::done, is_open, true, Revision{migrated}, Revision{newest}});
    };
    EXPECT_EQ(verdict(false, 7), SourceVerdict::leave);
    EXPECT_EQ(verdict(true, 7), SourceVerdict::close_again);
    EXPECT_EQ(verdict(true, 8), SourceVerdict::report_split);
    EXPECT_EQ(verdict(false, 8), SourceVerdict::report_split);
    EXPECT_EQ(verdict(true, 3), SourceVerdict::report_split);
    EXPECT_EQ(verdict(true, 1, 1), SourceVerdict::report_split);
}

TEST(MigratedSource, IsLeftOpenOnTheWayBack) {
    EXPECT_EQ(verdict_on_source({MigrationPhase::done, true, false, Revision{7}, Revision{7}}),
              SourceVerdict::leave);
    EXPECT_EQ(verdict_on_source({MigrationPhase::reverting, true, true, Revision{7}, Revision{7}}),
              SourceVerdict::report_split);
}

TEST(ClosedCluster, IsNotOfferedForUseWhileItHoldsAnOutdatedCopy) {
    EXPECT_FALSE(closure_named_by({migration_mark}));
    EXPECT_FALSE(closure_named_by({migration_mark, outdated_mark}).value().next_step.action);
    for (const MemberId mark : {reverted_mark, exported_mark})
        EXPECT_TRUE(closure_named_by({migration_mark, mark})
                        .value()
                        .next_step.is(ActionKind::disarm_alarm));
}

TEST(SharedMigration, AMajorityKnowsBeforeTheSourceClosesOrAClientSwitches) {
    EXPECT_TRUE(must_be_shared_first(MigrationPhase::closing));
    EXPECT_TRUE(must_be_shared_first(MigrationPhase::switching));
}

TEST(SharedMigration, TheSourceReopensWithoutAMajority) {
    EXPECT_FALSE(must_be_shared_first(MigrationPhase::following));
    EXPECT_FALSE(must_be_shared_first(MigrationPhase::reverting));
}

TEST(SharedMigration, AnotherServerSetsNoDataAsideThatClientsMayUse) {
    for (const MigrationPhase phase :
         {MigrationPhase::switching, MigrationPhase::done, MigrationPhase::reverting})
        EXPECT_EQ(phase_to_abort_from(phase), std::nullopt);
    EXPECT_EQ(phase_to_abort_from(MigrationPhase::closing), MigrationPhase::copying);
}

}  // namespace
}  // namespace quorate
