// "What it promises" in README.md, on real etcd.
#include <csignal>

#include "tests/e2e/readme/readme.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct Promise : Readme {
    static void copy(const fs::path& from, const fs::path& to) {
        ASSERT_EQ(run({"cp", "--archive", from, to}).status, 0);
    }
    void while_suspended(int replica, const std::function<void()>& action) {
        const std::vector<pid_t> pids = cluster().suspend({replica});
        cluster().await("the failure in the status",
                        [&] { return !cluster().member(replica).value("ready", true); });
        action();
        for (const pid_t pid : pids)
            ::kill(pid, SIGCONT);
    }
    void destroy(const std::vector<int>& replicas) {
        cluster().while_dead(replicas, [&] {
            for (const int replica : replicas)
                fs::remove_all(cluster().volume(replica));
        });
    }
};

// README: Membership changes one member at a time
TEST_F(Promise, ASecondLearnerIsAddedOnlyAfterTheFirstVotes) {
    form_of(1);
    must({"scale", "3", "--wait"});
    Words commands = membership_commands();
    std::erase(commands, "compare");
    commands.erase(std::unique(commands.begin(), commands.end()), commands.end());
    EXPECT_EQ(commands, (Words{"add", "promote", "add", "promote"}));
}

// README: Membership changes one member at a time
TEST_F(Promise, AMemberStaysWhileTheOthersWouldHaveNoQuorumWithoutIt) {
    const auto ids = form({.replicas = 3, .set = {"grace_period=10m"}}, 1).member_ids(3);
    while_suspended(1, [&] {
        cluster().scale(2);
        EXPECT_TRUE(writer().goes_on(100));
        EXPECT_EQ(cluster().member_ids(3), ids);
    });
    cluster().await_steady(2);
}

// README: Swapped and cloned volumes are detected
TEST_F(Promise, ACloneOfAnotherReplicasVolumeIsSetAside) {
    const std::string id = form().member_id(1);
    cluster().stop_all();
    fs::remove_all(cluster().volume(2));
    copy(cluster().volume(1), cluster().volume(2));
    cluster().start();
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
    EXPECT_EQ(cluster().record().epoch, Epoch{1});
    EXPECT_TRUE(cluster().has_set_aside(2, "other-replica"));
    EXPECT_EQ(cluster().member_id(1), id) << "the original goes on";
}

// README: Swapped and cloned volumes are detected
TEST_F(Promise, AVolumeRolledBackToAnOlderCopyIsSetAside) {
    const std::string id = form().member_id(1);
    const fs::path older = cluster().layout().home() / "older";
    cluster().while_dead({1}, [&] { copy(cluster().volume(1), older); });
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_id(1), id) << "the copy alone changes nothing";
    EXPECT_TRUE(writer().goes_on());
    cluster().while_dead({1}, [&] {
        fs::remove_all(cluster().volume(1));
        fs::rename(older, cluster().volume(1));
    });
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    EXPECT_TRUE(cluster().has_set_aside(1, "rolled-back"));
    EXPECT_TRUE(writer().goes_on());
}

// README: Unusable data is set aside
TEST_F(Promise, AnUnusableDatabaseIsKeptByteForByte) {
    const std::string id = form().member_id(1);
    const std::string garbage(65'536, 'x');
    cluster().while_dead(
        {1}, [&] { std::ofstream(cluster().volume(1) / "etcd/member/snap/db") << garbage; });
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    EXPECT_TRUE(std::ranges::any_of(
        fs::recursive_directory_iterator(cluster().volume(1) / "set-aside"), [&](const auto& file) {
            return file.path().filename() == "db" && text_of(file.path()) == garbage;
        }));
}

// README: A learner is promoted only when its content matches
TEST_F(Promise, ALearnerIsComparedBeforeItIsPromoted) {
    // No periodic comparison comes in between.
    form({.replicas = 1, .set = {"hash_check_period=1h"}});
    must({"scale", "2", "--wait"});
    const Words commands = membership_commands();
    const Words expected{"add", "compare", "promote"};
    EXPECT_FALSE(std::ranges::search(commands, expected).empty())
        << testing::PrintToString(commands);
}

// README: An empty disk never starts a second cluster
TEST_F(Promise, ThreeEmptyVolumesStartNoEtcd) {
    form();
    stop_writing_and_settle(3);
    cluster().stop_all();
    for (const int replica : {0, 1, 2})
        fs::rename(cluster().volume(replica), scratch / std::to_string(replica));
    cluster().start();
    cluster().await("parked");
    for (const int replica : {0, 1, 2})
        EXPECT_FALSE(fs::exists(cluster().volume(replica) / "etcd/member")) << replica;

    // With its volumes back, the cluster has every write.
    cluster().stop_all();
    for (const int replica : {0, 1, 2}) {
        fs::remove_all(cluster().volume(replica));
        fs::rename(scratch / std::to_string(replica), cluster().volume(replica));
    }
    cluster().start();
    cluster().await_steady(3);
}

// README: Stopping a replica is not a scale-down
TEST_F(Promise, SigtermOfAnAgentNeverRemovesItsMember) {
    const auto ids = form().member_ids(3);
    for (const int replica : {2, 0}) {
        const pid_t before = cluster().agent_pid(replica);
        cluster().signal_agent(replica, SIGTERM);
        cluster().await("another agent", [&] {
            const pid_t now = cluster().agent_pid(replica);
            return now != 0 && now != before;
        });
        cluster().await_steady(3);
        EXPECT_EQ(cluster().member_ids(3), ids);
        EXPECT_TRUE(writer().goes_on());
    }
}

// README: A restore or a rolling restart
TEST_F(Promise, ARollingRestartEndsWithoutItsCommandAndDespiteAKilledAgent) {
    form_of(3);
    begin({"set", "snapshot_count=777"}).kill();
    cluster().signal_agent(await_first_restart(), SIGKILL);
    EXPECT_EQ(await_end(3), OperationStage::done);
    EXPECT_EQ(running_with("--snapshot-count=777", 3), 3);
}

// README: A restore or a rolling restart
TEST_F(Promise, APlannedRestartWaitsUntilTheQuorumCanSpareTheMember) {
    form({}, 1);
    while_suspended(1, [&] {
        const std::pair before(cluster().etcd_pid(0), cluster().etcd_pid(2));
        begin({"set", "snapshot_count=777"}).kill();
        EXPECT_TRUE(writer().goes_on(100));
        EXPECT_EQ(std::pair(cluster().etcd_pid(0), cluster().etcd_pid(2)), before);
    });
    EXPECT_EQ(await_end(3), OperationStage::done);
}

// README: With [`repairs=ask`]
TEST_F(Promise, ARepairWaitsForItsApproval) {
    const std::string id = form({}, 1).member_id(2);
    must({"set", "repairs=ask"});
    destroy({2});
    nlohmann::json repairs;
    cluster().await("a repair that waits", [&] {
        repairs = json_of({"repair", "plan"})["repairs"];
        return !repairs.empty();
    });
    EXPECT_TRUE(writer().goes_on(100));
    EXPECT_EQ(cluster().member_id(2), id);
    must({"repair", "apply", "--approve", repairs[0]["id"]});
    EXPECT_NE(cluster().member_id(2), id);
}

// README: A forced rebuild needs your approval
TEST_F(Promise, ARebuildWaitsForItsTokenAndRepeatsNoRevision) {
    form();
    stop_writing_and_settle(3);
    destroy({1, 2});
    cluster().await("parked");
    EXPECT_EQ(cluster().record().epoch, Epoch{1});
    // The token of a plan changes when the record learns of a loss.
    cluster().await("both losses in the record, and a plan", [&] {
        const Ran plan = cluster().command({"recover", "plan", "--output", "json"});
        if (plan.status != 0) return false;
        const ClusterRecord record = cluster().record();
        return std::ranges::count(record.replicas, VolumeClaim::holding,
                                  [](const auto& entry) { return entry.second.claim; }) == 1;
    });
    must({"recover", "apply", "--approve", json_of({"recover", "plan"})["plan_id"]});
    cluster().await("the next epoch", [&] { return cluster().record().epoch == Epoch{2}; });
    cluster().await_steady(3);
    EXPECT_GT(cluster().put("after", "the loss"), writer().newest());
}

}  // namespace
}  // namespace quorate::e2e
