// A running cluster goes back to a snapshot: what the plan says happens, today's data is set aside,
// and wherever its command or an agent is killed, all replicas end with one content or the other.
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <nlohmann/json.hpp>
#include <random>
#include <thread>

#include "adapters/seed/private_etcd.hpp"
#include "tests/e2e/support/lifecycle.hpp"
#include "tests/support/seed.hpp"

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
        form({.replicas = replicas, .set = {}, .lone_etcd = true});
        wrap_restore_tool();
        stop_writing_and_settle(replicas);
        for (const char* pod : {"a", "b", "c"})
            put(std::string("/registry/pods/") + pod, "then");
        fs::create_directory(store);
        ASSERT_EQ(cluster().command({"backup", "create", store}).status, 0);
        change_objects();
    }
    // While the file `held` exists, etcd's tool waits, and so the restore stays open.
    void wrap_restore_tool() {
        const auto tool = agent::restore_tool(etcd_release()->etcd, etcd_release()->version);
        const fs::path wrapper = cluster().etcd().parent_path() / "etcdutl";
        std::ofstream(wrapper) << "#!/bin/sh\nwhile [ -e " << held
                               << " ]; do sleep 0.05; done\nexec " << tool.value() << " \"$@\"\n";
        fs::permissions(wrapper, fs::perms::owner_all);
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
        return cluster().command({"restore", "apply", "--approve", token});
    }
    Cluster::Words apply_words(const std::string& token) {
        return {quorate_binary(),         "restore", "apply", "--approve", token, "--dir",
                cluster().layout().home()};
    }
    bool restore_runs() {
        const auto operation = cluster().record().operation;
        return operation && !has_ended(*operation);
    }
    void await_request() {
        cluster().await("the request in the record", [&] { return restore_runs(); });
    }
    void await_end(int replicas) {
        cluster().await("the end of the restore", [&] { return !restore_runs(); });
        cluster().await_steady(replicas);
    }
    void await_no_copies() {
        cluster().await("the deletion of the copies", [&] {
            return fs::is_empty(cluster().volume(0) / "restoring") &&
                   fs::is_empty(cluster().volume(0) / "restore-uploads");
        });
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
    const fs::path held = dir / "held";
};

TEST_F(Restore, DoesWhatItsPlanSays) {
    begin(3);
    const nlohmann::json shown = plan();
    const nlohmann::json pods = {{"back", 1}, {"lost", 0}, {"older", 1}};
    const nlohmann::json widgets = {{"back", 0}, {"lost", 1}, {"older", 0}};
    EXPECT_EQ(shown["changes"], (nlohmann::json{{"pods", pods}, {"widgets.example.com", widgets}}));
    const Ran listed = run({quorate_binary(), "backup", "list", store, "--output", "json"});
    EXPECT_EQ(shown["at_us"], nlohmann::json::parse(listed.out)[0]["taken_at_us"]);
    EXPECT_GT(shown["takes"]["away_us"], 0);
    EXPECT_GT(shown["takes"]["whole_us"], shown["takes"]["away_us"]);
    EXPECT_EQ(apply("0123456789ab").status, 5);
    expect_today();

    const Ran done = apply(shown["plan_id"]);
    ASSERT_EQ(done.status, 0) << done.err;
    cluster().await_steady(3);
    expect_restored();
    EXPECT_GT(cluster().serving_client()->status(seconds(30)).revision.value,
              shown["served_revision"].get<std::int64_t>())
        << "no client may see a revision twice";
    EXPECT_TRUE(cluster().has_set_aside(0, "replaced-by-restore"));
    for (const int other : {1, 2})
        EXPECT_FALSE(cluster().set_aside(other).empty()) << "today's data of replica " << other;
    EXPECT_NE(apply(shown["plan_id"]).out.find("carried out already"), std::string::npos);
    await_no_copies();
}

// The db that was set aside lacks the checksum of a snapshot.
TEST_F(Restore, CanBeUndoneWithTheDataThatItSetAside) {
    begin(1);
    ASSERT_EQ(apply(plan()["plan_id"]).status, 0);
    expect_restored();
    const fs::path former = cluster().volume(0) / "set-aside" / cluster().set_aside(0).front();
    const Ran shown =
        cluster().command({"restore", "plan", former / "member/snap/db", "--output", "json"});
    ASSERT_EQ(shown.status, 0) << shown.err;
    const Ran undone = apply(nlohmann::json::parse(shown.out)["plan_id"]);
    ASSERT_EQ(undone.status, 0) << undone.err;
    expect_today();
}

TEST_F(Restore, EndsWithoutItsCommandAlsoWhenItsSeedIsKilled) {
    begin(3);
    std::ofstream{held};
    Process killed(apply_words(plan()["plan_id"]), dir / "apply.log");
    await_request();
    killed.kill();
    cluster().kill_agent(0);
    fs::remove(held);
    await_end(3);
    expect_restored();
}

TEST_F(Restore, IsOnlyWatchedWhenItsCommandIsRepeated) {
    begin(1);
    std::ofstream{held};
    const std::string token = plan()["plan_id"];
    Process first(apply_words(token), dir / "first.log");
    await_request();
    Process second(apply_words(token), dir / "second.log");
    cluster().await("the second command to watch", [&] {
        return text_of(dir / "second.log").find("running already") != std::string::npos;
    });
    fs::remove(held);
    await_end(1);
    EXPECT_EQ(cluster().record().epoch, Epoch{2});
}

TEST_F(Restore, ThatIsAbortedLeavesTodaysDataAndCanBeRepeated) {
    begin(1);
    std::ofstream{held};
    const std::string token = plan()["plan_id"];
    Process watching(apply_words(token), dir / "apply.log");
    await_request();
    const Ran aborted = cluster().command({"abort"});
    ASSERT_EQ(aborted.status, 0) << aborted.err;
    await_no_copies();
    expect_today();
    fs::remove(held);
    const Ran done = apply(token);
    ASSERT_EQ(done.status, 0) << done.err;
    expect_restored();
}

TEST_F(Restore, IsRefusedWhileNoAgentIsMeantToRun) {
    begin(1);
    const std::string token = plan()["plan_id"];
    cluster().scale(0);
    const Ran paused = apply(token);
    EXPECT_EQ(paused.status, 5);
    EXPECT_NE(paused.err.find("paused"), std::string::npos) << paused.err;
    cluster().stop_all();
    const Ran stopped = apply(token);
    EXPECT_EQ(stopped.status, 3);
    EXPECT_NE(stopped.err.find("quorate up"), std::string::npos) << stopped.err;
    cluster().use_replicas(1);
    cluster().start();
    cluster().await_steady(1);
    expect_today();
}

class LongRestore : public Restore {
  protected:
    // Calls `disturb` at 20 random moments, each of another restore of three replicas.
    void at_random_moments(const std::function<void(Process& command, int replica)>& disturb) {
        begin(3);
        const auto began = std::chrono::steady_clock::now();
        ASSERT_EQ(apply(plan()["plan_id"]).status, 0);
        const std::chrono::duration<double> whole = std::chrono::steady_clock::now() - began;
        std::mt19937 random{test::seed()};
        for (int round = 0; round < 20 && !HasFailure(); ++round) {
            change_objects();
            const ClusterRecord before = cluster().record();
            // Most steps are at the beginning; the rest of the time, learners join.
            const double part = std::uniform_real_distribution<>(0, 1)(random);
            const auto moment = whole * part * part * part;
            const int replica = round % 2 == 0 ? 0 : 1 + round / 2 % 2;
            SCOPED_TRACE(testing::Message()
                         << "after " << moment.count() << " s, replica " << replica);
            Process command(apply_words(plan()["plan_id"]), dir / "apply.log");
            std::this_thread::sleep_for(moment);  // any moment, also one that no event announces
            disturb(command, replica);
            cluster().put("/barrier", "");  // gives a request that is on its way time to arrive
            await_end(3);
            expect_one_content(before);
        }
    }
    void expect_one_content(const ClusterRecord& before) {
        const ClusterRecord after = cluster().record();
        const bool was_accepted = after.operation->id != before.operation->id;
        EXPECT_EQ(after.operation->stage, OperationStage::done) << after.operation->failure;
        EXPECT_EQ(after.epoch.value, before.epoch.value + (was_accepted ? 1 : 0));
        for (const int replica : {0, 1, 2})
            EXPECT_EQ(std::get<std::optional<std::string>>(
                          cluster().client(replica)->get("/registry/pods/a", seconds(30))),
                      was_accepted ? "then" : "now");
    }
    void restore_without_quorum(int replicas) {
        const nlohmann::json shown = plan();
        EXPECT_EQ(shown["without_quorum"], true);
        const Ran done = apply(shown["plan_id"]);
        ASSERT_EQ(done.status, 0) << done.err << cluster().picture();
        cluster().await_steady(replicas);
        expect_restored();
    }
};

TEST_F(LongRestore, EndsByItselfWhereverItsCommandIsKilled) {
    at_random_moments([](Process& command, int) { command.kill(); });
}

TEST_F(LongRestore, EndsByItselfWhereverAnAgentIsKilled) {
    at_random_moments([&](Process& command, int replica) {
        cluster().signal_agent(replica, SIGKILL);
        EXPECT_EQ(command.await_exit(), 0) << text_of(dir / "apply.log");
    });
}

TEST_F(LongRestore, RepairsAClusterThatHasLostAllVolumes) {
    begin(3);
    cluster().while_dead({0, 1, 2}, [&] {
        for (const int replica : {0, 1, 2})
            fs::remove_all(cluster().volume(replica));
    });
    cluster().await_parked();
    restore_without_quorum(3);
}

TEST_F(LongRestore, RepairsAClusterThatHasLostItsDataAndItsRecord) {
    begin(1);
    cluster().while_dead({0}, [&] {
        fs::remove(cluster().layout().record());
        fs::remove(cluster().volume(0) / "identity");
        fs::remove_all(cluster().volume(0) / "journal");
    });
    cluster().await_parked();
    restore_without_quorum(1);
}

TEST_F(LongRestore, GoesOnWithoutAMajorityThatIsSilent) {
    begin(3);
    const std::vector<pid_t> silent = cluster().suspend({0, 1});
    cluster().await("quorum-lost");
    Process command(apply_words(plan()["plan_id"]), dir / "apply.log");
    cluster().await("the next epoch", [&] { return cluster().record().epoch == Epoch{2}; });
    for (const pid_t pid : silent)
        ::kill(pid, SIGCONT);
    cluster().await_steady(3);
    expect_restored();
}

TEST_F(LongRestore, BeginsASmallerClusterAfterAllVolumesWereLost) {
    begin(3);
    cluster().stop_all();
    for (const int replica : {0, 1, 2})
        fs::remove_all(cluster().volume(replica));
    cluster().use_replicas(1);
    cluster().start({"--from", store});
    cluster().await_steady(1);
    expect_restored();
}

class LongBeginning : public Restore {
  protected:
    // Calls `disturb` at 20 random moments, each of another `up --from` for three replicas.
    void at_random_moments(const std::function<void(Process& up, int replica)>& disturb) {
        begin(3);
        std::mt19937 random{test::seed()};
        std::chrono::duration<double> whole{};  // of the first round, which is not disturbed
        for (int round = 0; round <= 20 && !HasFailure(); ++round) {
            begin_again();
            const auto began = std::chrono::steady_clock::now();
            // Most steps are at the beginning; the rest of the time, learners join.
            const double part = std::uniform_real_distribution<>(0, 1)(random);
            const auto moment = whole * part * part * part;
            const int replica = round % 2 == 0 ? 0 : 1 + round / 2 % 2;
            SCOPED_TRACE(testing::Message()
                         << "after " << moment.count() << " s, replica " << replica);
            std::this_thread::sleep_for(moment);  // any moment, also one that no event announces
            if (round > 0) disturb(up_, replica);
            cluster().await_steady(3);
            if (round == 0) whole = std::chrono::steady_clock::now() - began;
            expect_restored();
            change_objects();
        }
    }

  private:
    // Returns once `up` has noted that this cluster must not begin empty.
    void begin_again() {
        const machine::Layout& layout = cluster().layout();
        cluster().stop_all();
        for (const int replica : {0, 1, 2})
            fs::remove_all(cluster().volume(replica));
        up_ = Process({quorate_binary(), "up", "--dir", layout.home(), "--from", store},
                      dir / "up.log");
        const auto has_begun = [&] {
            return fs::exists(layout.cluster() / "beginning") || fs::exists(cluster().volume(0));
        };
        EXPECT_TRUE(eventually(has_begun, std::chrono::milliseconds(2))) << text_of(dir / "up.log");
    }

    Process up_;  // keeps the last cluster running for the checks at the end
};

// `up` is also what runs the agents, so it must be started again.
TEST_F(LongBeginning, GoesOnAtTheNextUpWhereverItsCommandIsKilled) {
    at_random_moments([&](Process& up, int) {
        up.kill();
        Ran again = cluster().command({"up", "--detach"});
        if (again.err.find("retry with --from") != std::string::npos)
            again = cluster().command({"up", "--detach", "--from", store});
        ASSERT_EQ(again.status, 0) << again.err;
    });
}

TEST_F(LongBeginning, EndsByItselfWhereverAnAgentIsKilled) {
    at_random_moments([&](Process&, int replica) {
        cluster().await("the agent", [&] { return cluster().agent_pid(replica) != 0; });
        cluster().signal_agent(replica, SIGKILL);
    });
}

}  // namespace
}  // namespace quorate::e2e
