// Copies of a running cluster's directories, as backups make them: volumes are restored from a
// copy, and commands are run on one.
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <vector>

#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct Copies : Lifecycle {
    // Everything holds still meanwhile, as for a snapshot of the volumes.
    void copy(const std::vector<fs::path>& from) {
        const std::vector<pid_t> pids = cluster().suspend({0, 1, 2});
        for (const fs::path& directory : from)
            EXPECT_EQ(run({"cp", "-a", directory, copies.path()}).status, 0);
        for (const pid_t pid : pids)
            ::kill(pid, SIGCONT);
    }
    Ran on_the_copy(const std::vector<std::string>& words) {
        std::vector<std::string> all{quorate_binary()};
        all.insert(all.end(), words.begin(), words.end());
        all.insert(all.end(), {"--dir", copies / cluster().layout().home().filename()});
        return run(all);
    }

    // Until a rebuild is ordered, the cluster may heal by itself, or a replica may report late and
    // change the token.
    void recover() {
        cluster().await("a rebuild or a quorum", [&] {
            const Ran ran = cluster().command({"recover", "plan", "--output", "json"});
            if (ran.status != 0) return cluster().status()["phase"] == "steady";
            const auto plan = nlohmann::json::parse(ran.out);
            return cluster()
                       .command(
                           {"recover", "apply", "--approve", plan["plan_id"].get<std::string>()})
                       .status == 0;
        });
    }

    void await_backup_of(const std::string& last) {
        fs::remove(copies / "got.db");
        cluster().await("the backup of that write", [&] {
            return run({quorate_binary(), "backup", "get", store, "--revision", last, "--to",
                        copies / "got.db"})
                       .status == 0;
        });
    }
    // Returns the revision of a write that only the backup has.
    std::string go_back_behind_the_backup(int writes = 1) {
        form();
        fs::create_directory(store);
        EXPECT_EQ(cluster().command({"backup", "enable", store}).status, 0);
        stop_writing_and_settle(3);
        const fs::path home = cluster().layout().home();
        cluster().stop_all();
        EXPECT_EQ(run({"cp", "-a", home, copies / "earlier"}).status, 0);
        cluster().start();
        cluster().await_steady(3);
        std::string last;
        for (int i = 0; i < writes; ++i)
            last = std::to_string(cluster().put("later", "value").value);
        await_backup_of(last);
        cluster().stop_all();
        for (const int i : {0, 1, 2}) {
            const fs::path server = cluster().server(i).root();
            fs::remove_all(server);
            EXPECT_EQ(run({"cp", "-a", copies / "earlier" / server.filename(), server}).status, 0);
        }
        return last;
    }
    // Returns the snapshot with the lost writes, as the status names it.
    std::string start_while_the_store_is_away() {
        go_back_behind_the_backup(20);
        fs::rename(store, store + "-away");
        cluster().start();
        cluster().await_steady(3);
        fs::rename(store + "-away", store);
        std::vector<std::string> printed;
        cluster().await("the offer of the backup", [&] {
            const nlohmann::json now = cluster().status();
            for (const auto& problem : now["problems"])
                if (problem["what"].get<std::string>().starts_with("the cluster went back"))
                    problem["command"].get_to(printed);
            return !printed.empty();
        });
        return printed.at(3);
    }
    void restore_the_backup(std::vector<std::string> words = {}) {
        words.insert(words.begin(), {"restore", "plan", store, "--output", "json"});
        const Ran planned = cluster().command(words);
        const std::string id = nlohmann::json::parse(planned.out)["plan_id"];
        ASSERT_EQ(cluster().command({"restore", "apply", "--approve", id}).status, 0);
        EXPECT_EQ(std::get<std::vector<std::string>>(
                      cluster().serving_client()->keys("later", seconds(30)))
                      .size(),
                  1U);
    }

    TempDir copies;
    const std::string store = copies / "store";
};

// The two of them are a quorum, and neither the record nor another agent remembers the newest
// writes. Only the log of replica 1 shows that a quorum once had more.
TEST_F(Copies, OfTwoVolumesThatComeBackTogetherOverwriteNoNewerOne) {
    form();
    copy({cluster().volume(0), cluster().volume(2)});
    EXPECT_TRUE(writer().goes_on(50));
    stop_writing_and_settle(3);  // what only the lost volumes held is lost
    cluster().kill_everything();
    for (const int i : {0, 2}) {
        fs::remove_all(cluster().volume(i));
        EXPECT_EQ(
            run({"cp", "-a", copies / cluster().volume(i).filename(), cluster().volume(i)}).status,
            0);
    }
    cluster().start();
    // Replica 1 may also bring one of them up to date before the other one starts.
    bool is_parked = false;
    cluster().await("a quorum or the next step", [&] {
        const nlohmann::json now = cluster().status();
        if (!now.is_object()) return false;
        is_parked =
            now["parked"].dump().find("run: quorate recover plan --dir ") != std::string::npos;
        return is_parked || now["phase"] == "steady";
    });
    if (is_parked) recover();
    cluster().await_steady(3);
}

// As after a restore of all machines: the record has gone back together with the volumes.
TEST_F(Copies, ThatAreBehindTheBackupDoNotStart) {
    // Each entry of the log that the database has not applied counts as a possible revision, so a
    // backup that is ahead by one write does not show that the volumes went back.
    const std::string last = go_back_behind_the_backup(20);
    cluster().start();
    cluster().await("the offer of the backup", [&] {
        const std::string said = cluster().command({"status"}).out;
        return said.find("the backup reaches revision " + last) != said.npos &&
               said.find("quorate restore plan ") != said.npos;
    });
    restore_the_backup();
    EXPECT_GT(cluster().put("again", "value").value, std::stoll(last));
}

TEST_F(Copies, ThatStartedWhileTheStoreWasAwayAreOfferedItsWrites) {
    const std::string left = start_while_the_store_is_away();
    const std::string shown = cluster().command({"set-aside", "loss", left}).out;
    EXPECT_NE(shown.find("create     later\n"), shown.npos) << shown;
    const std::size_t revision = shown.find("--snapshot " + left + " --revision ");
    ASSERT_NE(revision, shown.npos) << shown;
    const std::string last = shown.substr(shown.find("--revision ", revision) + 11);
    restore_the_backup({"--snapshot", left, "--revision", last.substr(0, last.find(' '))});
    EXPECT_EQ(cluster().command({"wait"}).status, 0);
}

TEST_F(Copies, ThatHavePassedTheBackupAreHealthyOnlyOnceItsWritesAreGivenUp) {
    const std::string left = start_while_the_store_is_away();
    Revision last;
    for (int i = 0; i < 40; ++i)
        last = cluster().put("since", "value");
    await_backup_of(std::to_string(last.value));
    EXPECT_FALSE(cluster().command({"status"}).out.starts_with("healthy"));
    ASSERT_EQ(cluster().command({"backup", "prune", store, "--keep", "last=1", "--force"}).status,
              0);
    EXPECT_EQ(cluster().command({"set-aside", "loss", left, "--restore"}).status, 0);
    EXPECT_EQ(
        std::get<std::vector<std::string>>(cluster().serving_client()->keys("later", seconds(30)))
            .size(),
        1U);
    ASSERT_EQ(cluster().command({"set-aside", "loss", left, "--accept"}).status, 0);
    EXPECT_EQ(cluster().command({"wait"}).status, 0);
}

TEST_F(Copies, ThatAreBehindTheBackupAreRebuiltFromOnlyAfterAWarning) {
    const std::string last = go_back_behind_the_backup();
    for (const int i : {1, 2})
        fs::remove_all(cluster().volume(i));
    cluster().start();
    std::string plan;
    cluster().await("a plan", [&] {
        plan = cluster().command({"recover", "plan"}).out;
        return plan.find("recover apply") != plan.npos;
    });
    ASSERT_NE(plan.find("WILL BE LOST. The backup reaches revision " + last), plan.npos) << plan;

    fs::rename(store, store + "-away");
    plan = cluster().command({"recover", "plan"}).out;
    EXPECT_NE(plan.find("the backup may have more, and was not compared"), plan.npos) << plan;
    fs::rename(store + "-away", store);

    restore_the_backup();
}

TEST_F(Copies, TakeNoCommandsForTheOriginal) {
    form();
    std::vector<pid_t> before;
    for (int i = 0; i < 3; ++i)
        before.push_back(cluster().agent_pid(i));
    copy({cluster().layout().home()});
    const Ran down = on_the_copy({"down"});
    EXPECT_EQ(down.status, 0) << down.err;
    EXPECT_NE(down.out.find("nothing was running"), std::string::npos) << down.out;
    EXPECT_NE(on_the_copy({"up", "--detach"}).status, 0) << "its ports are in use";
    for (int i = 0; i < 3; ++i)
        EXPECT_EQ(cluster().agent_pid(i), before.at(static_cast<std::size_t>(i)));
    EXPECT_TRUE(writer().goes_on());
}

}  // namespace
}  // namespace quorate::e2e
