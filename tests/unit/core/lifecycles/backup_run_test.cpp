#include <gtest/gtest.h>

#include "core/explain.hpp"
#include "core/lifecycles/backup_run.hpp"
#include "core/rules/backup/results.hpp"

namespace quorate {
namespace {

struct BackupRunRules : testing::Test {
    using enum BackupOutcome;

    // The rules that answer this event.
    std::string answer(const std::vector<BackupResult>& results = {}) {
        const BackupStep step = step_backup_run(now, {facts, results});
        now = step.next;
        std::string rules;
        for (const RuleId rule : step.rules)
            rules += (rules.empty() ? "" : " ") + rule_name(rule);
        return rules;
    }
    // The rules that answer when the tasks end like this, one after the other.
    std::string after(const std::vector<BackupOutcome>& ends) {
        std::string rules;
        for (const BackupOutcome outcome : ends) {
            if (now.task == BackupTask::write_spool && outcome == done) wrote();
            if (now.task == BackupTask::write_store && outcome == done) wrote();
            rules += (rules.empty() ? "" : " ") + answer({{*now.task, outcome}});
        }
        return rules;
    }
    void wait(Span time) { facts.now = facts.now + time; }
    void change() { facts.has_unwritten = facts.write_is_due = true; }
    void wrote() { facts.has_unwritten = facts.write_is_due = false; }
    void start() { ASSERT_EQ(answer(), "Q05"); }
    // Until it reads the changes after a new snapshot.
    void follow() {
        start();
        ASSERT_EQ(after({done, done, no_chain, done, done, done, done, done}),
                  "Q07 Q09 Q07 Q11 Q04 Q27 Q33 Q43");
    }
    void make_proof_due() {
        follow();
        wait(minutes(5));
    }
    BackupTrouble trouble() const { return backup_delay(now).trouble; }
    Span next_pause() const { return backup_delay(now).retry.at - facts.now; }

    BackupRun now;
    BackupRunFacts facts{.now = Instant{hours(1).us}};
};

TEST_F(BackupRunRules, AChangeGoesThroughTheSpoolToTheStore) {
    follow();
    change();
    EXPECT_EQ(after({done, done, done}), "Q24 Q42 Q43");
}

TEST_F(BackupRunRules, AChangeCountsAsStoredOnlyAfterTheStoreHasTakenIt) {
    follow();
    change();
    facts.read_until = Instant{7};
    ASSERT_EQ(after({done}), "Q24");
    facts.written_until = Instant{7};
    ASSERT_EQ(after({done}), "Q42");
    EXPECT_EQ(now.stored_until, Instant{});
    ASSERT_EQ(after({done}), "Q43");
    EXPECT_EQ(now.stored_until, Instant{7});
}

TEST_F(BackupRunRules, AChainInTheStoreIsContinuedAndVerifiedWithoutASnapshot) {
    start();
    EXPECT_EQ(after({done, done, done, done, done, done, done, done}),
              "Q07 Q09 Q04 Q27 Q36 Q37 Q27 Q35");
}

TEST_F(BackupRunRules, EachFailedSnapshotDoublesThePause) {
    now.settings.can_continue = false;
    start();
    ASSERT_EQ(after({done, done}), "Q07 Q11");
    for (const int pause : {2, 4, 8, 16, 32, 64, 128, 256, 300, 300}) {
        ASSERT_EQ(after({failed}), "Q12");
        EXPECT_EQ(next_pause(), seconds(pause));
        wait(seconds(pause - 1));
        ASSERT_EQ(after({done}), "Q12");
        wait(seconds(1));
        ASSERT_EQ(after({done, done}), "Q07 Q10");
    }
}

TEST_F(BackupRunRules, TheLastChainGoesOnWhileAScheduledSnapshotFails) {
    follow();
    facts.snapshot_is_scheduled = true;
    EXPECT_EQ(after({done, failed}), "Q34 Q43");
    wait(seconds(2));
    EXPECT_EQ(after({done}), "Q29");
}

TEST_F(BackupRunRules, TheLastChainIsReadUpToTheNewSnapshot) {
    follow();
    facts.snapshot_is_scheduled = facts.lags_next_chain = true;
    EXPECT_EQ(after({done, done}), "Q34 Q43");
    facts.lags_next_chain = false;
    change();
    EXPECT_EQ(after({done, done, done}), "Q23 Q45 Q46 Q04");
}

TEST_F(BackupRunRules, ReadingGoesOnWhileTheStoreHangs) {
    follow();
    change();
    ASSERT_EQ(after({done, done}), "Q24 Q42");
    EXPECT_EQ(answer(), "Q43");
    change();
    wait(seconds(30));
    EXPECT_EQ(after({done, done}), "Q24 Q43");
    EXPECT_EQ(trouble(), BackupTrouble::store_hangs);
}

TEST_F(BackupRunRules, AFailedSendIsRepeatedAfterAPause) {
    follow();
    change();
    EXPECT_EQ(after({done, done, failed, done}), "Q24 Q42 Q43 Q43");
    wait(seconds(1));
    EXPECT_EQ(after({done, failed}), "Q41 Q43");
    EXPECT_EQ(next_pause(), seconds(2));
}

TEST_F(BackupRunRules, WithoutRoomInTheSpoolChangesGoStraightToTheStore) {
    follow();
    change();
    EXPECT_EQ(after({done, failed, done}), "Q24 Q25 Q43");
}

TEST_F(BackupRunRules, AChainIsLeftOnlyWhenItsLastChangesAreSaved) {
    follow();
    change();
    ASSERT_EQ(after({done, done}), "Q24 Q42");
    ASSERT_EQ(after({failed}), "Q43");
    change();
    EXPECT_EQ(after({compacted, failed}), "Q16 Q45 Q49");
    now.retry.spool.at = facts.now + hours(1);
    wait(seconds(1));
    EXPECT_EQ(after({done, done, done}), "Q47 Q48 Q46");
}

struct AbsentStore : BackupRunRules {
    void SetUp() override {
        now.settings.spool_stored_until = Instant{5};
        start();
        ASSERT_EQ(after({failed, done, done}), "Q07 Q08 Q27");
        wait(seconds(1));
    }
};

TEST_F(AbsentStore, ConfirmsTheChainOfTheSpoolWhenItIsBack) {
    EXPECT_EQ(after({done, done, same_chain, done}), "Q41 Q28 Q27 Q36");
}

TEST_F(AbsentStore, GetsNoChangePastAFullSpoolBeforeItHasConfirmedTheChain) {
    change();
    EXPECT_EQ(after({done, failed, done, same_chain}), "Q24 Q41 Q28 Q25");
}

TEST_F(AbsentStore, GetsASnapshotWhenItLacksTheChainOfTheSpool) {
    EXPECT_EQ(after({done, done, no_chain, done}), "Q41 Q28 Q27 Q30");
}

TEST_F(AbsentStore, IsAwaitedWhenTheSpoolIsOfAnotherCluster) {
    EXPECT_EQ(after({other_cluster, done}), "Q13 Q46 Q05");
}

TEST_F(BackupRunRules, ALostMemberIsSoughtAfterAPause) {
    follow();
    EXPECT_EQ(after({failed}), "Q44");
    wait(seconds(1));
    EXPECT_EQ(after({done, done}), "Q26 Q43");
}

TEST_F(BackupRunRules, AnotherClusterGetsANewSnapshot) {
    follow();
    EXPECT_EQ(after({other_cluster, done, done}), "Q14 Q46 Q07 Q11");
}

TEST_F(BackupRunRules, AMemberThatStaysBehindWasRolledBack) {
    follow();
    EXPECT_EQ(after({member_behind}), "Q44");
    wait(seconds(10));
    EXPECT_EQ(after({done, done, member_behind}), "Q26 Q43 Q15 Q46");
}

TEST_F(BackupRunRules, ADeletedSnapshotTakesBackWhatWasReported) {
    facts.written_until = Instant{7};
    follow();
    ASSERT_EQ(now.stored_until, Instant{7});
    change();
    EXPECT_EQ(after({done, done, snapshot_gone}), "Q24 Q42 Q17 Q46");
    EXPECT_EQ(now.stored_until, Instant{});
}

TEST_F(BackupRunRules, AChainWithAHoleIsReplaced) {
    make_proof_due();
    EXPECT_EQ(after({done, damaged}), "Q37 Q18 Q46");
}

TEST_F(BackupRunRules, AChainWithAnotherHashIsReplaced) {
    make_proof_due();
    EXPECT_EQ(after({done, done, hash_differs}), "Q37 Q35 Q19 Q46");
}

TEST_F(BackupRunRules, ChangedUsersAreNotReportedAsStoredBeforeASnapshotHasThem) {
    follow();
    facts.read_until = facts.written_until = Instant{7};
    ASSERT_EQ(after({done}), "Q43");
    facts.read_until = facts.written_until = Instant{9};
    EXPECT_EQ(after({users_changed}), "Q31");
    EXPECT_EQ(now.stored_until, Instant{7});
    EXPECT_EQ(trouble(), BackupTrouble::users_changed);
}

TEST_F(BackupRunRules, UsersThatCannotBeAskedForAreNotTakenAsUnchanged) {
    follow();
    facts.read_until = facts.written_until = Instant{9};
    ASSERT_EQ(after({unconfirmed}), "Q43");
    wait(seconds(30));
    EXPECT_EQ(after({unconfirmed}), "Q26");
    EXPECT_EQ(now.stored_until, Instant{});
    EXPECT_EQ(trouble(), BackupTrouble::unconfirmed);
}

TEST_F(BackupRunRules, UsersThatChangeAllTheTimeGetTheirSnapshotsAfterAPause) {
    follow();
    for (int snapshot = 0; snapshot < 9; ++snapshot)
        ASSERT_EQ(after({users_changed, done, done, done, done, done}),
                  "Q31 Q23 Q46 Q04 Q27 Q33 Q43");
    EXPECT_EQ(after({users_changed}), "Q43");
    EXPECT_EQ(next_pause(), seconds(2));
}

TEST_F(BackupRunRules, ManyUnplannedSnapshotsAreReportedUntilTheyCease) {
    follow();
    for (int snapshot = 0; snapshot < 9; ++snapshot) {
        ASSERT_FALSE(keeps_starting_over(now));
        after({users_changed, done, done, done, done, done});
    }
    EXPECT_TRUE(keeps_starting_over(now));
    now.facts.now = now.facts.now + minutes(10);
    EXPECT_FALSE(keeps_starting_over(now));
}

struct DueDrill : BackupRunRules {
    void SetUp() override {
        follow();
        now.settings.drills = facts.drill_is_scheduled = true;
        ASSERT_EQ(after({done, done}), "Q38 Q39");
        facts.drill_is_scheduled = false;
        ASSERT_EQ(answer(), "Q43");
    }
    std::string ends(BackupOutcome how) {
        return answer({{*now.task, done}, {BackupTask::drill, how}});
    }
};

TEST_F(DueDrill, ThatPassesIsNotedInTheStore) { EXPECT_EQ(ends(done), "Q32"); }

TEST_F(DueDrill, ThatFindsDamageLeadsToANewSnapshot) { EXPECT_EQ(ends(unrestorable), "Q20 Q46"); }

TEST_F(DueDrill, KeepsTheStoreFromBeingPruned) {
    facts.snapshot_is_scheduled = true;
    ASSERT_EQ(after({done}), "Q34");
    facts.snapshot_is_scheduled = false;
    EXPECT_EQ(after({done, done, done, done}), "Q23 Q46 Q04 Q27 Q43");
    EXPECT_EQ(ends(unrestorable), "Q33") << "the damage is that of the former chain";
}

TEST_F(BackupRunRules, WithSnapshotsOnlyNothingIsRead) {
    now.settings.snapshots_only = true;
    start();
    EXPECT_EQ(after({done, done, done, done}), "Q07 Q09 Q04 Q44");
    facts.snapshot_is_scheduled = true;
    EXPECT_EQ(after({done, done, done}), "Q40 Q46 Q07 Q11");
}

TEST_F(BackupRunRules, AStopSavesTheLastChanges) {
    follow();
    change();
    ASSERT_EQ(after({done, done}), "Q24 Q42");
    facts.stop_requested = true;
    ASSERT_EQ(after({done}), "Q21");
    change();
    EXPECT_EQ(after({done, done, done, done}), "Q22 Q45 Q46 Q05 Q06");
    EXPECT_FALSE(now.task);
}

TEST_F(BackupRunRules, AStopTriesAFailingStoreOnce) {
    follow();
    change();
    ASSERT_EQ(after({done, done, failed}), "Q24 Q42 Q43");
    facts.stop_requested = true;
    EXPECT_EQ(after({done, done, failed}), "Q22 Q46 Q05 Q06");
}

}  // namespace
}  // namespace quorate
