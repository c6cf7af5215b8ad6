// Which backup a restore takes, and which ones a prune lets go. A store is a list of snapshots;
// each names its owner, its revision, and how far the changes after it reach.
#include <gtest/gtest.h>

#include "core/rules/backup/choice.hpp"
#include "core/rules/backup/identity_choice.hpp"
#include "core/rules/backup/retention.hpp"

namespace quorate::backup_choice_test {
namespace {

using Why = Undecided::Why;
using Names = std::vector<std::string>;

constexpr Instant now{1'766'361'600'000'000};  // 2025-12-22T00:00:00Z, a Monday
Instant days_ago(std::int64_t days) { return now - hours(24 * days); }

const BackupOwner prod{Lineage{"aaaaaaaa-1"}, Epoch{1}, ClusterId{0xa1}, "db/prod", "key-a"};
const BackupOwner prod_restored{prod.lineage, Epoch{2}, ClusterId{0xa2}, prod.name, prod.signer};
const BackupOwner prod_again{Lineage{"bbbbbbbb-1"}, Epoch{1}, ClusterId{0xb1}, prod.name, "key-b"};
const BackupOwner staging{Lineage{"cccccccc-1"}, Epoch{1}, ClusterId{0xc1}, "db/staging", "key-c"};

BackupOwner signed_by(BackupOwner owner, const std::string& key) {
    owner.signer = key;
    return owner;
}
BackupOwner named(BackupOwner owner, const std::string& name) {
    owner.name = name;
    return owner;
}

struct Backups : testing::Test {
    // One change is saved each second after the snapshot.
    StoredBackup& add(const std::string& name, const BackupOwner& owner, std::int64_t first,
                      std::int64_t reach, Instant at = days_ago(9)) {
        StoredBackup one{name, owner, {}, Revision{first}, at, {}, 10};
        for (std::int64_t revision = first + 1; revision <= reach; ++revision)
            one.changes.push_back({Revision{revision}, at + seconds(revision - first)});
        return store.emplace_back(one);
    }
    static std::vector<Fork> fork(const BackupOwner& parent, std::int64_t at, std::int64_t end) {
        return {{parent, Revision{at}, Revision{end}}};
    }

    std::string text_of(const std::optional<Stretch>& state) const {
        if (!state) return "nothing";
        return store[state->backup].snapshot + "@" + std::to_string(state->until.value);
    }
    std::string newest(const BackupRequest& request = {}) const {
        const auto chosen = choose_past(store, request);
        const auto* past = std::get_if<Past>(&chosen);
        return past != nullptr ? text_of(past->front()) : "stops";
    }
    std::optional<Why> why(const BackupRequest& request = {}) const {
        const auto chosen = choose_past(store, request);
        const auto* open = std::get_if<Undecided>(&chosen);
        return open != nullptr ? std::optional(open->why) : std::nullopt;
    }
    template <class Moment>
    std::string at(Moment moment, const BackupRequest& request = {}) const {
        return text_of(state_at(store, std::get<Past>(choose_past(store, request)), moment));
    }

    TimeCoverage coverage(Instant time) const {
        const Past past = std::get<Past>(choose_past(store, {}));
        return coverage_until(store, past, state_at(store, past, time).value(), time);
    }

    // By a person, or after the snapshot that was added last.
    Names deleted(const Retention& keep, bool by_person = false) const {
        const auto after = by_person ? std::nullopt : std::optional(store.size() - 1);
        const auto verdicts = judge_backups(store, {keep, now, after});
        Names names;
        for (std::size_t i = 0; i < store.size(); ++i)
            if (verdicts[i].may_go()) names.push_back(store[i].snapshot);
        return names;
    }

    std::vector<StoredBackup> store;
};

struct BackupChoice : Backups {};

TEST_F(BackupChoice, StopsWhenAStolenKeySaysThatItIsTheNewerOne) {
    add("real", signed_by(prod, "key-new"), 5, 5).replaced_keys = {prod.signer};
    add("forged", prod, 9, 9).replaced_keys = {"key-new"};
    EXPECT_EQ(why({.signers = {prod.signer}}), Why::other_successor);
    EXPECT_EQ(why({.snapshot = "forged"}), Why::other_successor);
    EXPECT_EQ(newest({.asker = signed_by(prod, "key-new")}), "real@5");
    EXPECT_EQ(newest({.timeline = timeline_text(prod.timeline), .signers = {"key-new"}}), "real@5");
}

TEST_F(Backups, OfAReplacedKeyAreNotPushedOutByItsThief) {
    add("real", prod, 4, 4);
    add("new", signed_by(prod, "key-new"), 5, 5).replaced_keys = {prod.signer};
    add("forged", prod, 9, 9);
    EXPECT_EQ(deleted({.last = 1}, true), Names{});
}

TEST_F(BackupChoice, FollowsTheRevisionAndNotTheClock) {
    add("wrong-date", prod, 4, 4, now + hours(9));
    add("later", prod, 14, 14);
    EXPECT_EQ(newest(), "later@14");
}

TEST_F(BackupChoice, TakesTheChangesThatReachFurthest) {
    add("continuous", prod, 1, 30);
    add("by-cron", prod, 20, 20);
    EXPECT_EQ(newest(), "continuous@30");
}

TEST_F(BackupChoice, TakesTheLaterUsersAtOneRevision) {
    add("z-before", prod, 5, 5).auth = {3, false};
    add("a-switched-on", prod, 5, 5).auth = {3, true};
    EXPECT_EQ(newest(), "a-switched-on@5");
}

TEST_F(BackupChoice, KnowsThatChangesAfterAnOlderSnapshotLackItsSuccessorsUsers) {
    add("old", prod, 1, 30);
    add("new", prod, 20, 20).auth = {2, false};
    EXPECT_TRUE(has_stale_users(store, {0, Revision{30}}));
    EXPECT_FALSE(has_stale_users(store, {0, Revision{20}}));
}

TEST_F(BackupChoice, StopsAtATimeWhoseChangesAreNotInTheStore) {
    add("a", prod, 1, 26, days_ago(9));
    add("b", prod, 40, 40, days_ago(5));
    add("idle", prod, 40, 40, days_ago(3));
    EXPECT_EQ(coverage(days_ago(9) + seconds(10)), TimeCoverage::whole);
    EXPECT_EQ(coverage(days_ago(7)), TimeCoverage::gap);
    EXPECT_EQ(coverage(days_ago(4)), TimeCoverage::whole);
    EXPECT_EQ(coverage(days_ago(1)), TimeCoverage::open_end);
}

TEST_F(BackupChoice, StopsAtATimeThatMayBeAfterARestore) {
    BackupOwner next = prod;
    next.epoch = Epoch{2};
    next.timeline = ClusterId{0xa2};
    add("a", prod, 1, 26, days_ago(9));
    add("b", next, 1000, 1000, days_ago(5)).ancestry = fork(prod, 10, 26);
    EXPECT_EQ(coverage(days_ago(7)), TimeCoverage::gap);
}

TEST_F(BackupChoice, KnowsTheRevisionsThatAnEarlierRestoreHasServed) {
    add("a", prod, 1, 26);
    add("copy", staging, 1000, 1005);
    const Stretch state{0, Revision{10}};
    EXPECT_EQ(highest_related_revision(store, state), Revision{26});
    store[1].ancestry = fork(prod, 10, 26);
    add("forged", prod, INT64_MAX - 1, 0);
    EXPECT_EQ(highest_related_revision(store, state), Revision{1005});
}

TEST_F(BackupChoice, StopsAtSeveralClusters) {
    add("a", prod, 1, 26);
    add("c", staging, 1, 3, days_ago(1));
    EXPECT_EQ(why(), Why::several_clusters);
}

TEST_F(BackupChoice, TakesTheClusterThatIsNamedOrAsks) {
    add("a", prod, 1, 26);
    add("c", staging, 1, 3, days_ago(1));
    EXPECT_EQ(newest({.cluster = "db/prod"}), "a@26");
    EXPECT_EQ(newest({.cluster = "aaaaaaaa"}), "a@26");
    EXPECT_EQ(newest({.timeline = "a1"}), "a@26");
    EXPECT_EQ(newest({.asker = prod}), "a@26");
    EXPECT_EQ(why({.cluster = "a"}), Why::no_match);
}

TEST_F(BackupChoice, StopsWhenTheAskerIsEmptyBesideAFullCluster) {
    add("a", prod, 1, 26);
    add("c", staging, 1, 1);
    EXPECT_EQ(why({.asker = staging}), Why::new_cluster);
}

TEST_F(BackupChoice, StopsWhenTheAskerWasInstalledAgainAndHasWritten) {
    add("a", prod, 1, 26);
    add("b", prod_again, 1, 300);
    EXPECT_EQ(why({.asker = prod_again}), Why::new_cluster);
}

TEST_F(BackupChoice, TakesTheClusterThatBeganAgainFromItsBackup) {
    add("a", prod, 1, 26);
    add("b", prod_again, 1000, 1002).ancestry = fork(prod, 20, 26);
    EXPECT_EQ(newest(), "b@1002");
}

TEST_F(BackupChoice, StopsWhenTheParentWentOnAfterTheFork) {
    add("a", prod, 1, 27);
    add("b", prod_again, 1000, 1002).ancestry = fork(prod, 26, 26);
    EXPECT_EQ(why(), Why::several_clusters);
}

TEST_F(BackupChoice, DoesNotTakeACopyForItsOriginal) {
    add("a", prod, 1, 26);
    add("c", staging, 1000, 1001).ancestry = fork(prod, 26, 26);
    EXPECT_EQ(why(), Why::several_clusters);
}

TEST_F(BackupChoice, FollowsAClusterThatWasMoved) {
    add("a", prod, 1, 26);
    add("moved", named(prod, "host:/new"), 26, 30);
    EXPECT_EQ(newest(), "moved@30");
}

TEST_F(BackupChoice, StopsWhenTheAskerStayedAndAnotherNameWentOn) {
    add("a", prod, 1, 26);
    add("copy", named(prod, "host:/copy"), 26, 30);
    EXPECT_EQ(why({.asker = prod}), Why::several_clusters);
}

TEST_F(BackupChoice, StopsWhenADirectoryWasCopiedAndBothWentOn) {
    add("a", prod, 1, 28);
    add("copy", named(prod, "host:/copy"), 26, 30);
    EXPECT_EQ(why(), Why::several_clusters);
    EXPECT_EQ(newest({.asker = prod}), "a@28");
}

TEST_F(BackupChoice, CountsASnapshotByAddressAsOneOfItsTimeline) {
    add("a", prod, 1, 26);
    add("by-url", {Lineage{"a1"}, Epoch{}, prod.timeline, "https://db:2379", prod.signer}, 40, 40);
    EXPECT_EQ(newest(), "by-url@40");
}

TEST_F(BackupChoice, StopsWhenTheClusterWentBackUntilItHasPassedItsFormerState) {
    add("before", prod, 1, 26);
    const HistoryPosition behind = later_state_of(store, prod, Revision{10});
    add("rolled-back", prod, 10, 12).behind = behind;
    EXPECT_EQ(why(), Why::went_back);
    add("passed", prod, 27, 27);
    EXPECT_EQ(newest(), "passed@27");
}

TEST_F(BackupChoice, KnowsALeftHistoryAlsoAfterTheClusterHasPassedIt) {
    add("before", prod, 1, 26);
    add("rolled-back", prod, 10, 40).behind = {prod.epoch, Revision{26}};
    EXPECT_EQ(left_history(store, prod), 0U);
    EXPECT_EQ(left_history(store, prod_restored), std::nullopt);
}

TEST_F(BackupChoice, TakesAnOvertakenSnapshotOfALaggingMemberForNoLoss) {
    add("before", prod, 1, 26);
    add("lagging", prod, 25, 25).behind = {prod.epoch, Revision{26}};
    add("next", prod, 26, 30);
    EXPECT_EQ(left_history(store, prod), std::nullopt);
}

TEST_F(BackupChoice, TakesNoSnapshotForLaggingThatIsFarLaterOrHasPassedTheLeftHistory) {
    add("before", prod, 1, 26);
    add("rolled-back", prod, 25, 25, days_ago(8)).behind = {prod.epoch, Revision{26}};
    add("next", prod, 40, 50, days_ago(7));
    EXPECT_EQ(left_history(store, prod), 0U);
    store[1].taken_at = days_ago(9);
    store[1].first = Revision{30};
    EXPECT_EQ(left_history(store, prod), 0U);
}

TEST_F(BackupChoice, FindsASecondLossAfterTheFirstWasAccepted) {
    add("shared", prod, 1, 8, days_ago(9));
    add("lost", prod, 8, 20, days_ago(8));
    add("last", prod, 20, 26, days_ago(7));
    add("rolled-back", prod, 10, 15, days_ago(6)).behind = {prod.epoch, Revision{26}};
    EXPECT_EQ(backups_to_accept(store, "shared"), std::vector<std::size_t>{});
    ASSERT_EQ(backups_to_accept(store, "last"), (std::vector<std::size_t>{1, 2}));
    store[1].loss_is_accepted = store[2].loss_is_accepted = true;
    EXPECT_EQ(left_history(store, prod), std::nullopt);
    EXPECT_EQ(later_state_of(store, prod, Revision{15}), HistoryPosition{});
    const HistoryPosition behind = later_state_of(store, prod, Revision{12});
    add("again", prod, 12, 13, days_ago(5)).behind = behind;
    EXPECT_EQ(left_history(store, prod), 3U);
}

TEST_F(BackupChoice, SeesByTheDatesAloneThatAClusterWasBehindIt) {
    const Instant end = add("before", prod, 1, 26).last_change();
    EXPECT_TRUE(was_behind_backup(store, prod, {Revision{25}, end + minutes(1)}));
    EXPECT_FALSE(was_behind_backup(store, prod, {Revision{26}, end + minutes(1)}));
    EXPECT_FALSE(was_behind_backup(store, prod, {Revision{25}, end + seconds(5)}))
        << "the writer before this one may have read on for a moment";
    add("rolled-back", prod, 10, 10, end + minutes(1)).behind = {prod.epoch, Revision{26}};
    EXPECT_FALSE(was_behind_backup(store, prod, {Revision{10}, end + minutes(1)}))
        << "that loss is known";
}

TEST_F(BackupChoice, TakesNoChangesOfThePresentHistoryForTheEndOfTheLeftOne) {
    add("resumed", prod, 1, 2, days_ago(9)).changes.push_back({Revision{22}, days_ago(7)});
    add("left", prod, 2, 15, days_ago(8));
    EXPECT_EQ(later_state_of(store, prod, Revision{22}, {prod.epoch, Revision{3}}).revision,
              Revision{15});
}

TEST_F(BackupChoice, SearchesTheTimelinesBeforeARestoreToTheirEnds) {
    add("a", prod, 1, 26, days_ago(9));
    add("restored", prod_restored, 1000, 1005, days_ago(2)).ancestry = fork(prod, 10, 26);
    EXPECT_EQ(newest(), "restored@1005");
    EXPECT_EQ(at(days_ago(9) + seconds(20)), "a@21");
    EXPECT_EQ(at(days_ago(2) + seconds(1)), "restored@1001");
    EXPECT_EQ(at(Revision{26}), "a@26");
    EXPECT_EQ(at(days_ago(10)), "nothing");
}

TEST_F(BackupChoice, SearchesAnotherClusterOnlyUpToTheFork) {
    add("a", prod, 1, 26, days_ago(9));
    add("c", staging, 1000, 1005, days_ago(2)).ancestry = fork(prod, 10, 10);
    EXPECT_EQ(at(days_ago(5), {.asker = staging}), "a@10");
    EXPECT_EQ(at(Revision{11}, {.asker = staging}), "nothing");
}

TEST_F(BackupChoice, StopsAtALaterStateWithoutTheClustersSignature) {
    add("a", prod, 1, 26);
    add("forged", signed_by(prod, ""), 99, 99);
    EXPECT_EQ(why({.asker = prod}), Why::several_clusters);
    EXPECT_EQ(newest({.signers = {"key-a"}}), "a@26");
}

TEST_F(BackupChoice, AcceptsNothingButWhatTheGivenKeySigned) {
    add("forged", signed_by(prod, "key-x"), 99, 99);
    EXPECT_EQ(why({.signers = {"key-a"}}), Why::not_signed);
    EXPECT_EQ(why({.signers = {"key-a"}, .snapshot = "forged"}), Why::not_signed);
}

TEST_F(BackupChoice, DoesNotTakeAnOldStateBecauseOnlyTheOldKeyWasGiven) {
    add("a", prod, 1, 26);
    add("b", prod_again, 1000, 1002).ancestry = fork(prod, 26, 26);
    EXPECT_EQ(why({.signers = {"key-a"}}), Why::other_signer);
    EXPECT_EQ(newest({.signers = {"key-a", "key-b"}}), "b@1002");
}

struct BackupRetention : Backups {
    // One every six hours for a year. Returns the ages, in hours, of those kept for `reason`.
    std::vector<std::int64_t> kept_of_a_year(const Retention& keep, const std::string& reason) {
        store.clear();
        for (std::int64_t i = 0; i <= 365 * 4; ++i)
            add("", prod, 2000 - i, 0, now - hours(6 * i));
        const auto verdicts = judge_backups(store, {keep, now});
        std::vector<std::int64_t> ages;
        for (std::size_t i = 0; i < store.size(); ++i)
            if (verdicts[i].reasons.find(reason) != std::string::npos)
                ages.push_back((now - store[i].taken_at).us / hours(1).us);
        return ages;
    }
};

TEST_F(BackupRetention, KeepsTheNewestOfEachPeriod) {
    using Ages = std::vector<std::int64_t>;
    EXPECT_EQ(kept_of_a_year({.last = 3}, "last"), (Ages{0, 6, 12}));
    EXPECT_EQ(kept_of_a_year({.hourly = 2}, "hourly"), (Ages{0, 6}));
    EXPECT_EQ(kept_of_a_year({.daily = 3}, "daily"), (Ages{0, 6, 30}));
    EXPECT_EQ(kept_of_a_year({.weekly = 3}, "weekly"), (Ages{0, 6, 6 + 7 * 24}));
    EXPECT_EQ(kept_of_a_year({.within = hours(12)}, "within"), (Ages{0, 6, 12}));
    Ages last_of_month{0};
    for (const int days : {21, 30, 31, 30, 31, 31, 30, 31, 30, 31, 28, 31})
        last_of_month.push_back(std::max<std::int64_t>(last_of_month.back(), 6) + 24 * days);
    EXPECT_EQ(kept_of_a_year({.monthly = 13}, "monthly"), last_of_month);
}

TEST_F(BackupRetention, CountsNoSnapshotThatIsDatedInTheFuture) {
    add("wrong-date", prod, 4, 4, now + hours(9));
    add("second", prod, 9, 9);
    add("third", prod, 14, 14);
    EXPECT_EQ(deleted({.last = 1}), Names{"second"});
}

TEST_F(BackupRetention, KeepsLostWritesAndTheirEvidenceUntilTheLossIsAccepted) {
    add("earlier", prod, 1, 20, days_ago(9));
    add("last", prod, 20, 26, days_ago(8));
    add("rolled-back", prod, 10, 40, days_ago(7)).behind = {prod.epoch, Revision{26}};
    add("passed", prod, 40, 50, days_ago(6));
    add("next", prod, 50, 60, days_ago(5));
    EXPECT_EQ(deleted({.last = 1}), Names{"passed"});
    EXPECT_EQ(deleted({.last = 1}, true), Names{"passed"});
    store[1].loss_is_accepted = true;
    EXPECT_EQ(deleted({.last = 1}), (Names{"earlier", "last", "rolled-back", "passed"}));
}

TEST_F(BackupRetention, KeepsTheNewestStateWhenTheClockRanAhead) {
    add("continuous", prod, 1, 30, days_ago(400));
    add("by-cron", prod, 20, 20, days_ago(400));
    EXPECT_EQ(deleted({.within = hours(1)}), Names{});
}

TEST_F(BackupRetention, KeepsTheNewestThatWasProvenAndTheNewestThatWasDrilled) {
    add("drilled-before", prod, 1, 1).drilled = true;
    add("drilled", prod, 2, 2).drilled = true;
    add("proven", prod, 3, 3).proven = true;
    add("last", prod, 4, 4);
    EXPECT_EQ(deleted({.last = 1}), Names{"drilled-before"});
}

TEST_F(BackupRetention, LooksOnlyAtWhatIsProvenToBeTheClustersOwn) {
    add("forged", signed_by(prod, ""), 99, 99);
    add("copy", named(prod, "host:/copy"), 2, 2);
    add("other", staging, 2, 2);
    add("own", prod, 3, 3);
    add("restored", prod_restored, 1000, 1000);
    EXPECT_EQ(deleted({.last = 1}), Names{"own"});
}

TEST_F(BackupRetention, KeepsWhatCameBeforeMostKeysWereDeletedUntilAPersonPrunes) {
    add("full", prod, 21, 21).keys = 20;
    for (const int revision : {23, 24, 25})
        add("at-" + std::to_string(revision), prod, revision, 0).keys = 1;
    EXPECT_EQ(deleted({.last = 1}), Names{"at-24"});
    EXPECT_EQ(deleted({.last = 1}, true), (Names{"full", "at-23", "at-24"}));
}

TEST_F(BackupRetention, KeepsTheFirstSnapshotOfAnIdleClusterAfterARestoreOrAGap) {
    add("undone", prod, 2, 8, now - hours(9));
    add("restored", prod_restored, 1000, 0, now - hours(8));
    add("same", prod_restored, 1000, 0, now - hours(7));
    add("after-a-gap", prod_restored, 1005, 0, now - hours(6));
    add("last", prod_restored, 1005, 0, now);
    EXPECT_EQ(deleted({.last = 1}), Names{"same"});
}

TEST_F(BackupRetention, KeepsTheStateWithWhichTheLastDayBegan) {
    add("older", prod, 1, 2, days_ago(4));
    add("idle-since", prod, 2, 8, days_ago(3));
    add("last", prod, 8, 0, now);
    EXPECT_EQ(deleted({.last = 1}), Names{"older"});
}

TEST_F(BackupRetention, KeepsNoDayOfSnapshotsWithoutAContinuousBackup) {
    add("first", prod, 2, 0, now - hours(1));
    add("last", prod, 8, 0, now);
    EXPECT_EQ(deleted({.last = 1}), Names{"first"});
}

TEST_F(BackupRetention, DeletesNothingOfAClusterThatWentBack) {
    add("before", prod, 26, 26);
    add("rolled-back", prod, 10, 10).behind = {prod.epoch, Revision{26}};
    add("later", prod, 12, 12).behind = {prod.epoch, Revision{26}};
    EXPECT_EQ(deleted({.last = 1}), Names{});
}

TEST_F(BackupRetention, DeletesALeftoverOnlyIfItIsOwnOldAndSurpassed) {
    add("own", prod, 20, 20, days_ago(1));
    const auto goes = [&](const char* tag, std::int64_t revision, Instant begun) {
        return may_delete({tag, Revision{revision}, begun}, store, {{.last = 1}, now, 0});
    };
    EXPECT_TRUE(goes("a1", 20, days_ago(2)));
    EXPECT_FALSE(goes("c1", 20, days_ago(2)));
    EXPECT_FALSE(goes("a1", 21, days_ago(2)));
    EXPECT_FALSE(goes("a1", 20, now - hours(23)));
}

TEST(WitnessedRevision, IsTheNewestOfThisTimelineOrOfALaterEpochOfThisCluster) {
    const BackupOwner own{Lineage{"L"}, Epoch{2}, ClusterId{7}, "here", "key"};
    const auto with = [&](auto change) {
        std::vector<StoredBackup> both{{.owner = own, .first = Revision{10}},
                                       {.owner = own, .first = Revision{20}}};
        both[1].changes = {{Revision{30}, {}}};
        change(both[1]);
        return witnessed_revision(both, own).value;
    };
    EXPECT_EQ(30, with([](StoredBackup&) {}));
    EXPECT_EQ(30, with([](StoredBackup& one) { one.owner.epoch = Epoch{3}; }));
    EXPECT_EQ(10, with([](StoredBackup& one) { one.owner.epoch = Epoch{1}; }));
    EXPECT_EQ(10, with([](StoredBackup& one) { one.owner.timeline = ClusterId{8}; }));
    EXPECT_EQ(10, with([](StoredBackup& one) { one.owner.lineage = Lineage{"M"}; }));
    EXPECT_EQ(10, with([](StoredBackup& one) { one.owner.signer.clear(); }));
    EXPECT_EQ(10, with([](StoredBackup& one) { one.changes[0].until.value = INT64_MAX; }));
    EXPECT_EQ(10, with([](StoredBackup& one) {
                  one.owner.epoch = Epoch{3};
                  one.owner.name = "a copy";
              }));
    EXPECT_EQ(0, with([](StoredBackup& one) {
                  one.behind = {Epoch{2}, Revision{40}};
              }))
        << "the cluster has gone on without that state";
}

TEST_F(Backups, TheIdentityIsTheNewestOfItsClusterWhateverTheClocksSay) {
    add("later epoch", prod_restored, 5, 5, days_ago(8));
    add("first epoch", prod, 20, 30, days_ago(1));
    EXPECT_EQ(newest_identity(store, prod), 0U);
    add("same revision, later", prod_restored, 5, 5, days_ago(7));
    EXPECT_EQ(newest_identity(store, prod), 2U);
}

TEST_F(Backups, TheIdentityIsNeverThatOfAnotherClusterOrSigner) {
    for (const BackupOwner& other :
         {staging, prod_again, signed_by(prod, "forger"), named(prod, "copy")})
        add("other", other, 10, 10);
    EXPECT_EQ(newest_identity(store, prod), std::nullopt);
}

}  // namespace
}  // namespace quorate::backup_choice_test
