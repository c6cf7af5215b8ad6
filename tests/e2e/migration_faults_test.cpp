// Faults at each moment of `quorate migrate apply`, while clients write to kine. No key is lost or
// revived, and the control plane is never switched to a cluster that lacks something.
#include <csignal>
#include <fstream>
#include <sstream>

#include "tests/e2e/support/migration.hpp"

namespace quorate::e2e {
namespace {

// kine has no leases: the id is the time to live.
void put_with_lease(Kine& kine, const std::string& key, int time_to_live) {
    std::ostringstream put;
    put << "put --lease=" << std::hex << time_to_live << " " << key << " x";
    ASSERT_TRUE(kine.write(key, put.str()));
}

bool cluster_is_closed(const Cluster& cluster) {
    return cluster.serving_client()->status(seconds(30)).alarm_corrupt;
}

struct MigrationFault : MigrationUnderLoad,
                        testing::WithParamInterface<std::tuple<DatabaseKind, Moment>> {
    static std::string name(const testing::TestParamInfo<ParamType>& info) {
        return name_of(std::get<DatabaseKind>(info.param)) + "_" +
               name_of(std::get<Moment>(info.param));
    }
    DatabaseKind source_kind() const override { return std::get<DatabaseKind>(GetParam()); }
    static Moment moment() { return std::get<Moment>(GetParam()); }

    void run_to_the_moment(int replicas = 1) {
        plan({.replicas = replicas, .set = {}});
        start_apply();
        hold_at(moment());
    }
    void expect_that_apply_completes() {
        ASSERT_EQ(await_apply(), 0);
        expect_migrated();
    }
    void expect_that_another_apply_completes() {
        ASSERT_EQ(apply_again(), 0);
        expect_migrated();
    }
};

const auto from_sqlite = testing::Values(DatabaseKind::sqlite);
const auto from_servers = testing::Values(DatabaseKind::postgres, DatabaseKind::mariadb);
const auto from_all =
    testing::Values(DatabaseKind::sqlite, DatabaseKind::postgres, DatabaseKind::mariadb);
const auto while_open = testing::Values(Moment::following, Moment::closing);
const auto after_the_copy = testing::Values(Moment::following, Moment::closing, Moment::closed);
const auto at_any_moment = testing::Values(Moment::copying, Moment::following, Moment::closing,
                                           Moment::closed, Moment::switching, Moment::done);

// --- Kills -------------------------------------------------------------------------------------

struct MigrationKilled : MigrationFault {};
INSTANTIATE_TEST_SUITE_P(Long, MigrationKilled, testing::Combine(from_sqlite, at_any_moment),
                         MigrationFault::name);

TEST_P(MigrationKilled, InItsProcessGoesOnByItself) {
    run_to_the_moment();
    signal_migration(SIGKILL);
    expect_that_apply_completes();
}

TEST_P(MigrationKilled, InItsCommandLeavesClientsWithAStore) {
    run_to_the_moment();
    apply.kill();
    signal_migration(SIGCONT);
    if (await_migration(*cluster) == "done") return expect_migrated();
    expect_source_serves();
    expect_that_another_apply_completes();
}

TEST_P(MigrationKilled, WithItsClusterIsResumedAfterARestart) {
    run_to_the_moment();
    apply.kill();
    cluster->kill_everything();
    cluster->start();
    expect_that_another_apply_completes();
}

using MigrationInterrupted = MigrationUnderLoad;

TEST_F(MigrationInterrupted, WithoutItsCommandParksUntilThePrintedOneIsTyped) {
    plan();
    start_apply();
    apply.kill();
    signal_migration(SIGCONT);
    ASSERT_EQ(await_migration(*cluster), "following");
    expect_source_serves();
    const Ran typed = type(cluster->status()["migration"]["go_on"]);
    ASSERT_EQ(typed.status, 0) << typed.err;
    expect_migrated();
}

TEST_F(MigrationInterrupted, GoesOnWhenItsSeedAndItsProcessAreKilled) {
    plan();
    start_apply();
    hold_at(Moment::copying);
    signal_migration(SIGCONT);
    cluster->await("the restore", [&] { return cluster->record().operation.has_value(); });
    cluster->kill_agent(0);
    signal_migration(SIGKILL);
    ASSERT_EQ(await_apply(), 0);
    expect_migrated();
    for (const Cluster::Words& shows : {Cluster::Words{"explain"}, {"report", "--to", "-"}})
        EXPECT_NE(cluster->command(shows).out.find("clients can switch"), std::string::npos)
            << shows[0];
    const auto journal = cluster->layout().cluster() / "migration.json";
    EXPECT_EQ(run({quorate_binary(), "replay", journal}).status, 0);
}

using LongMigrationKilled = MigrationUnderLoad;

TEST_F(LongMigrationKilled, IsTakenOverByASecondCommandWithoutANewCopy) {
    plan();
    start_apply();
    hold_at(Moment::following);
    const Epoch copied = cluster->record().epoch;
    apply.kill();
    apply.start({"sh", "-c", "quorate() { \"$0\" \"$@\"; }; eval \"$1\"", quorate_binary(),
                 migration_status(*cluster)["go_on"]},
                dir / "apply.log");
    cluster->await("the second command", [&] { return migration_status(*cluster)["go_on"] == ""; });
    ASSERT_EQ(await_apply(), 0);
    expect_migrated();
    EXPECT_EQ(cluster->record().epoch, copied);
}

TEST_F(LongMigrationKilled, IsAbortedFromAnotherTerminal) {
    plan();
    start_apply();
    hold_at(Moment::closed);
    Process abort({quorate_binary(), "migrate", "abort", "--dir", cluster->layout().home()},
                  dir / "apply.log");
    EXPECT_EQ(apply.await_exit(), 8);
    signal_migration(SIGCONT);
    ASSERT_EQ(abort.await_exit(), 0);
    expect_source_serves();
    EXPECT_TRUE(keys_in(*cluster).empty());
}

TEST_F(LongMigrationKilled, ReopensTheSourceWhenItsCommandIsSuspended) {
    plan();
    start_apply();
    apply.suspend();
    signal_migration(SIGCONT);
    await_migration(*cluster);
    apply.resume();
    EXPECT_EQ(apply.await_exit(), 1);
    expect_source_serves();
}

TEST_F(LongMigrationKilled, AtItsEndLeavesNoKeyOfItsOwn) {
    plan();
    start_apply();
    hold_at(Moment::following);
    ASSERT_TRUE(connect_to(*database)->run("UPDATE sqlite_sequence SET seq = seq + 1"));
    hold_at(Moment::done);
    signal_migration(SIGKILL);
    ASSERT_EQ(await_apply(), 0);
    expect_migrated();
}

// An API server that is configured for the new cluster may restart by itself when kine refuses its
// writes. From then on the new cluster has the only copy of what it writes.
TEST_F(LongMigrationKilled, KeepsWhatClientsWroteToTheNewClusterSince) {
    plan();
    start_apply();
    hold_at(Moment::closed);
    const Revision last{migration_status(*cluster)["revision"].get<std::int64_t>()};
    const auto client = cluster->serving_client();
    while (std::get<Revision>(client->put("/registry/early", "x", seconds(30))) <= last) {
    }
    signal_migration(SIGKILL);
    EXPECT_EQ(await_apply(), 5);
    EXPECT_TRUE(keys_in(*cluster).contains("/registry/early"));
}

// --- A --then that does not succeed ------------------------------------------------------------

using LongMigrationSwitch = MigrationUnderLoad;

TEST_F(LongMigrationSwitch, ThatFailsReopensTheSourceAndIsRepeated) {
    plan();
    start_apply("false");
    EXPECT_EQ(await_apply(), 1);
    expect_source_serves();
    EXPECT_TRUE(cluster_is_closed(*cluster));
    ASSERT_EQ(apply_again(), 0);
    expect_migrated();
}

TEST_F(LongMigrationSwitch, ThatIsKilledWithItsCommandAndItsProcessReopensTheSource) {
    plan();
    const std::string begun = dir / "begun";
    start_apply("touch " + begun + " && while sleep 0.1; do :; done");
    signal_migration(SIGCONT);
    cluster->await("--then", [&] { return std::filesystem::exists(begun); });
    EXPECT_EQ(migration_status(*cluster)["step"], "runs --then");
    signal_migration(SIGKILL);
    apply.kill();
    cluster->await("the end of --then", [&] {
        const std::vector<pid_t> shells = processes_about(begun);
        for (const pid_t pid : shells)
            ::kill(pid, SIGKILL);
        return shells.empty();
    });
    ASSERT_EQ(await_migration(*cluster), "following");
    expect_source_serves();
    EXPECT_TRUE(cluster_is_closed(*cluster));
}

TEST_F(LongMigrationSwitch, ThatFailsAfterAClientHasSwitchedKeepsTheSourceClosed) {
    plan();
    const std::string begun = dir / "begun";
    const std::string written = dir / "written";
    start_apply("touch " + begun + "; until [ -e " + written + " ]; do sleep 0.1; done; false");
    signal_migration(SIGCONT);
    cluster->await("--then", [&] { return std::filesystem::exists(begun); });
    cluster->put("/registry/early", "x");
    std::ofstream(written).flush();
    EXPECT_EQ(await_apply(), 1);
    EXPECT_TRUE(source_is_closed());
    EXPECT_EQ(apply_again(), 0);
    EXPECT_TRUE(keys_in(*cluster).contains("/registry/early"));
}

// --- The source --------------------------------------------------------------------------------

using MigrationDone = MigrationUnderLoad;

TEST_F(MigrationDone, DoesNotSwitchAgainAfterItsSourceWasReopened) {
    plan();
    ASSERT_EQ(apply_again(), 0);
    ASSERT_EQ(cluster->command({"migrate", "abort", database->address()}).status, 0);
    EXPECT_TRUE(cluster_is_closed(*cluster));
    EXPECT_EQ(apply_again(), 5);
    const std::string status = cluster->command({"migrate", "status"}).out;
    EXPECT_NE(status.find("accepts writes again"), std::string::npos) << status;
}

struct MigrationConnection : MigrationFault {};
INSTANTIATE_TEST_SUITE_P(Long, MigrationConnection, testing::Combine(from_servers, after_the_copy),
                         MigrationFault::name);

TEST_P(MigrationConnection, IsMadeAgainWhenTheDatabaseRestarts) {
    run_to_the_moment();
    database->stop();
    signal_migration(SIGCONT);
    database->start();
    // After a crash PostgreSQL skips ids, which looks like a write to the closed table.
    if (await_apply() != 0) {
        ASSERT_EQ(GetParam(), std::tuple(DatabaseKind::postgres, Moment::closed));
        expect_source_serves();
        ASSERT_EQ(apply_again(), 0);
    }
    expect_migrated();
}

struct LongMigrationLease : MigrationUnderLoad {
    static constexpr int time_to_live = 15;  // as that of an API server
    const std::string key = "/registry/masterleases/a";

    DatabaseKind source_kind() const override { return DatabaseKind::postgres; }
    void copy_with_a_lease() {
        plan();
        put_with_lease(*kine, key, time_to_live);
        start_apply();
        hold_at(Moment::following);
    }
};

TEST_F(LongMigrationLease, OutlastsAnOutageOfTheDatabase) {
    copy_with_a_lease();
    database->stop();
    signal_migration(SIGCONT);
    const auto client = cluster->serving_client();
    const std::int64_t timer = 1;  // a lease without keys makes no revision
    ASSERT_TRUE(
        std::holds_alternative<Done>(client->grant(timer, seconds(time_to_live), seconds(30))));
    cluster->await("the end of a lease that is not renewed", [&] {
        return std::get<Span>(client->lease_granted(timer, seconds(30))) == Span{};
    });
    suspend_migration();
    database->start();
    kine->write(key, "del " + key);  // unless kine has; it must not expire during the comparison
    ASSERT_EQ(await_apply(), 0);
    expect_migrated();
}

TEST_F(LongMigrationLease, ThatExpiresAfterAKillIsNotTakenForAClient) {
    copy_with_a_lease();
    cluster->await("the end of the lease", [&] { return !keys_in(*cluster).contains(key); });
    signal_migration(SIGKILL);
    ASSERT_EQ(await_apply(), 0);
    expect_migrated();
}

struct MigrationSource : MigrationFault {};
INSTANTIATE_TEST_SUITE_P(Long, MigrationSource, testing::Combine(from_all, while_open),
                         MigrationFault::name);

TEST_P(MigrationSource, ThatCompactsADeletionAwayRevivesNoKey) {
    const std::string key = "/registry/secrets/revoked";
    ASSERT_TRUE(kine->write(key, "put " + key + " x"));
    run_to_the_moment();
    ASSERT_TRUE(keys_in(*cluster).contains(key));
    ASSERT_TRUE(kine->write(key, "del " + key));
    const auto table = connect_to(*database);
    cluster->await("a compaction that leaves no row of the key", [&] {
        kine->etcdctl({"compact", std::to_string(*table->number("SELECT max(id) - 1 FROM kine"))});
        return table->number("SELECT count(*) FROM kine WHERE name = '" + key + "'").value() == 0;
    });
    expect_that_apply_completes();
    EXPECT_FALSE(keys_in(*cluster).contains(key));
}

TEST_P(MigrationSource, WithASecondKineLosesNoWriteOfEither) {
    run_to_the_moment();
    Kine second(dir.path(), database->endpoint());
    second.start();
    KineLoad second_load(second, "/registry/services/");
    EXPECT_TRUE(second_load.goes_on());
    expect_that_apply_completes();
    EXPECT_FALSE(second.write("/registry/late", "put /registry/late x"));
    second_load.stop();
    EXPECT_EQ(second_load.lost_or_revived(keys_in(*cluster)), "");
}

// --- The new cluster ---------------------------------------------------------------------------

using MigrationComparison = MigrationUnderLoad;

TEST_F(MigrationComparison, IsNotMisledByACompactionAtRevisionZero) {
    plan();
    start_apply();
    hold_at(Moment::following);
    static_cast<void>(cluster->serving_client()->compact(Revision{}, seconds(30)));
    ASSERT_EQ(await_apply(), 0);
    expect_migrated();
}

struct MigrationCluster : MigrationFault {
    void expect_no_switch_until_aborted() {
        EXPECT_NE(await_apply(), 0);
        expect_source_serves();
        const Ran aborted = cluster->command({"migrate", "abort"});
        ASSERT_EQ(aborted.status, 0) << aborted.err;
        expect_that_another_apply_completes();
    }
};
INSTANTIATE_TEST_SUITE_P(Long, MigrationCluster, testing::Combine(from_sqlite, after_the_copy),
                         MigrationFault::name);

TEST_P(MigrationCluster, InWhichAClientDeletesAKeyIsNotSwitchedTo) {
    const std::string key = "/registry/secrets/needed";
    ASSERT_TRUE(kine->write(key, "put " + key + " x"));
    run_to_the_moment();
    ASSERT_TRUE(
        std::holds_alternative<Revision>(cluster->serving_client()->erase(key, seconds(30))));
    expect_no_switch_until_aborted();
}

TEST_P(MigrationCluster, MayLoseItsLeader) {
    run_to_the_moment(3);
    if (moment() != Moment::closed) put_with_lease(*kine, "/registry/events/a", 3600);
    cluster->while_dead({cluster->leader()}, [&] { EXPECT_EQ(await_apply(), 0); });
    expect_migrated();
}

}  // namespace
}  // namespace quorate::e2e
