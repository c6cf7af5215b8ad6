// A control plane's store moves into etcd while clients write to it.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <iostream>
#include <memory>
#include <random>
#include <thread>

#include "adapters/sql/connection.hpp"
#include "core/base/names.hpp"
#include "tests/e2e/support/migration.hpp"
#include "tests/support/databases.hpp"
#include "tests/support/kine.hpp"
#include "tests/support/seed.hpp"

namespace quorate::e2e {
namespace {

using Json = nlohmann::json;

// Creates, changes and deletes keys as an API server does, until the store refuses.
class ApiServer {
  public:
    explicit ApiServer(test::Kine& kine, int number)
        : thread_([this, &kine, number] { write(kine, number); }) {}
    ~ApiServer() { stop(); }

    void stop() {
        stopping_ = true;
        if (thread_.joinable()) thread_.join();
    }

  private:
    void write(test::Kine& kine, int number) {
        for (int i = 0; !stopping_; ++i) {
            const std::string key =
                "/registry/pods/" + std::to_string(number) + "/" + std::to_string(i % 7);
            kine.write(key, i % 5 == 4 ? "del " + key : "put " + key + " " + std::to_string(i));
        }
    }

    std::atomic<bool> stopping_ = false;
    std::thread thread_;
};

// As at the end of a migration.
void must_close(const std::filesystem::path& database) {
    const auto opened = sql::open_sqlite(database, sql::Access::write);
    for (const std::string& statement : (*opened)->dialect().close)
        EXPECT_TRUE((*opened)->run(statement));
}

struct Migration : testing::TestWithParam<test::DatabaseKind> {
    void SetUp() override {
        if (test::Kine::program().empty())
            GTEST_SKIP() << "no kine: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to "
                            "tools/kube-versions --dir";
        if (!database) GTEST_SKIP() << "no such database here: run tools/setup --test";
        kine.start();
        for (int i = 0; i < 20; ++i) {
            const std::string key = "/registry/secrets/" + std::to_string(i);
            ASSERT_TRUE(kine.write(key, "put " + key + " " + std::to_string(i)));
        }
    }

    std::string token(const Cluster& cluster) const {
        const Ran planned =
            cluster.command({"migrate", "plan", database->address(), "--password-file",
                             database->password_file().string(), "--output", "json"});
        EXPECT_EQ(planned.status, 0) << planned.err;
        return Json::parse(planned.out)["plan_id"];
    }

    const test::TempDir dir;
    const std::unique_ptr<test::Database> database = test::make_database(GetParam());
    test::Kine kine{dir.path(), database ? database->endpoint() : std::string()};
};

INSTANTIATE_TEST_SUITE_P(From, Migration,
                         testing::Values(test::DatabaseKind::sqlite, test::DatabaseKind::postgres,
                                         test::DatabaseKind::mariadb),
                         [](const auto& kind) { return test::name_of(kind.param); });

TEST_P(Migration, EveryRevisionOfKineStaysWhileClientsWrite) {
    Cluster cluster({.replicas = 3, .set = {}});
    std::vector<std::unique_ptr<ApiServer>> clients;
    for (int number : {1, 2, 3})
        clients.push_back(std::make_unique<ApiServer>(kine, number));
    const Ran moved = cluster.command({"migrate", "apply", "--approve", token(cluster), "--then",
                                       "touch " + (dir / "restarted").string()});
    ASSERT_EQ(moved.status, 0) << moved.err << cluster.picture();
    for (auto& client : clients)
        client->stop();
    EXPECT_FALSE(kine.write("/registry/secrets/late", "put /registry/secrets/late x"));
    const test::Keys before = kine.keys();
    EXPECT_GT(before.size(), 20U);
    EXPECT_EQ(keys_in(cluster), before);
    EXPECT_TRUE(std::filesystem::exists(dir / "restarted"));

    const std::string back = dir / "back.db";
    const Ran written = cluster.command({"migrate", "back", "--to", back});
    ASSERT_EQ(written.status, 0) << written.err;
    test::Kine again{dir.path(), test::kine_in(back)};
    again.start();
    EXPECT_EQ(again.keys(), before);
    EXPECT_TRUE(again.write("/registry/secrets/late", "put /registry/secrets/late x"));
}

TEST(MigrationTarget, ThatHoldsKeysByNowIsLeftAsItIs) {
    if (test::Kine::program().empty()) GTEST_SKIP() << "no kine: run tools/kube-versions kine";
    const test::TempDir dir;
    test::Kine kine(dir.path(), test::kine_in(dir / "state.db"));
    kine.start();
    ASSERT_TRUE(kine.write("/registry/pods/a", "put /registry/pods/a x"));
    Cluster cluster({.replicas = 1, .set = {}});
    const std::string source = "sqlite:" + (dir / "state.db").string();
    const Ran planned = cluster.command({"migrate", "plan", source, "--output", "json"});
    const std::string token = Json::parse(planned.out)["plan_id"];
    ASSERT_TRUE(std::holds_alternative<Revision>(
        cluster.serving_client()->put("/early", "x", seconds(30))));
    EXPECT_EQ(cluster.command({"migrate", "apply", "--approve", token}).status, 5);
    EXPECT_EQ(
        std::get<std::optional<std::string>>(cluster.serving_client()->get("/early", seconds(30))),
        "x");
    // The same after its new cluster is gone.
    must_close(dir / "state.db");
    EXPECT_FALSE(kine.write("/registry/pods/b", "put /registry/pods/b x"));
    const Ran opened = run({quorate_binary(), "migrate", "abort", source});
    EXPECT_EQ(opened.status, 0) << opened.err;
    EXPECT_TRUE(kine.write("/registry/pods/b", "put /registry/pods/b x"));
}

enum class Victim : std::uint8_t { command, command_with_then, agent, process };

struct MigrationAtRandom : testing::TestWithParam<Victim> {
    static std::string name(const testing::TestParamInfo<Victim>& victim) {
        return std::string(name_of_enumerator(victim.param));
    }
};
INSTANTIATE_TEST_SUITE_P(Long, MigrationAtRandom,
                         testing::Values(Victim::command, Victim::command_with_then, Victim::agent,
                                         Victim::process),
                         MigrationAtRandom::name);

// Only a migration whose --then was lost with its command may park, with the old store in use.
TEST_P(MigrationAtRandom, EndsByItselfAfterAKill) {
    if (test::Kine::program().empty()) GTEST_SKIP() << "no kine: run tools/kube-versions kine";
    const test::TempDir dir;
    test::Kine kine(dir.path(), test::kine_in(dir / "state.db"));
    kine.start();
    const std::string key = "/registry/pods/counted";
    const std::string source = "sqlite:" + (dir / "state.db").string();
    const int replicas = GetParam() == Victim::agent ? 3 : 1;
    std::mt19937 random{test::seed()};
    std::chrono::steady_clock::duration whole{};  // of the first round, which has no kill
    for (int round = 0; round <= 20; ++round) {
        ASSERT_TRUE(kine.write(key, "put " + key + " " + std::to_string(round)));
        Cluster cluster({.replicas = replicas, .set = {}});
        const Ran planned = cluster.command({"migrate", "plan", source, "--output", "json"});
        ASSERT_EQ(planned.status, 0) << planned.err;
        const std::string token = Json::parse(planned.out)["plan_id"];
        const std::filesystem::path switched = dir / ("switched-" + std::to_string(round));
        Cluster::Words words{
            quorate_binary(),       "migrate", "apply", "--approve", token, "--dir",
            cluster.layout().home()};
        if (GetParam() != Victim::command)
            words.insert(words.end(), {"--then", "touch " + switched.string()});
        Process apply(words, dir / "apply.log");
        ASSERT_TRUE(
            eventually([&] { return migration_pid(cluster) != 0; }, std::chrono::milliseconds(10)));
        const auto began = std::chrono::steady_clock::now();
        const auto moment = whole * (random() % 1000) / 1000;
        SCOPED_TRACE("round " + std::to_string(round));
        std::this_thread::sleep_for(moment);  // any moment, also one that no event announces
        if (round > 0 && GetParam() == Victim::agent) {
            cluster.kill_agent(static_cast<int>(random() % 3));
        } else if (round > 0 && GetParam() == Victim::process) {
            if (const pid_t pid = migration_pid(cluster); pid != 0) ::kill(pid, SIGKILL);
        } else if (round > 0) {
            apply.kill();
        }
        if (apply.pid() != 0) {
            ASSERT_EQ(apply.await_exit(), 0) << text_of(dir / "apply.log") << cluster.picture();
        }
        if (round == 0) whole = std::chrono::steady_clock::now() - began;

        const bool is_done = await_migration(cluster) == "done";
        ASSERT_TRUE(is_done || GetParam() == Victim::command_with_then)
            << migration_status(cluster);
        ASSERT_EQ(std::filesystem::exists(switched), is_done && GetParam() != Victim::command);
        if (!is_done) continue;  // the next round writes to the old store
        cluster.await_steady(replicas);
        ASSERT_EQ(keys_in(cluster), kine.keys());
        ASSERT_EQ(cluster.command({"migrate", "abort", "--approve", token}).status, 0);
    }
    EXPECT_TRUE(kine.write(key, "put " + key + " last"));
}

}  // namespace
}  // namespace quorate::e2e
