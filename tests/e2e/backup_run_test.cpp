// What a running backup does about users, leases, failing snapshots and a lack of room.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "adapters/backup/spool.hpp"
#include "adapters/backup/tail_writer.hpp"
#include "adapters/clock/clock.hpp"
#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

constexpr Span answer_max = seconds(30);

struct RunningBackup : testing::Test {
    void form(const std::string& release = "") {
        cluster.emplace(Cluster::Options{.replicas = 1, .set = {}, .etcd = release});
        client = cluster->serving_client();
    }
    std::string etcdctl(const std::string& words) {
        const Ran ran = run(
            {"sh", "-c", ". " + cluster->layout().client_env().string() + " && etcdctl " + words});
        EXPECT_EQ(ran.status, 0) << words << ": " << ran.err;
        return ran.out;
    }
    void add_users() {
        etcdctl("user add root:secret");
        etcdctl("user grant-role root root");
        etcdctl("user add 'quorate client' --no-password");
        etcdctl("user grant-role 'quorate client' root");
    }

    // Replaces the one that runs.
    void follow(const std::vector<std::string>& more = {}, const std::string& variable = "A=B") {
        program.reset();
        fs::remove(dir / "report.json");
        std::vector<std::string> words{
            "/usr/bin/env", variable,     quorate_binary(),         "backup",   "follow",
            place,          "--dir",      cluster->layout().home(), "--report", dir / "report.json",
            "--spool",      dir / "spool"};
        words.insert(words.end(), more.begin(), more.end());
        program.emplace(words, dir / "follow.log");
    }
    // Returns the report that fulfils the condition.
    template <class Condition>
    nlohmann::json await_report(const Condition& holds) {
        nlohmann::json report;
        if (!eventually([&] {
                report = nlohmann::json::parse(text_of(dir / "report.json"), nullptr, false);
                return report.is_object() && report.contains("snapshot") && holds(report);
            }))
            throw std::runtime_error(report.dump() + "\n" + text_of(dir / "follow.log"));
        return report;
    }
    void await_every_change() {
        const Instant now = clock::wall();
        await_report([&](const auto& report) { return report["stored_until_us"] > now.us; });
    }
    nlohmann::json await_trouble(const std::string& part) {
        return await_report([&](const nlohmann::json& report) {
            return report.value("trouble", "").find(part) != std::string::npos;
        });
    }

    backup::TailWriter new_tail() {
        return {backup::take_snapshot(*client, {Lineage{"0c6e"}, Epoch{1}, "a", "3"}, *store,
                                      dir.path())
                    .value(),
                {}};
    }
    void take_changes(backup::TailWriter& tail) {
        while (tail.reached() < client->status(answer_max).revision)
            ASSERT_TRUE(tail.take(*client, std::get<std::vector<etcd::Change>>(client->changes(
                                               tail.reached(), milliseconds(300)))));
    }
    // What a restore of all pieces gives this lease.
    Span restored_lease(backup::TailWriter& tail, std::int64_t id) {
        EXPECT_TRUE(tail.write(*store));
        revisions::LeaseTimes leases;
        for (const auto& piece : backup::pieces_of(store->objects().value(), tail.snapshot()))
            EXPECT_TRUE(backup::read_piece(
                *store, piece, {}, [](const etcd::Change&) {}, leases));
        return leases.at(id);
    }
    void put_with_lease_7(Span time) {
        ASSERT_TRUE(std::holds_alternative<Done>(client->grant(7, time, answer_max)));
        etcdctl("put --lease 7 /lock holder");
    }
    backup::Listed listed() { return backup::list_snapshots(*store).value(); }
    backup::Point newest() { return backup::find_point(*store, listed(), {}, {}).value(); }

    const TempDir dir;
    const fs::path place = [this] {
        fs::create_directory(dir / "store");
        return dir / "store";
    }();
    const std::unique_ptr<store::ObjectStore> store = store::open_store(place).value();
    std::optional<Cluster> cluster;
    std::unique_ptr<etcd::Client> client;
    std::optional<Process> program;
};
using LongRunningBackup = RunningBackup;

struct UsersOfARelease : RunningBackup, testing::WithParamInterface<const char*> {
    void SetUp() override {
        if (etcd_release(GetParam()) == nullptr) GTEST_SKIP() << "no etcd " << GetParam();
        form(GetParam());
    }
};
INSTANTIATE_TEST_SUITE_P(Etcd, UsersOfARelease, testing::Values("3.4", "3.5", "3.6", "3.7"));

TEST_P(UsersOfARelease, DifferFromTheSnapshotAfterEachKindOfChangeAndOnlyThen) {
    add_users();
    for (const char* change :
         {"role add reader", "role grant-permission reader read /a", "auth enable",
          "user add guest:secret", "user delete guest", "auth disable"}) {
        backup::TailWriter tail = new_tail();
        ASSERT_EQ(tail.has_users_of(*client).value(), true) << "before " << change;
        const LogIndex applied = client->status(answer_max).applied;
        ASSERT_EQ(tail.has_users_of(*client).value(), true);
        ASSERT_EQ(tail.has_users_of(*client).value(), true);
        // The agent may write an entry meanwhile, and then the question is asked once more.
        EXPECT_LT(client->status(answer_max).applied.value, applied.value + 3);
        etcdctl(change);
        ASSERT_EQ(tail.has_users_of(*client).value(), false) << "after " << change;
    }
}

TEST_F(RunningBackup, HasTheUsersWhenItReportsEveryChange) {
    form();
    follow();
    await_report([](const auto& report) { return report["snapshot"] != ""; });
    add_users();
    etcdctl("auth enable");
    await_every_change();
    EXPECT_TRUE(newest().snapshot.content.auth.enabled) << text_of(dir / "follow.log");
    EXPECT_FALSE(newest().has_stale_users);
}

TEST_F(LongRunningBackup, NoticesUsersThatChangedWhileItDidNotRun) {
    form();
    add_users();
    follow();
    await_every_change();
    program.reset();
    etcdctl("auth enable");
    follow();
    await_every_change();
    EXPECT_TRUE(newest().snapshot.content.auth.enabled) << text_of(dir / "follow.log");
}

TEST_F(LongRunningBackup, NotesAChangeOfUsersThatNoSnapshotHas) {
    form();
    follow();
    await_every_change();
    fs::rename(place, dir / "elsewhere");
    add_users();
    cluster->put("after", "the users");
    await_report([](const auto& report) { return report["waiting_bytes"] > 0; });
    program.reset();
    fs::rename(dir / "elsewhere", place);
    ASSERT_TRUE(backup::Spool(dir / "spool").send(*store, ""));
    EXPECT_TRUE(newest().has_stale_users);
}

TEST_F(LongRunningBackup, SaysSoWhenAuthenticationLocksItOut) {
    form();
    follow();
    await_every_change();
    etcdctl("user add root:secret");
    etcdctl("user grant-role root root");
    etcdctl("auth enable");
    await_trouble("authentication refuses the backup");
}

TEST_F(RunningBackup, GivesALeaseNoMoreTimeThanItHad) {
    form();
    backup::TailWriter tail = new_tail();
    put_with_lease_7(seconds(10));
    etcdctl("lease revoke 7");
    take_changes(tail);
    EXPECT_LE(restored_lease(tail, 7), seconds(10)) << "it ended before it was asked for";
    for (const Span time : {seconds(900), seconds(300)}) {
        put_with_lease_7(time);
        take_changes(tail);
        etcdctl("lease revoke 7");
        EXPECT_EQ(restored_lease(tail, 7), time) << "its id was granted again";
    }
}

TEST_F(RunningBackup, PausesLongerAfterEachSnapshotThatFails) {
    form();
    follow({"--encrypt-to", "age1mistyped"});
    const auto report = await_report([](const auto& one) { return one["failures"] == 2; });
    const std::string log = text_of(dir / "follow.log");
    EXPECT_NE(report["retry_at_us"], 0);
    EXPECT_NE(report["next_step"], "");
    EXPECT_NE(log.find("Q10: "), std::string::npos) << log;
}

TEST_F(LongRunningBackup, NeedsNoRoomInTheTemporaryDirectory) {
    form();
    follow({"--drill", "7d", "--etcd", cluster->etcd()}, "TMPDIR=/proc");
    await_report([](const auto& report) { return report["drilled_at_us"] > 0; });
}

TEST_F(RunningBackup, WithSnapshotsOnlyTakesNoneAtARestart) {
    form();
    for (int start = 0; start < 2; ++start) {
        follow({"--snapshots-only"});
        await_report([](const auto& report) { return report["stored_until_us"] > 0; });
        cluster->put("key", "value");
    }
    EXPECT_EQ(listed().objects.size(), 2U) << "a snapshot and its manifest";
}

}  // namespace
}  // namespace quorate::e2e
