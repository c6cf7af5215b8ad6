// Case 4: processes die or are stopped, and return.
#include <csignal>
#include <fstream>
#include <thread>

#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

struct Death : Lifecycle {
    // A process that only died has lost nothing, so its member stays the same.
    void expect_same_members(const std::vector<std::string>& ids) {
        cluster().await_steady(static_cast<int>(ids.size()));
        EXPECT_EQ(cluster().member_ids(static_cast<int>(ids.size())), ids);
        EXPECT_TRUE(writer().goes_on());
    }
    // The message with which a leader hands over. Both its sender and its receiver log it.
    std::size_t leader_transfers() {
        std::size_t times = 0;
        for (const std::uint32_t replica : {0U, 1U, 2U}) {
            const std::string log = text_of(cluster().etcd_log(replica));
            for (std::size_t at = 0; (at = log.find("MsgTimeoutNow", at)) != std::string::npos;
                 ++at)
                ++times;
        }
        return times;
    }
    // Changes each time that this agent finds its etcd serving after a start.
    std::size_t last_return_seen_by(int ordinal) {
        return text_of(cluster().agent_log(ordinal)).rfind("(P02 ");
    }
    // The timeout is long, so that etcd's own election does not come first on a busy machine.
    void crash_leaders(int rounds) {
        const auto ids = form({.set = {"election_timeout=5s"}}).member_ids(3);
        for (int round = 0; round < rounds; ++round) {
            const int leader = cluster().leader();
            const std::size_t before = leader_transfers();
            const std::size_t last_return = last_return_seen_by(leader);
            cluster().kill_etcd(leader);
            // A replica that has crashed often is not ready for a minute, although its etcd serves.
            cluster().await("its return", [&] {
                return cluster().client(leader)->status(seconds(1)).serves &&
                       last_return_seen_by(leader) != last_return;
            });
            EXPECT_TRUE(writer().goes_on());
            EXPECT_GT(leader_transfers(), before) << "round " << round;
        }
        EXPECT_EQ(cluster().member_ids(3), ids);
    }
    Cluster::Options impatient() { return {.replicas = 3, .set = {"unresponsive_after=10s"}}; }
};

TEST_F(Death, AKilledEtcdIsStartedAgain) {
    const auto ids = form().member_ids(3);
    for (const int ordinal : {cluster().leader(), 0, 2}) {
        const pid_t before = cluster().etcd_pid(ordinal);
        cluster().kill_etcd(ordinal);
        cluster().await("another etcd", [&] {
            const pid_t now = cluster().etcd_pid(ordinal);
            return now != 0 && now != before;
        });
        expect_same_members(ids);
    }
}

TEST_F(Death, TheAgentOfACrashedLeaderHandsOverInItsName) { crash_leaders(1); }

TEST_F(Death, AllKilledAtOnceComeBackWithEverything) {
    const auto ids = form().member_ids(3);
    cluster().while_dead({0, 1, 2}, [] {});
    expect_same_members(ids);
    for (const int ordinal : {0, 1, 2})
        EXPECT_TRUE(cluster().set_aside(ordinal).empty());
}

using LongDeath = Death;

TEST_F(LongDeath, EachOfTwentyCrashedLeadersHandsOver) { crash_leaders(20); }

// The members get the processor only now and then, as on a machine that is far too busy. The pauses
// grow until they are longer than a probe period.
TEST_F(LongDeath, StarvedMembersThatStillServeAreNotSuspected) {
    const auto ids = form({.set = {"probe_period=1s"}}).member_ids(3);
    const std::vector etcds{cluster().etcd_pid(0), cluster().etcd_pid(1), cluster().etcd_pid(2)};
    std::size_t before = 0;
    for (int pause_ms = 300; pause_ms <= 2'000; pause_ms += 100) {
        if (pause_ms == 1'000)
            before = cluster().said().size();  // the agents have had time to learn
        for (const pid_t etcd : etcds)
            ::kill(etcd, SIGSTOP);
        std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));  // the fault itself
        for (const pid_t etcd : etcds)
            ::kill(etcd, SIGCONT);
        ASSERT_TRUE(writer().goes_on(1));
    }
    expect_same_members(ids);
    EXPECT_EQ(cluster().said().find("-> suspect", before), std::string::npos) << cluster().said();
}

// Its etcd moves leadership before it ends, so no election has to be awaited.
TEST_F(Death, AnAgentThatIsAskedToEndHandsLeadershipOver) {
    const auto ids = form({.set = {"stop_grace=20s"}}).member_ids(3);
    const int leader = cluster().leader();
    const std::size_t before = leader_transfers();
    const pid_t agent = cluster().agent_pid(leader);
    cluster().signal_agent(leader, SIGTERM);
    cluster().await("its end", [&] { return !alive(agent); });
    cluster().await("another leader", [&] { return cluster().leader() != leader; });
    EXPECT_GT(leader_transfers(), before);
    expect_same_members(ids);
}

// The agent cannot know if this is a restart or a removal. It ends in order.
TEST_F(Death, AnAgentThatCannotLearnWhatIsDesiredStopsAsForARestart) {
    Cluster::Options options;
    options.set.insert(options.set.end(), {"grace_period=1h"});
    const auto ids = form(options).member_ids(3);
    const auto desired = cluster().server(1).desired();
    const std::string before = text_of(desired);
    const pid_t agent = cluster().agent_pid(1);
    std::ofstream(desired) << "not a number\n";
    cluster().signal_agent(1, SIGTERM);
    cluster().await("its end", [&] { return !alive(agent); });
    const std::string log = text_of(cluster().agent_log(1));
    EXPECT_NE(log.find("this stop is treated as a restart"), std::string::npos) << log;
    EXPECT_NE(log.find("exit: asked to stop"), std::string::npos) << log;
    std::ofstream(desired) << before;
    expect_same_members(ids);
}

TEST_F(Death, UpAndAllKilledThenUpAgain) {
    const auto ids = form().member_ids(3);
    cluster().kill_everything();
    cluster().start();
    expect_same_members(ids);
}

TEST_F(Death, UpEndsWhenItsDirectoryIsDeleted) {
    Cluster deleted({.replicas = 1, .set = {}});
    deleted.await_steady(1);
    const pid_t agent = deleted.agent_pid(0);
    const pid_t etcd = deleted.etcd_pid(0);
    const std::filesystem::path root = deleted.layout().home();
    std::error_code error;
    // The agent may write a file meanwhile.
    deleted.await("the deletion", [&] {
        std::filesystem::remove_all(root, error);
        return !error;
    });
    deleted.await("the end of all",
                  [&] { return !alive(agent) && !alive(etcd) && processes_about(root).empty(); });
}

TEST_F(Death, AReplicaThatStandsStillBeyondTheLimitIsReplacedAndComesBack) {
    form(impatient());
    const int ordinal = cluster().leader();
    const std::string id = cluster().member_id(ordinal);
    const auto pids = cluster().suspend({ordinal});
    cluster().await("its removal", [&] {
        const ClusterRecord record = cluster().record();
        return record.replicas.find(Ordinal{static_cast<std::uint32_t>(ordinal)})
                   ->member_id.value == 0;
    });
    for (const pid_t pid : pids)
        ::kill(pid, SIGCONT);
    cluster().await_replaced(ordinal, id);
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
}

TEST_F(Death, AnEtcdThatStandsStillBeyondTheLimitIsReplacedByItsAgent) {
    form(impatient());
    const std::string id = cluster().member_id(1);
    ::kill(cluster().etcd_pid(1), SIGSTOP);
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
}

}  // namespace
}  // namespace quorate::e2e
