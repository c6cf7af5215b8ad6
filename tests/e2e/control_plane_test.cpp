// A real API server whose store moves or comes back, and a controller-manager that is not
// restarted: to it all of this is a restart of the API server.
//
// QUORATE_E2E_KEYS=300000 migrates that many ConfigMaps of 1 KiB instead of 1,000.
#include <gtest/gtest.h>

#include <iostream>

#include "adapters/clock/clock.hpp"
#include "tests/e2e/support/api_load.hpp"
#include "tests/e2e/support/migration.hpp"
#include "tests/support/environment.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

struct LongControlPlane : testing::Test {
    void SetUp() override {
        if (ControlPlane::programs().empty())
            GTEST_SKIP()
                << "no Kubernetes: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to "
                   "tools/kube-versions --dir";
    }
    void begin_with_two_pods() {
        control_plane.start_controllers();
        const Ran made =
            control_plane.kubectl({"create", "deployment", "web", "--image=none", "--replicas=2"});
        ASSERT_EQ(made.status, 0) << made.err;
        control_plane.await_pods(2);
    }
    void expect_that_controllers_work() {
        control_plane.await_pods(2);
        ASSERT_EQ(control_plane.kubectl({"scale", "deployment", "web", "--replicas=4"}).status, 0);
        control_plane.await_pods(4);
        EXPECT_FALSE(control_plane.controllers().ended());
    }

    const test::TempDir dir;
    ControlPlane control_plane{dir.path()};
};

// Straight into kine's table, which is far quicker. An API server reads JSON as well as protobuf.
void insert_config_maps(const Database& database, std::size_t count) {
    const auto table = connect_to(database);
    constexpr std::size_t rows_per_statement = 500;
    std::string rows;
    for (std::size_t number = 1; number <= count; ++number) {
        const std::string name = "filler-" + std::to_string(number);
        const Json object = {{"apiVersion", "v1"},
                             {"kind", "ConfigMap"},
                             {"metadata", {{"name", name}, {"namespace", "kube-public"}}},
                             {"data", {{"text", std::string(900, 'x')}}}};
        rows += ", ('/registry/configmaps/kube-public/" + name + "', 1, 0, 0, 0, 0, '" +
                object.dump() + "')";
        if (number % rows_per_statement != 0 && number != count) continue;
        const auto inserted = table->run(
            "INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, "
            "value) VALUES" +
            std::exchange(rows, "").substr(1));
        ASSERT_TRUE(inserted) << inserted.error().what;
    }
    // Without statistics PostgreSQL plans kine's queries for an empty table.
    ASSERT_TRUE(database.kind() != DatabaseKind::postgres || table->run("ANALYZE kine"));
}

struct ControlPlaneOnKine : LongControlPlane, testing::WithParamInterface<DatabaseKind> {
    // Returns a moment at which no API server ran.
    Instant restart_api_server(const Cluster& cluster) {
        control_plane.kill_api_server();
        const Instant outage = clock::since_boot();
        control_plane.start_api_server(cluster);
        return outage;
    }
};

INSTANTIATE_TEST_SUITE_P(Long, ControlPlaneOnKine,
                         testing::Values(DatabaseKind::sqlite, DatabaseKind::postgres,
                                         DatabaseKind::mariadb),
                         [](const auto& kind) { return name_of(kind.param); });

TEST_P(ControlPlaneOnKine, MovesIntoEtcdUnderLoad) {
    if (Kine::program().empty()) GTEST_SKIP() << "no kine: run tools/kube-versions kine";
    const auto database = make_database(GetParam());
    if (!database) GTEST_SKIP() << "no such database here: run tools/setup --test";
    const std::string asked = variable("QUORATE_E2E_KEYS");
    const std::size_t fillers = asked.empty() ? 1'000 : std::stoul(asked);
    Kine kine(dir.path(), database->endpoint());
    kine.start();  // creates the table
    kine.process().kill();
    insert_config_maps(*database, fillers);
    // kine stores the key of the API server's compactor in a form of its own. That key changes
    // during the migration, but no history is dropped.
    kine.start({"--compact-min-retain=100000000"});
    control_plane.start_api_server(
        {"--etcd-servers=" + kine.address(), "--etcd-compaction-interval=2s"});
    begin_with_two_pods();
    Cluster cluster({.replicas = 1, .set = {}});
    ApiLoad load(control_plane);
    ASSERT_TRUE(load.goes_on());

    const Ran moved =
        cluster.command({"migrate", "apply", "--approve", plan_migration(cluster, *database)});
    const Instant applied = clock::since_boot();
    ASSERT_EQ(moved.status, 0) << moved.out << moved.err;
    const Instant switched = restart_api_server(cluster);
    ASSERT_TRUE(load.goes_on());
    expect_that_controllers_work();
    const Instant restarted = restart_api_server(cluster);  // for comparison
    ASSERT_TRUE(load.goes_on());
    load.stop();

    load.expect_every_object_as_acknowledged();
    control_plane.kill_api_server();
    const Keys source = kine.keys();
    EXPECT_GT(source.size(), fillers);
    EXPECT_EQ(differences(source, keys_in(cluster, migration_status(cluster)["revision"])), "");

    const auto [last_to_kine, first_to_etcd] = load.around(switched);
    const auto [before_restart, after_restart] = load.around(restarted);
    std::cout << name_of(GetParam()) << ", " << source.size() << " keys: writes stopped for "
              << (first_to_etcd - last_to_kine).us / 1000 << " ms, of which "
              << (applied - last_to_kine).us / 1000
              << " ms beyond the API server's restart; a restart alone stopped them for "
              << (after_restart - before_restart).us / 1000 << " ms" << std::endl;
}

TEST_F(LongControlPlane, GoesOnAfterAllVolumesWereLost) {
    const fs::path store = dir / "store";
    fs::create_directory(store);
    Cluster cluster({.replicas = 3, .set = {"backup_store=" + store.string()}});
    control_plane.start_api_server(cluster);
    begin_with_two_pods();
    const auto object = [&] {
        return control_plane
            .kubectl({"get", "deployment", "web", "--output",
                      "jsonpath={.metadata.uid} "
                      "{.spec.replicas}"})
            .out;
    };
    const std::string before = object();
    const Instant written = clock::wall();
    ASSERT_TRUE(test::eventually([&] {
        const Json backup = cluster.status()["backup"];
        return backup.is_object() && backup.value("stored_until_us", std::int64_t{0}) > written.us;
    }));
    cluster.kill_everything();
    for (const int replica : {0, 1, 2})
        fs::remove_all(cluster.volume(replica));
    cluster.start({"--from", store});
    cluster.await_steady(3);
    control_plane.start_api_server(cluster);
    EXPECT_EQ(object(), before);
    expect_that_controllers_work();
}

}  // namespace
}  // namespace quorate::e2e
