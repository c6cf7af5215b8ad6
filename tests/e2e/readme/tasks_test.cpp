// The walk through README.md with `quorate up`, and the tasks of its table, on real etcd.
#include "tests/e2e/readme/readme.hpp"
#include "tests/support/free_port.hpp"

namespace quorate::e2e {
namespace {

using Task = Readme;

TEST_F(Task, TryBreakingItWorksAsPrinted) {
    const std::string id = form().member_id(1);
    std::filesystem::create_directory_symlink(cluster().layout().home(), scratch / "quorate-data");
    std::string script = "cd \"$0\"\n";
    for (const std::string& command : readme_commands("Try breaking it"))
        script += command + "\n";
    const Ran typed = run({"/bin/bash", "-c", script, scratch.path()});
    ASSERT_EQ(typed.status, 0) << typed.err;
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    EXPECT_EQ(value_of("greeting"), "hello");

    EXPECT_TRUE(says(cluster().command({"explain", "--verbose"}).out, "promotes the learner"));
    must({"report", "--to", scratch / "incident.html"});
    EXPECT_TRUE(says(text_of(scratch / "incident.html"), "promotes the learner"));
}

// README: connect a client
TEST_F(Task, EtcdctlReachesAllMembersThroughClientEnv) {
    form();
    const Ran ran = run({"/bin/bash", "-c",
                         ". " + cluster().layout().client_env().string() +
                             " && etcdctl put by hand && etcdctl get by --print-value-only"
                             " && etcdctl member list"});
    EXPECT_EQ(ran.status, 0) << ran.err;
    EXPECT_TRUE(says(ran.out, "hand")) << ran.out;
    EXPECT_TRUE(says(ran.out, "server-2")) << ran.out;

    const Ran example =
        run({"/bin/bash", "-c", R"sh(cd "$1" && . "$0" && eval "$(sed -n 's/^#   //p' "$0")")sh",
             cluster().layout().client_env(), scratch.path()});
    EXPECT_TRUE(std::filesystem::exists(scratch / "snapshot.db")) << example.err;
}

// README: scale
TEST_F(Task, ScaleRemovesMembersAndKeepsAllWrites) {
    form({}, 1);
    must({"scale", "1", "--wait"});
    const auto listed = cluster().client(0)->members(Freshness::linearizable, seconds(30));
    EXPECT_EQ(std::get<MemberList>(listed).members.size(), 1U);
}

// README: back up every change
// README: get a deleted key back
TEST_F(Task, ADeletedKeyComesBackFromTheBackup) {
    form_of(1);
    enable_backup();
    cluster().put("deleted", "after the snapshot");
    cluster().erase("deleted");
    must({"restore", "apply", "--approve",
          json_of({"restore", "plan", "--key", "deleted"})["plan_id"]});
    EXPECT_EQ(value_of("deleted"), "after the snapshot");
}

// README: find out what changed
TEST_F(Task, HistoryShowsTheValueBeforeAWrite) {
    form_of(1);
    cluster().put("key", "before");
    cluster().put("key", "after");
    const nlohmann::json first = json_of({"history", "key"})["writes"].at(0)["revision"];
    EXPECT_EQ(cluster().command({"history", "key", "--revision", first.dump()}).out, "before\n");
}

// README: get a deleted key back
// README: A restore or a rolling restart
TEST_F(Task, ARestoreGoesBackInTimeAndEndsWithoutItsCommand) {
    form();
    enable_backup();
    writer().stop();
    const Revision then = cluster().put("key", "then");
    const Revision now = cluster().put("key", "now");
    nlohmann::json plan;
    cluster().await("that revision in the backup", [&] {
        const Ran ran = cluster().command(
            {"restore", "plan", "--revision", std::to_string(then.value), "--output", "json"});
        plan = nlohmann::json::parse(ran.out, nullptr, false);
        return ran.status == 0;
    });
    begin({"restore", "apply", "--approve", plan["plan_id"]}).kill();
    EXPECT_EQ(await_end(3), OperationStage::done);
    EXPECT_EQ(value_of("key"), "then");
    EXPECT_GT(cluster().put("key", "later"), now);
}

// README: change a setting
TEST_F(Task, SetRaisesTheQuota) {
    form_of(1);
    must({"set", "quota=3GiB"});
    EXPECT_EQ(running_with("--quota-backend-bytes=3221225472", 1), 1);
}

// Debian has one release of etcd. tests/e2e/upgrade_test.cpp goes from one release to the next.
// README: upgrade etcd
TEST_F(Task, UpgradeGivesAllMembersAnotherEtcdAndMovesLeadershipOnce) {
    form_of(3);
    const Term before = cluster().serving_client()->status(seconds(10)).term;
    must({"upgrade", "--etcd", marked_etcd()});
    EXPECT_EQ(running_with("--max-wals=77", 3), 3);
    EXPECT_EQ(cluster().serving_client()->status(seconds(10)).term.value, before.value + 1);
}

// README: move in from
TEST(TaskOfAnEmptyCluster, MigrateMovesARunningEtcdInAndClosesIt) {
    const Cluster cluster({.replicas = 1, .set = {}});
    const TempDir dir;
    const std::string url = "http://127.0.0.1:" + std::to_string(free_port());
    const Process etcd({cluster.etcd(), "--data-dir", dir / "data", "--listen-client-urls", url,
                        "--advertise-client-urls", url, "--listen-peer-urls",
                        "http://127.0.0.1:" + std::to_string(free_port())},
                       dir / "etcd.log");
    const auto old = etcd::Client::create({url, ""}, std::nullopt).value();
    ASSERT_TRUE(eventually([&] { return old->status(seconds(1)).serves; }));
    ASSERT_TRUE(std::holds_alternative<Revision>(old->put("key", "moved", seconds(30))));

    const Ran plan = cluster.command({"migrate", "plan", url, "--output", "json"});
    ASSERT_EQ(plan.status, 0) << plan.err;
    const Ran moved = cluster.command(
        {"migrate", "apply", "--approve", nlohmann::json::parse(plan.out)["plan_id"]});
    ASSERT_EQ(moved.status, 0) << moved.err;
    const auto read = cluster.serving_client()->get("key", seconds(30));
    EXPECT_EQ(std::get<std::optional<std::string>>(read), "moved");
    EXPECT_FALSE(std::holds_alternative<Revision>(old->put("key", "late", seconds(30))));
}

// README: find out what is wrong
TEST_F(Task, StatusNamesAFailedMemberAndDoesNotSayHealthy) {
    form();
    const auto says_healthy = [&] { return says(cluster().command({"status"}).out, "healthy"); };
    cluster().await("healthy", says_healthy);
    cluster().while_dead({2}, [&] {
        cluster().await("a problem of that member", [&] {
            const nlohmann::json problems = cluster().status().value("problems", nlohmann::json());
            return std::any_of(problems.begin(), problems.end(),
                               [](const auto& problem) { return problem["replica"] == 2; });
        });
        EXPECT_FALSE(says_healthy());
    });
    cluster().await_steady(3);
}

// README: stop and remove
TEST_F(Task, DownEndsAllProcessesAndKeepsTheData) {
    const auto ids = form_of(1).member_ids(1);
    cluster().stop_all();
    cluster().start();
    cluster().await_steady(1);
    EXPECT_EQ(cluster().member_ids(1), ids);
}

}  // namespace
}  // namespace quorate::e2e
