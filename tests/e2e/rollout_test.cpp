// The rolling restart behind `set`, `upgrade` and the CA rotation, while a client writes. It needs
// no command once it is requested, and a configuration that does not start is taken back.
#include <signal.h>

#include <fstream>
#include <random>
#include <thread>

#include "adapters/pki/ca.hpp"
#include "tests/e2e/support/rolling_restart.hpp"
#include "tests/support/seed.hpp"

namespace quorate::e2e {
namespace {

TEST_F(RollingRestart, IsLeftOutOnlyIfEveryReplicaRunsTheWantedEtcd) {
    form_of(1);
    const Words back{"upgrade", "--etcd", cluster().etcd()};
    EXPECT_TRUE(says(cluster().command(back).out, "no replica needs a restart"));
    must({"upgrade", "--etcd", marked_etcd(), "--replica", "0"});
    must(back);
    EXPECT_EQ(running_with("--max-wals=77", 1), 0);
}

// vCluster restarts the pod that stays right after a scale-down, and a planned stop may end in a
// kill.
TEST_F(RollingRestart, OfTheLastMemberNeedsNoWriteAfterTheRemovalOfTheOther) {
    form_of(2);
    writer().stop();
    cluster().scale(1);
    cluster().await("the removal", [&] {
        const ClusterRecord record = cluster().record();
        const ReplicaEntry* other = record.replicas.find(Ordinal{1});
        return other == nullptr || other->member_id == MemberId{};
    });
    cluster().kill_etcd(0);
    cluster().await("a write", [&] {
        return cluster().client(0)->put("after", "the kill", seconds(5)).index() == 0;
    });
    EXPECT_EQ(cluster().record().epoch, Epoch{1}) << "it needed a rebuild";
}

TEST_F(RollingRestart, NamesAnEtcdProgramThatIsGoneInPlaceOfTheLastExit) {
    form({.replicas = 1, .set = {}, .lone_etcd = true});
    writer().stop();
    std::filesystem::rename(cluster().etcd(), scratch / "etcd");
    cluster().kill_etcd(0);
    const auto is_named = [&] {
        return says(cluster().command({"status"}).out,
                    "next step: make " + cluster().etcd().string() + " a working etcd");
    };
    cluster().await("the program in the status", is_named);
    std::filesystem::rename(scratch / "etcd", cluster().etcd());
    cluster().await_steady(1);
    EXPECT_FALSE(is_named());
}

TEST_F(RollingRestart, KeepsEachSettingForLaterStarts) {
    form_of(1);
    must({"set", "quota=3GiB"});
    must({"set", "snapshot_count=777"});
    cluster().stop_all();
    cluster().start();
    cluster().await_steady(1);
    EXPECT_EQ(running_with("--quota-backend-bytes=3221225472", 1), 1);
    EXPECT_EQ(running_with("--snapshot-count=777", 1), 1);
    EXPECT_TRUE(std::filesystem::is_empty(cluster().layout().cluster() / "generations"));
}

TEST_F(RollingRestart, IsNotBegunForWhatIsWrongOrNeedsNone) {
    form_of(1);
    for (const char* wrong : {"qouta=4GiB", "quota=4", "probe_period=1h", "backup_keep=7d",
                              "etcd_arguments=--no-such-flag", "quota"}) {
        const Ran ran = cluster().command({"set", "snapshot_count=777", wrong});
        EXPECT_EQ(ran.status, 2) << wrong;
        EXPECT_EQ(std::ranges::count(ran.err, '\n'), 1) << ran.err;
    }
    must({"set", "snapshot_count=10000", "grace_period=31s"});
    EXPECT_TRUE(says(cluster().command({"set"}).out, "31s"));
    EXPECT_FALSE(cluster().record().operation);
}

using LongRollingRestart = RollingRestart;

// etcd reads this value only when it starts its server.
TEST_F(LongRollingRestart, TakesBackASettingThatDoesNotStart) {
    form_of(3);
    const Ran ran = cluster().command({"set", "etcd_arguments=--auto-compaction-retention=soon"});
    EXPECT_EQ(ran.status, 1);
    EXPECT_TRUE(says(ran.err, "soon")) << ran.err;
    EXPECT_EQ(await_end(3), OperationStage::failed);
    EXPECT_EQ(running_with("soon", 3), 0);
}

// With this flag etcd 3.4 still serves reads. etcd 3.6 does not serve at all.
TEST_F(LongRollingRestart, TakesBackASettingThatOnlyBlocksWrites) {
    form({.replicas = 3, .set = {}, .etcd = "3.4"});
    const Ran ran = cluster().command({"set", "etcd_arguments=--max-request-bytes=10"});
    EXPECT_EQ(ran.status, 1);
    EXPECT_TRUE(says(ran.err, "request is too large")) << ran.err;
    EXPECT_EQ(await_end(3), OperationStage::failed);
    EXPECT_EQ(running_with("max-request-bytes=10", 3), 0);
}

TEST_F(LongRollingRestart, TakesBackAnEtcdThatNeverServesAndKeepsItsMember) {
    form_of(3);
    const auto ids = cluster().member_ids(3);
    const std::string mute = etcd_after("exec sleep infinity");
    EXPECT_EQ(cluster().command({"upgrade", "--etcd", mute}).status, 1);
    EXPECT_EQ(await_end(3), OperationStage::failed);
    EXPECT_EQ(cluster().member_ids(3), ids);
}

TEST_F(LongRollingRestart, BeginsWithAReplicaThatIsDown) {
    form_of(3);
    const std::string fails =
        "case \"$*\" in *replica-0/*) [ -e " + (scratch / "bad").string() + " ] && exit 1;; esac";
    must({"upgrade", "--etcd", etcd_after(fails), "--replica", "0"});
    std::ofstream(scratch / "bad").flush();
    cluster().kill_etcd(0);
    const Process command = begin({"upgrade", "--etcd", cluster().etcd()});
    EXPECT_EQ(await_first_restart(), 0);
    EXPECT_EQ(await_end(3), OperationStage::done);
}

TEST_F(LongRollingRestart, IsTakenBackByAbort) {
    form_of(3);
    Process command = begin({"set", "snapshot_count=777"});
    await_first_restart();
    must({"abort"});
    EXPECT_EQ(command.await_exit(), 8) << text_of(scratch / "command.log");
    EXPECT_EQ(await_end(3), OperationStage::cancelled);
    EXPECT_EQ(running_with("--snapshot-count=777", 3), 0);
}

TEST_F(LongRollingRestart, IsFollowedFromAnotherTerminal) {
    form_of(3);
    Process command = begin({"set", "snapshot_count=777"});
    cluster().await("the first step",
                    [&] { return says(text_of(scratch / "command.log"), "of 3"); });
    command.stop(SIGTERM);
    EXPECT_TRUE(says(text_of(scratch / "command.log"), "to follow: quorate wait"));
    must({"wait", "--for", "steady", "--timeout", "10m"});
    EXPECT_EQ(operation().stage, OperationStage::done);
}

TEST_F(LongRollingRestart, IsNamedInTheReportAndIsNoFault) {
    form_of(3);
    must({"set", "snapshot_count=777"});
    const std::string summary = cluster().command({"report", "--to", scratch / "page.html"}).out;
    EXPECT_TRUE(says(summary, "A rolling restart (") && says(summary, "no fault")) << summary;
}

TEST_F(LongRollingRestart, IncludesReplicasThatAreAddedMeanwhile) {
    form_of(3);
    Process command = begin({"upgrade", "--etcd", marked_etcd()});
    await_first_restart();
    cluster().scale(5);
    EXPECT_EQ(command.await_exit(), 0) << text_of(scratch / "command.log");
    cluster().await_steady(5);
    EXPECT_EQ(running_with("--max-wals=77", 5), 5);
}

TEST_F(LongRollingRestart, GoesOnAfterDownAndUp) {
    form_of(3);
    begin({"set", "snapshot_count=777"}).kill();
    await_first_restart();
    cluster().stop_all();
    cluster().start({"--set", "quota=3GiB"});
    EXPECT_EQ(await_end(3), OperationStage::done);
    EXPECT_EQ(running_with("--snapshot-count=777", 3), 3);
    EXPECT_EQ(running_with("--quota-backend-bytes=3221225472", 3), 3);
}

TEST_F(LongRollingRestart, OfACancelledCaRotationIsContinuedAsStatusSays) {
    form_of(3);
    for (const std::string flags : {"--ca", "--ca --finish"}) {
        Words rotate{"certificates", "rotate", "--ca"};
        if (says(flags, "--finish")) rotate.emplace_back("--finish");
        const Process command = begin(rotate);
        await_first_restart();
        must({"abort"});
        EXPECT_EQ(await_end(3), OperationStage::cancelled);
        cluster().await("the way to continue", [&] {
            return says(cluster().command({"status"}).out, "certificates rotate " + flags);
        });
        must(rotate);
    }
    EXPECT_TRUE(writer().goes_on());
}

// Each round kills the command and an agent, each at a random moment of the rolling restart.
struct LongKilledRollout : RollingRestart {
    static constexpr int rounds = 20;

    void run_with_kills(const Words& words) {
        Process command = begin(words);
        pause_at_random();
        command.kill();
        pause_at_random();
        cluster().signal_agent(std::uniform_int_distribution(0, 2)(random), SIGKILL);
        ASSERT_EQ(await_end(3), OperationStage::done) << operation().failure;
    }
    void pause_at_random() {
        std::this_thread::sleep_for(
            std::chrono::milliseconds(std::uniform_int_distribution(0, 4'000)(random)));
    }

    std::mt19937 random{test::seed()};
};

TEST_F(LongKilledRollout, OfSettingsEndsByItself) {
    form_of(3);
    for (int round = 0; round < rounds; ++round) {
        const std::string count = std::to_string(700 + round);
        ASSERT_NO_FATAL_FAILURE(run_with_kills({"set", "snapshot_count=" + count}));
        ASSERT_EQ(running_with("--snapshot-count=" + count, 3), 3);
    }
}

TEST_F(LongKilledRollout, OfAnUpgradeEndsByItself) {
    form_of(3);
    for (int mark = 10; mark < 10 + rounds; ++mark) {
        ASSERT_NO_FATAL_FAILURE(run_with_kills({"upgrade", "--etcd", marked_etcd(mark)}));
        ASSERT_EQ(running_with("--max-wals=" + std::to_string(mark), 3), 3);
    }
}

TEST_F(LongKilledRollout, OfACaRotationEndsByItself) {
    form_of(3);
    const auto ca = [&] { return pki::read_ca(cluster().layout().pki()).value().value(); };
    for (int round = 0; round < rounds; round += 2) {
        ASSERT_NO_FATAL_FAILURE(run_with_kills({"certificates", "rotate", "--ca"}));
        ASSERT_EQ(pki::stage_of(ca()), pki::Stage::next_signs);
        ASSERT_NO_FATAL_FAILURE(run_with_kills({"certificates", "rotate", "--ca", "--finish"}));
        const Ran again = cluster().command({"certificates", "rotate", "--ca", "--finish"});
        ASSERT_TRUE(says(again.out, "no CA rotation is under way")) << again.out << again.err;
    }
}

}  // namespace
}  // namespace quorate::e2e
