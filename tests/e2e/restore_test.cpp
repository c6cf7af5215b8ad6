// A running cluster goes back to a snapshot: what the plan says happens, today's data is set aside,
// and wherever the command is killed, either the old or the restored content comes back.
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <nlohmann/json.hpp>
#include <random>
#include <thread>

#include "adapters/places/machine/desired.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

class Restore : public Lifecycle {
  protected:
    void put(const std::string& key, const std::string& value) { cluster().put(key, value); }
    std::string get(const std::string& key) {
        const auto answer = cluster().serving_client()->get(key, seconds(30));
        const auto* found = std::get_if<std::optional<std::string>>(&answer);
        return found == nullptr ? "no answer" : found->value_or("none");
    }
    // Three objects are in the snapshot; then one is changed, one deleted, and another made.
    void begin(int replicas) {
        form({.replicas = replicas, .policy = "parallel", .set = {}});
        stop_writing_and_settle(replicas);
        for (const char* pod : {"a", "b", "c"})
            put(std::string("/registry/pods/") + pod, "then");
        fs::create_directory(store);
        ASSERT_EQ(cluster().command({"snapshot", "create", store}).status, 0);
        change_objects();
    }
    void change_objects() {
        put("/registry/pods/a", "now");
        put("/registry/example.com/widgets/d", "now");
        cluster().erase("/registry/pods/b");
    }
    nlohmann::json plan() {
        const Ran ran = cluster().command({"restore", "plan", store, "--output", "json"});
        EXPECT_EQ(ran.status, 0) << ran.err;
        return nlohmann::json::parse(ran.out, nullptr, false);
    }
    Ran apply(const std::string& token) {
        return cluster().command({"restore", "apply", "--token", token});
    }
    void expect_restored() {
        EXPECT_EQ(get("/registry/pods/a"), "then");
        EXPECT_EQ(get("/registry/pods/b"), "then");
        EXPECT_EQ(get("/registry/example.com/widgets/d"), "none");
    }
    void expect_today() {
        EXPECT_EQ(get("/registry/pods/a"), "now");
        EXPECT_EQ(get("/registry/pods/b"), "none");
        EXPECT_EQ(get("/registry/example.com/widgets/d"), "now");
    }

    const test::TempDir dir;
    const fs::path store = dir / "store";
};

TEST_F(Restore, DoesWhatItsPlanSays) {
    begin(3);
    const nlohmann::json shown = plan();
    const nlohmann::json pods = {{"back", 1}, {"lost", 0}, {"older", 1}};
    const nlohmann::json widgets = {{"back", 0}, {"lost", 1}, {"older", 0}};
    EXPECT_EQ(shown["changes"], (nlohmann::json{{"pods", pods}, {"widgets.example.com", widgets}}));
    const Ran listed = run({quorate_binary(), "snapshot", "list", store, "--output", "json"});
    EXPECT_EQ(shown["at_us"], nlohmann::json::parse(listed.out)[0]["taken_at_us"]);
    EXPECT_GT(shown["takes"]["away_us"], 0);
    EXPECT_GT(shown["takes"]["whole_us"], shown["takes"]["away_us"]);
    EXPECT_EQ(apply("0123456789ab").status, 5);
    expect_today();

    const Ran done = apply(shown["token"]);
    ASSERT_EQ(done.status, 0) << done.err;
    cluster().await_steady(3);
    expect_restored();
    EXPECT_GT(cluster().serving_client()->status(seconds(30)).revision.value,
              shown["served_revision"].get<std::int64_t>())
        << "no client may see a revision twice";
    EXPECT_TRUE(cluster().has_set_aside(0, "replaced-by-restore"));
    for (const int other : {1, 2})
        EXPECT_FALSE(cluster().set_aside(other).empty()) << "today's data of replica " << other;
    EXPECT_EQ(apply(shown["token"]).status, 2) << "the plan is carried out";
}

// The db that was set aside lacks the checksum of a snapshot.
TEST_F(Restore, CanBeUndoneWithTheDataThatItSetAside) {
    begin(1);
    ASSERT_EQ(apply(plan()["token"]).status, 0);
    expect_restored();
    const fs::path former = cluster().volume(0) / "set-aside" / cluster().set_aside(0).front();
    const Ran shown =
        cluster().command({"restore", "plan", former / "member/snap/db", "--output", "json"});
    ASSERT_EQ(shown.status, 0) << shown.err;
    const Ran undone = apply(nlohmann::json::parse(shown.out)["token"]);
    ASSERT_EQ(undone.status, 0) << undone.err;
    expect_today();
}

// Killed while the cluster is paused: it can go on as it was, or be restored after all.
TEST_F(Restore, ThatIsKilledCanBeGivenUpOrRepeated) {
    begin(3);
    const std::string token = plan()["token"];
    Process killed({quorate_binary(), "restore", "apply", "--token", token, "--dir",
                    cluster().layout().root()},
                   dir / "apply.log");
    ASSERT_TRUE(test::eventually(
        [&] {
            const auto desired = machine::read_desired(cluster().layout().desired());
            return desired && *desired && (*desired)->replicas == 0;
        },
        std::chrono::milliseconds(1)));
    killed.kill();
    const nlohmann::json seen = cluster().status()["interrupted"];
    EXPECT_NE(seen["reached"].get<std::string>().find("paused"), std::string::npos) << seen;
    cluster().await("the end of the agents", [&] {
        return cluster().agent_pid(0) == 0 && cluster().agent_pid(1) == 0 &&
               cluster().agent_pid(2) == 0;
    });
    cluster().scale(3);
    cluster().await_steady(3);
    expect_today();

    const Ran done = type(seen["go_on"]);
    ASSERT_EQ(done.status, 0) << done.err;
    expect_restored();
    EXPECT_TRUE(cluster().status()["interrupted"].is_null());
}

struct LongRestore : Restore {};  // only `tools/test --long`: as one kill

TEST_F(LongRestore, WhereverItIsKilledBringsOneContentOrTheOther) {
    begin(1);
    const auto began = std::chrono::steady_clock::now();
    ASSERT_EQ(apply(plan()["token"]).status, 0);
    const std::chrono::duration<double> whole = std::chrono::steady_clock::now() - began;
    std::mt19937 random{std::random_device{}()};
    std::uniform_real_distribution<> part(0, 1);
    for (int round = 0; round < 60; ++round) {
        change_objects();
        const std::string token = plan()["token"];
        const auto moment = whole * part(random);
        SCOPED_TRACE("killed after " + std::to_string(moment.count()) + " s");
        Process killed({quorate_binary(), "restore", "apply", "--token", token, "--dir",
                        cluster().layout().root()},
                       dir / "apply.log");
        std::this_thread::sleep_for(moment);  // any moment, also one that no event announces
        killed.kill();
        const nlohmann::json seen = cluster().status()["interrupted"];
        const bool gives_up = seen.is_object() && round % 2 == 0 && seen["go_back"] != "";
        if (seen.is_object()) {
            SCOPED_TRACE(seen);
            const Ran typed = type(seen[gives_up ? "go_back" : "go_on"]);
            EXPECT_EQ(typed.status, 0) << typed.err;
        }
        cluster().await_steady(1);
        EXPECT_TRUE(cluster().status()["interrupted"].is_null());
        // Without an interrupted restore it had not begun, or was over but for the start.
        if (gives_up || (seen.is_null() && get("/registry/pods/a") == "now"))
            expect_today();
        else
            expect_restored();
        if (HasFailure()) return;
    }
}

// The machine stopped while the data of replica 0 was being replaced.
TEST_F(Restore, OfStoppedReplicasIsRepeatedBeforeTheyStart) {
    begin(3);
    const std::string token = plan()["token"];
    cluster().stop_all();
    std::ofstream(cluster().layout().cluster() / "from-snapshot");
    const Ran up = run({quorate_binary(), "up", "--detach", "--dir", cluster().layout().root()});
    EXPECT_EQ(up.status, 2);
    EXPECT_NE(up.err.find("quorate restore apply --token " + token), std::string::npos) << up.err;
    const Ran done = apply(token);
    ASSERT_EQ(done.status, 0) << done.err;
    cluster().start();
    cluster().await_steady(3);
    expect_restored();
}

}  // namespace
}  // namespace quorate::e2e
