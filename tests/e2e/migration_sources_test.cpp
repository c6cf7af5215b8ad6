// What `migrate plan` reports and refuses, and migrations from data directories.
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "tests/contract/migration/kine_table.hpp"
#include "tests/e2e/support/cluster.hpp"
#include "tests/support/kine.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct MigrationSources : testing::Test {
    static Cluster::Options single(std::vector<std::string> set = {}) {
        return {.replicas = 1, .set = std::move(set)};
    }

    // In the layout of k3s.
    void make_table() {
        fs::create_directories(file.parent_path());
        std::ofstream(file).close();
        table = migration::must(sql::open_sqlite(file, sql::Access::write));
        execute("PRAGMA journal_mode = WAL");
        execute(migration::create_table(DatabaseKind::sqlite));
        execute(migration::insert("/registry/masterleases/10.0.0.5"));
    }
    void execute(const std::string& statement) { migration::must(table->run(statement)); }

    void start_etcd(const Cluster& cluster, const fs::path& at) {
        old.start({cluster.etcd(), "--data-dir", at, "--listen-client-urls", url,
                   "--advertise-client-urls", url, "--listen-peer-urls",
                   "http://127.0.0.1:" + std::to_string(free_port())},
                  dir / "etcd.log");
    }
    bool serves() const {
        return eventually([&] { return client->status(seconds(1)).serves; });
    }
    Keys keys_in_old() const { return keys_of({"etcdctl", "--endpoints", url}); }
    static Keys keys_in_new(const Cluster& cluster) {
        return keys_of(
            {"sh", "-c", ". " + cluster.layout().client_env().string() + "; etcdctl \"$@\"", "sh"});
    }

    nlohmann::json plan(const Cluster& cluster) const {
        const Ran planned = cluster.command({"migrate", "plan", data, "--output", "json"});
        EXPECT_EQ(planned.status, 0) << planned.err;
        return nlohmann::json::parse(planned.out);
    }
    void migrate(const Cluster& cluster) const {
        const Ran moved =
            cluster.command({"migrate", "apply", "--approve", plan(cluster)["plan_id"]});
        EXPECT_EQ(moved.status, 0) << moved.err;
    }
    void expect_refusal(const Cluster& cluster, const std::string& words) const {
        const Ran planned = cluster.command({"migrate", "plan", data});
        EXPECT_NE(planned.status, 0);
        EXPECT_EQ(planned.out, "") << "so there is no token";
        EXPECT_NE(planned.err.find(words), std::string::npos) << planned.err;
    }

    const TempDir dir;
    const fs::path data = dir / "data";
    const fs::path file = data / "server/db/state.db";
    std::unique_ptr<sql::Connection> table;
    const std::string url = "http://127.0.0.1:" + std::to_string(free_port());
    const std::unique_ptr<etcd::Client> client = *etcd::Client::create({url, ""}, std::nullopt);
    Process old;
};

TEST_F(MigrationSources, ThePlanNamesTheClientsAndRefusesWhatCannotMove) {
    const Cluster cluster(single({"etcd_arguments=--quota-backend-bytes=16777216"}));
    fs::create_directory(data);
    expect_refusal(cluster, "neither a state.db nor etcd data");
    make_table();
    const auto planned = plan(cluster);
    EXPECT_NE(planned["clients"].dump().find("(pid " + std::to_string(::getpid()) + ")"),
              std::string::npos)
        << planned;
    EXPECT_EQ(planned["api_servers"].dump(), R"(["10.0.0.5"])");
    EXPECT_EQ(planned["quota_bytes"], 16777216);
    EXPECT_GT(planned["expected_duration_us"], planned["expected_stop_us"]);

    execute("UPDATE kine SET value = zeroblob(17000000)");
    expect_refusal(cluster, "quorate set quota=");
    execute(migration::insert(migration::unused_revision_key));
    expect_refusal(cluster, "rename or delete that key");
    fs::create_directories(data / "server/db/etcd/member");
    expect_refusal(cluster, "more than one store");
}

TEST_F(MigrationSources, ThePlanRefusesADiskThatIsTooSmall) {
    if (!Mount::possible()) GTEST_SKIP() << Mount::not_possible;
    std::optional<Mount> disk;
    Cluster::Options options = single();
    options.before_start = [&](const machine::Layout& layout) {
        disk.emplace(layout.of_replica(Ordinal{0}).replica(Ordinal{0}), "size=400m,mode=0700");
    };
    Cluster cluster(options);
    make_table();
    plan(cluster);
    execute("UPDATE kine SET value = zeroblob(60000000)");
    expect_refusal(cluster, "are free; free up space on that disk");
    cluster.stop_all();
    disk.reset();
}

// If the file were renamed, a kine that starts again would create an empty one.
TEST_F(MigrationSources, StateDbStaysInPlaceAndRefusesWrites) {
    const Cluster cluster(single());
    make_table();
    table.reset();
    migrate(cluster);
    table = migration::must(sql::open_sqlite(file, sql::Access::write));
    EXPECT_FALSE(table->run(migration::insert("/late")));
    EXPECT_EQ(migration::must(table->number("SELECT count(*) FROM kine")), 1);
    EXPECT_EQ(keys_in_new(cluster).size(), 1U);
}

TEST_F(MigrationSources, AKilledEtcdMovesInAndStartsAgainOnlyAfterAbort) {
    const Cluster cluster(single());
    start_etcd(cluster, data);
    ASSERT_TRUE(serves());
    expect_refusal(cluster, "is in use by a running etcd");
    for (const char* key : {"/a", "/b", "/a"})
        ASSERT_TRUE(std::holds_alternative<Revision>(client->put(key, "x", seconds(30))));
    old.kill();  // the last writes are only in its log
    migrate(cluster);
    const Keys moved = keys_in_new(cluster);
    EXPECT_EQ(moved.size(), 2U);

    start_etcd(cluster, data);
    ASSERT_TRUE(eventually([&] { return old.ended().has_value(); }));
    const Ran aborted = run({quorate_binary(), "migrate", "abort", data});
    ASSERT_EQ(aborted.status, 0) << aborted.err;
    EXPECT_FALSE(fs::exists(data / "member.migrated"));
    start_etcd(cluster, data);
    ASSERT_TRUE(serves());
    EXPECT_EQ(keys_in_old(), moved);
}

TEST_F(MigrationSources, AClusterOfQuorateStaysClosedUntilAbort) {
    Cluster source(single());
    const std::string address = source.status()["members"][0]["client_url"];
    const Ran circle =
        source.command({"migrate", "plan", address, "--cert-dir", source.layout().pki()});
    EXPECT_NE(circle.err.find("is the new cluster itself"), std::string::npos) << circle.err;
    source.put("/a", "x");
    const Cluster cluster(single());
    const Ran planned = cluster.command(
        {"migrate", "plan", address, "--cert-dir", source.layout().pki(), "--output", "json"});
    ASSERT_EQ(planned.status, 0) << planned.err;
    const Ran moved = cluster.command(
        {"migrate", "apply", "--approve", nlohmann::json::parse(planned.out)["plan_id"]});
    ASSERT_EQ(moved.status, 0) << moved.err;
    EXPECT_NE(source.await_parked().dump().find("a migration"), std::string::npos);
    EXPECT_TRUE(source.command({"status"}).out.starts_with("parked: closed by a migration"));
    EXPECT_NE(source.command({"restore", "plan"}).err.find("a migration has closed"),
              std::string::npos);
    EXPECT_FALSE(
        std::holds_alternative<Revision>(source.serving_client()->put("/b", "x", seconds(30))));

    const Ran aborted =
        run({quorate_binary(), "migrate", "abort", address, "--cert-dir", source.layout().pki()});
    ASSERT_EQ(aborted.status, 0) << aborted.err;
    source.await_steady(1);
    source.put("/b", "x");
}

TEST_F(MigrationSources, AbortLeavesAnAlarmOfEtcdItself) {
    const Cluster cluster(single());
    start_etcd(cluster, data);
    ASSERT_TRUE(serves());
    ASSERT_TRUE(std::holds_alternative<Done>(
        client->arm(MemberId{}, etcd::AlarmKind::corrupt, seconds(30))));
    EXPECT_NE(run({quorate_binary(), "migrate", "abort", url}).status, 0);
    EXPECT_TRUE(client->status(seconds(30)).alarm_corrupt);
}

TEST_F(MigrationSources, BackWritesASnapshotThatEtcdRestores) {
    const Cluster cluster(single());
    make_table();
    migrate(cluster);
    ASSERT_TRUE(std::holds_alternative<Revision>(
        cluster.serving_client()->put("/later", "x", seconds(30))));
    const Cluster::Words back{"migrate", "back", "--format", "snapshot", "--to", dir / "back.db"};
    const Ran written = cluster.command(back);
    ASSERT_EQ(written.status, 0) << written.err;
    EXPECT_EQ(fs::status(dir / "back.db").permissions(), fs::perms(0600));
    EXPECT_EQ(cluster.command(back).status, 5) << "it overwrites nothing";

    const fs::path etcdutl = cluster.etcd().parent_path() / "etcdutl";
    const Ran restored = run({fs::exists(etcdutl) ? etcdutl : "etcdctl", "snapshot", "restore",
                              dir / "back.db", "--data-dir", dir / "restored"});
    ASSERT_EQ(restored.status, 0) << restored.err;
    start_etcd(cluster, dir / "restored");
    ASSERT_TRUE(serves());
    EXPECT_EQ(keys_in_old().size(), 2U);
    EXPECT_EQ(keys_in_old(), keys_in_new(cluster));
}

}  // namespace
}  // namespace quorate::e2e
