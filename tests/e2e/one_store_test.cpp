// Of the two stores of a migration, only one takes writes; and if the other is opened, the
// status says so.
#include <gtest/gtest.h>

#include <iostream>

#include "core/rules/migration_mark.hpp"
#include "tests/e2e/support/cluster.hpp"
#include "tests/support/free_port.hpp"

namespace quorate::e2e {
namespace {

struct OneStore : testing::Test {
    void SetUp() override {
        ASSERT_TRUE(eventually([&] { return old->status(seconds(1)).serves; }));
        ASSERT_TRUE(takes_writes(*old));
    }
    void TearDown() override {
        if (HasFailure()) std::cout << cluster.command({"migrate", "explain"}).out << status();
    }

    static bool takes_writes(etcd::Client& store) {
        return std::holds_alternative<Revision>(store.put("/key", "x", seconds(30)));
    }
    bool new_takes_writes() { return takes_writes(*cluster.serving_client()); }
    std::string status() const { return cluster.command({"status"}).out; }
    void await_in_status(const std::string& words) {
        cluster.await(words, [&] { return status().find(words) != std::string::npos; });
    }
    Ran migrate(const Cluster::Words& more = {}) {
        const Ran planned = cluster.command({"migrate", "plan", url, "--output", "json"});
        token = nlohmann::json::parse(planned.out)["plan_id"];
        Cluster::Words words{"migrate", "apply", "--approve", token};
        words.insert(words.end(), more.begin(), more.end());
        return cluster.command(words);
    }
    void disarm_old() {
        ASSERT_TRUE(std::holds_alternative<Done>(
            old->disarm(migration_mark, etcd::AlarmKind::corrupt, seconds(30))));
    }
    static int type_printed(const std::string& command) {
        return run({"bash", "-c", R"(quorate() { "$0" "$@"; }; eval "$1")", quorate_binary(),
                    command})
            .status;
    }

    Cluster cluster{{.replicas = 1, .set = {}}};
    const TempDir dir;
    const std::string url = "http://127.0.0.1:" + std::to_string(free_port());
    const Process old_etcd{{cluster.etcd(), "--data-dir", dir / "data", "--listen-client-urls", url,
                            "--advertise-client-urls", url, "--listen-peer-urls",
                            "http://127.0.0.1:" + std::to_string(free_port())},
                           dir / "etcd.log"};
    const std::unique_ptr<etcd::Client> old = *etcd::Client::create({url, ""}, std::nullopt);
    std::string token;
};
using LongOneStore = OneStore;

TEST_F(LongOneStore, AFailedSwitchLeavesTheCopyClosedUntilThePrintedAbort) {
    ASSERT_EQ(migrate({"--then", "false"}).status, 1);
    EXPECT_TRUE(takes_writes(*old));
    ASSERT_FALSE(new_takes_writes());
    await_in_status("its copy is out of date");
    ASSERT_EQ(type_printed(cluster.status()["migration"]["go_back"]), 0);
    EXPECT_TRUE(new_takes_writes());
}

TEST_F(OneStore, TheWayBackClosesTheNewCluster) {
    ASSERT_EQ(migrate().status, 0);
    ASSERT_EQ(cluster.command({"migrate", "abort", "--approve", token}).status, 0);
    EXPECT_TRUE(takes_writes(*old));
    EXPECT_FALSE(new_takes_writes());
}

TEST_F(OneStore, AnExportClosesTheClusterUntilThePrintedCommand) {
    EXPECT_NE(cluster.command({"migrate", "back", "--to", dir / "none/back.db"}).status, 0);
    ASSERT_TRUE(new_takes_writes());
    ASSERT_EQ(cluster.command({"migrate", "back", "--to", dir / "back.db"}).status, 0);
    ASSERT_FALSE(new_takes_writes());
    await_in_status("`migrate back` has closed this cluster");
    std::string command;
    for (const std::string& word : cluster.status()["parked"]["command"].get<Cluster::Words>())
        command += word + " ";
    ASSERT_EQ(type_printed(command), 0) << command;
    EXPECT_TRUE(new_takes_writes());
}

TEST_F(OneStore, ASourceThatIsOpenedIsClosedAgainOrIsAProblemUntilThePrintedCommand) {
    ASSERT_EQ(migrate().status, 0);
    disarm_old();
    cluster.await("a closed source", [&] { return old->status(seconds(30)).alarm_corrupt; });
    // The next look is seconds away, but a busy machine may let it come first.
    cluster.await("a write to the source", [&] {
        disarm_old();
        return takes_writes(*old);
    });
    await_in_status("accepts writes again after its migration");
    EXPECT_FALSE(status().starts_with("healthy"));
    ASSERT_EQ(type_printed(cluster.status()["migration"]["go_on"]), 0);
    cluster.await("no problem", [&] { return status().find("migration") == std::string::npos; });
}

}  // namespace
}  // namespace quorate::e2e
