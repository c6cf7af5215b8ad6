// Replicas that answer probes and are broken all the same. None is ready, the status names the
// cause, and the command that it prints makes the cluster steady again.
#include <fcntl.h>
#include <sys/ioctl.h>

#include <csignal>
#include <fstream>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/http/client.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/process/usage.hpp"
#include "tests/e2e/support/lifecycle.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct Health : Lifecycle {
    static Cluster::Options replicas(int count, const Cluster::Words& wrapper = {}) {
        return {.replicas = count,
                .set = {"unresponsive_after=10m", "learner_stuck_after=10m"},
                .run_by = [wrapper](Cluster::Words up) {
                    up.insert(up.begin(), wrapper.begin(), wrapper.end());
                    return up;
                }};
    }
    // Null: the replica has no problem with these words.
    nlohmann::json problem(int replica, const std::string& words) {
        const nlohmann::json member = cluster().member(replica);
        if (!member.is_object()) return nullptr;
        for (const nlohmann::json& one : member.value("problems", nlohmann::json::array()))
            if (one["what"].get<std::string>().find(words) != std::string::npos) return one;
        return nullptr;
    }
    nlohmann::json await_problem(int replica, const std::string& words) {
        nlohmann::json found;
        cluster().await(words, [&] { return !(found = problem(replica, words)).is_null(); });
        return found;
    }
    void expect_not_ready(int replica) {
        EXPECT_EQ(cluster().member(replica)["ready"], false);
        EXPECT_NE(cluster().command({"wait", "--for", "steady", "--timeout", "100ms"}).status, 0);
    }
    std::string page(int replica, const std::string& path) {
        const std::string port = std::to_string(cluster().ports().pages);
        const auto answer = http::fetch(
            {.url = "http://" + Cluster::host(replica) + ":" + port + path}, seconds(30));
        return answer ? answer->body : "";
    }
    void type_command_of(const nlohmann::json& found, const std::string& before = "") {
        std::string line;
        for (const nlohmann::json& word : found["command"])
            line += (line.empty() ? "" : " ") + word.get<std::string>();
        ASSERT_NE(line, "") << found;
        cluster().await("the status to print " + line, [&] {
            return cluster().command({"status"}).out.find(": " + line + "\n") != std::string::npos;
        });
        const Ran ran = type("cd " + scratch.path().string() + "; " + before + line);
        ASSERT_EQ(ran.status, 0) << line << ": " << ran.err;
    }

    TempDir scratch;
};

TEST_F(Health, UsedUpConnectionsAreClosedByARestart) {
    form(replicas(1, {"prlimit", "--nofile=180"}));
    Writer::Clients leaked;
    nlohmann::json found;
    cluster().await("used-up connections", [&] {
        while (leaked.emplace_back(cluster().client(0))->status(seconds(1)).answers)
            continue;
        return !(found = problem(0, "used up its limit of 180 open files")).is_null();
    });
    expect_not_ready(0);
    EXPECT_EQ(page(0, "/readyz"), "not ready\n");
    EXPECT_NE(page(0, "/metrics").find("quorate_ready{replica=\"0\"} 0"), std::string::npos);
    EXPECT_TRUE(writer().goes_on()) << "its connection is older";
    type_command_of(found);
    cluster().await_steady(1);
}

// The folders stay in these cases: without them etcd exits at its next purge, within 30 s.
TEST_F(Health, DeletedDataComesBackFromTheOthers) {
    form(replicas(3));
    for (const auto& log : fs::directory_iterator(cluster().volume(1) / "etcd/member/wal"))
        fs::remove(log);
    nlohmann::json found;
    cluster().await("a command, which is offered while the others serve", [&] {
        found = problem(1, "its data is gone");
        return !found.is_null() && !found["command"].empty();
    });
    expect_not_ready(1);
    const std::string id = cluster().member_id(1);
    type_command_of(found);
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
}

TEST_F(Health, ALeaderWhoseDataIsDeletedHandsOverWhileItRuns) {
    form(replicas(3));
    const int leader = cluster().leader();
    const pid_t etcd = cluster().etcd_pid(leader);
    fs::remove(cluster().volume(leader) / "etcd/member/snap/db");
    cluster().await("another leader", [&] { return cluster().leader() != leader; });
    EXPECT_EQ(cluster().etcd_pid(leader), etcd);
}

TEST_F(Health, TheLastCopyOfDeletedDataIsRescuedFromTheRunningEtcd) {
    form(replicas(1));
    writer().stop();
    const fs::path db = cluster().volume(0) / "etcd/member/snap/db";
    cluster().client(0)->put("the last key", "", seconds(30));
    cluster().await_committed(0, "the last key");
    fs::remove(db);
    type_command_of(await_problem(0, "its data is gone"));
    expect_not_ready(0);
    cluster().stop_all();
    fs::remove_all(cluster().volume(0));
    cluster().start({"--from", scratch / "rescued.db"});
    cluster().await_steady(1);
}

TEST_F(Health, AnEtcdThatIsKilledAgainAndAgainIsNotReadyInBetween) {
    form(replicas(1));
    cluster().await("a member that serves and is not ready", [&] {
        const pid_t etcd = cluster().etcd_pid(0);
        if (etcd == 0 || page(0, "/status").find("\"ready\":true") == std::string::npos)
            return false;
        if (cluster().member(0)["ready"] == false && !problem(0, "signal 9 (").is_null())
            return true;
        ::kill(etcd, SIGKILL);
        return false;
    });
    cluster().await_steady(1);
    EXPECT_TRUE(problem(0, "signal 9").is_null());
}

TEST_F(Health, ANewMemberDoesNotWaitForTheCrashesOfTheFormerOne) {
    form(replicas(3));
    const std::string id = cluster().member_id(1);
    const auto kill_etcd = [&] {
        if (const pid_t etcd = cluster().etcd_pid(1); etcd != 0) ::kill(etcd, SIGKILL);
    };
    const auto serves = [&] { return cluster().client(1)->status(seconds(1)).serves; };
    cluster().await("a member that serves in a crash loop", [&] {
        if (!serves()) return false;
        if (!problem(1, " crashes in ").is_null()) return true;
        kill_etcd();
        return false;
    });
    fs::remove(cluster().volume(1) / "etcd/member/snap/db");
    for (const auto& log : fs::directory_iterator(cluster().volume(1) / "etcd/member/wal"))
        fs::remove(log);
    kill_etcd();
    cluster().await_replaced(1, id);
    EXPECT_EQ(problem(1, " crashes in "), nullptr);
}

TEST_F(Health, AServerStartsWithoutTheKeyOfItsCaAndGetsItBack) {
    form(replicas(1));
    const fs::path key = cluster().layout().pki() / "ca.key";
    const std::string before = text_of(key);
    cluster().stop_all();
    fs::remove(key);
    cluster().start();
    cluster().await_steady(1);
    EXPECT_EQ(text_of(key), before);
}

TEST_F(Health, ExpiredCertificatesAreRenewedOnceThatIsPossible) {
    form(replicas(1));
    const fs::path pki = cluster().layout().pki();
    // The agent would renew them at once. Its server stays, since a new one brings ca.key back.
    const pid_t server = process::running_process(cluster().layout().server_pid()).value().pid();
    ASSERT_EQ(::kill(server, SIGSTOP), 0);
    for (const pid_t pid : cluster().processes_of(0))
        ::kill(pid, SIGKILL);
    EXPECT_TRUE(pki::renew(pki, {"peer"}, clock::wall() - hours(24) * 400));
    fs::rename(pki / "ca.key", scratch / "ca.key");
    ASSERT_EQ(::kill(server, SIGCONT), 0);
    const auto found = await_problem(0, "peer.crt expired");
    expect_not_ready(0);
    EXPECT_NE(found.dump().find("ca.key"), std::string::npos) << found;
    fs::rename(scratch / "ca.key", pki / "ca.key");
    type_command_of(found);
    cluster().await_steady(1);
}

TEST_F(Health, AuthenticationGetsTheUserOfTheAgents) {
    form(replicas(1));
    const Ran enabled = type(". " + cluster().layout().client_env().string() +
                             "; etcdctl user add root:pw && etcdctl user grant-role root root && "
                             "etcdctl auth enable");
    ASSERT_EQ(enabled.status, 0) << enabled.err;
    const auto found = await_problem(0, "authentication rejects the agents");
    cluster().await("a ready member", [&] { return cluster().member(0)["ready"] == true; });
    type_command_of(found, "export ETCDCTL_PASSWORD=pw ETCDCTL_DIAL_TIMEOUT=1m; ");
    cluster().await("no problem", [&] { return problem(0, "").is_null(); });
    cluster().scale(2);
    cluster().await_steady(2);
}

Cluster::Options without_tls(int replicas, const std::string& release = {}) {
    return {.replicas = replicas, .set = {}, .etcd = release, .run_by = [](Cluster::Words up) {
                up.emplace_back("--no-tls");
                return up;
            }};
}

void enable_authentication(const Cluster& cluster) {
    const Ran enabled = type(". " + cluster.layout().client_env().string() +
                             "; etcdctl user add root:pw && etcdctl user grant-role root root && "
                             "etcdctl auth enable");
    ASSERT_EQ(enabled.status, 0) << enabled.err;
}

// From 3.6 on etcd then denies the agent even its status.
TEST(HealthWithoutTls, AuthenticationIsNoLossOfQuorum) {
    Cluster cluster(without_tls(2));
    ASSERT_NO_FATAL_FAILURE(enable_authentication(cluster));
    cluster.await("agents that are ready, or have given up", [&] {
        return cluster.member(0)["denies_agent"] == true &&
               cluster.member(1)["denies_agent"] == true &&
               (cluster.member(0)["ready"] == true ||
                cluster.command({"explain", "-v"}).out.find("C19") != std::string::npos);
    });
    EXPECT_EQ(cluster.status()["quorum_lost"], false);
    EXPECT_EQ(cluster.command({"recover", "plan"}).out.find("--approve"), std::string::npos);
    std::string status;
    cluster.await("a status that ends with the command", [&] {
        status = cluster.command({"status"}).out;
        return status.ends_with("auth disable\n");
    });
    const Ran typed =
        type("export ETCDCTL_PASSWORD=pw; " + status.substr(status.rfind(": . ") + 2));
    EXPECT_EQ(typed.status, 0) << status << typed.err;
    cluster.await_steady(2);
}

TEST(HealthWithoutTls, AMemberThatDeniesItsAgentIsNotTakenForOneThatIsDown) {
    if (etcd_release("3.6") == nullptr)
        GTEST_SKIP() << "needs etcd 3.6: tools/etcd-versions builds it";
    Cluster cluster(without_tls(1, "3.6"));
    ASSERT_NO_FATAL_FAILURE(enable_authentication(cluster));
    cluster.await("a member that serves and is not ready", [&] {
        const nlohmann::json member = cluster.member(0);
        return member.is_object() && member["denies_agent"] == true && member["ready"] == false;
    });
    const pid_t etcd = cluster.etcd_pid(0);
    const Ran upgrade =
        cluster.command({"upgrade", "--etcd", cluster.etcd(), "--replica", "0", "--timeout", "3s"});
    EXPECT_NE(upgrade.status, 0);
    EXPECT_EQ(cluster.etcd_pid(0), etcd) << "nothing is restarted";
}

TEST_F(Health, TheOnlyMemberIsNotRebuiltWhileItsEtcdIsSilent) {
    form(replicas(1));
    const pid_t etcd = cluster().etcd_pid(0);
    ::kill(etcd, SIGSTOP);
    cluster().await("a decision about a rebuild", [&] {
        return !cluster().status()["parked"].is_null() || cluster().record().epoch != Epoch{1};
    });
    ::kill(etcd, SIGCONT);
    cluster().await_steady(1);
    EXPECT_EQ(cluster().record().epoch, Epoch{1});
}

struct HealthOfUpgrades : Health {
    // Upgrades to an etcd that gets one more argument.
    Ran upgrade_with(const std::string& argument) {
        std::ofstream(scratch / "etcd")
            << "#!/bin/sh\n[ $1 = --version ] || set -- \"$@\" " << argument << "\nexec "
            << cluster().etcd().string() << " \"$@\"\n";
        fs::permissions(scratch / "etcd", fs::perms::owner_all);
        return cluster().command({"upgrade", "--etcd", scratch / "etcd", "--timeout", "10m"});
    }
};

TEST_F(HealthOfUpgrades, ABadArgumentIsNamedInEtcdsWords) {
    Cluster::Options options = replicas(1);
    options.set.emplace_back("etcd_arguments=--heartbeat-interval=150");
    form(options);
    const pid_t etcd = cluster().etcd_pid(0);
    const Ran parsed = upgrade_with("--election-timeout=500");
    EXPECT_EQ(parsed.status, 2);
    EXPECT_NE(parsed.err.find("--heartbeat-interval[150ms]"), std::string::npos) << parsed.err;
    EXPECT_EQ(cluster().etcd_pid(0), etcd) << "nothing was stopped";

    // etcd reads this value only when it starts its server.
    const Ran started = upgrade_with("--auto-compaction-retention=soon");
    EXPECT_EQ(started.status, 1);
    for (const char* words : {"soon", "former configuration"})
        EXPECT_NE(started.err.find(words), std::string::npos) << started.err;
    cluster().await_steady(1);
}

// In a cgroup below the test's own.
struct LongMemory : Health {
    void SetUp() override {
        Health::SetUp();
        const process::MemoryGroup own;
        if (own.folders().empty()) GTEST_SKIP() << "there are no cgroups";
        group = own.folders().front() / scratch.path().filename();
        std::error_code error;
        fs::create_directory(group, error);
        if (!fs::exists(group / "memory.limit_in_bytes"))
            GTEST_SKIP() << "needs root and cgroup v1";
        std::ofstream(group / "memory.limit_in_bytes") << "200M";
        std::ofstream(group / "memory.swappiness") << "0";
    }
    void TearDown() override {
        Health::TearDown();
        std::error_code error;
        fs::remove(group, error);
    }
    fs::path group;
};

TEST_F(LongMemory, AKillByTheKernelNamesTheLimitToRaise) {
    form(replicas(1, {"sh", "-c", "echo $$ > $0/cgroup.procs; exec \"$@\"", group}));
    const auto client = cluster().client(0);
    nlohmann::json found;
    cluster().await("a kill", [&] {
        const std::string large(1 << 20, 'x');
        while (std::holds_alternative<Revision>(client->put("large", large, seconds(1))))
            continue;
        return !(found = problem(0, "its cgroup used 200 of 200 MiB")).is_null();
    });
    cluster().await_steady(1);
    EXPECT_FALSE(problem(0, "lack of memory").is_null()) << "also after etcd is back";
    type_command_of(found);
    EXPECT_EQ(text_of(group / "memory.limit_in_bytes"), std::to_string(400 << 20) + "\n");
    cluster().await("no problem", [&] { return problem(0, "").is_null(); });
    cluster().await_steady(1);
}

// The parameter is the folder that is a disk of its own: with the agent's journal, or without it.
struct FrozenDisk : Health, testing::WithParamInterface<const char*> {
    void SetUp() override {
        Health::SetUp();
        if (!test::Mount::possible()) GTEST_SKIP() << test::Mount::not_possible;
        const Ran made =
            type("cd " + scratch.path().string() +
                 " && mkdir disk && mkfs.ext4 -q image 1g && mount -o loop image disk");
        if (made.status != 0) GTEST_SKIP() << "no loop device: " << made.err;
        mounts.push_back(scratch / "disk");
    }
    void TearDown() override {
        if (!mounts.empty()) run({"fsfreeze", "--unfreeze", mounts.front()});
        Health::TearDown();
        for (const fs::path& mount : mounts)
            ::umount2(mount.c_str(), MNT_DETACH);
        if (!root.empty()) fs::remove_all(root);
    }
    void form_with_the_disk_at(const char* folder) {
        Cluster::Options options = replicas(3);
        options.before_start = [this, folder](const machine::Layout& layout) {
            root = layout.home();
            fs::create_directories(mounts.emplace_back(root / folder));
            ASSERT_EQ(run({"mount", "--bind", mounts.front(), mounts.back()}).status, 0);
            fs::permissions(mounts.back(), fs::perms::owner_all);
        };
        form(options);
    }
    fs::path root;
    std::vector<fs::path> mounts;
};

TEST_P(FrozenDisk, IsNotReadyAndNoOtherMemberIsRestartedMeanwhile) {
    form_with_the_disk_at(GetParam());
    stop_writing_and_settle(3);  // without writes, reads go on to succeed
    const pid_t other = cluster().etcd_pid(1);
    ASSERT_EQ(run({"fsfreeze", "--freeze", mounts.front()}).status, 0);
    const Ran upgrade = cluster().command(
        {"upgrade", "--etcd", cluster().etcd(), "--replica", "1", "--timeout", "5s"});
    EXPECT_NE(upgrade.status, 0);
    EXPECT_EQ(cluster().etcd_pid(1), other);
    EXPECT_GT(await_problem(2, "disk is not responding")["since_us"], 0);
    expect_not_ready(2);
    const std::string waited =
        cluster().command({"wait", "--for", "steady", "--timeout", "3s"}).err;
    for (const char* words : {"waits for server 2 to be healthy", "disk is not responding"})
        EXPECT_NE(waited.find(words), std::string::npos) << waited;
    ASSERT_EQ(run({"fsfreeze", "--unfreeze", mounts.front()}).status, 0);
    cluster().await_steady(3);
}

TEST_P(FrozenDisk, IsNamedByTheFirstStatus) {
    form_with_the_disk_at(GetParam());
    stop_writing_and_settle(3);
    ASSERT_EQ(run({"fsfreeze", "--freeze", mounts.front()}).status, 0);
    const nlohmann::json first = cluster().status();
    EXPECT_NE(first["phase"], "steady");
    EXPECT_EQ(first["problems"].back()["replica"], 2) << first;
}

TEST_P(FrozenDisk, IsNamedWhileDownWaitsForIt) {
    form_with_the_disk_at(GetParam());
    stop_writing_and_settle(3);
    ASSERT_EQ(run({"fsfreeze", "--freeze", mounts.front()}).status, 0);
    const fs::path said = scratch / "down.log";
    test::Process down({quorate_binary(), "down", "--dir", root}, said);
    cluster().await("down to name the disk", [&] {
        return text_of(said).find("server 2 cannot stop, because its disk") != std::string::npos;
    });
    ASSERT_EQ(run({"fsfreeze", "--unfreeze", mounts.front()}).status, 0);
    down.await_exit();
    cluster().start();
    cluster().await_steady(3);
}
INSTANTIATE_TEST_SUITE_P(Volume, FrozenDisk, testing::Values("server-2/replica-2"));
INSTANTIATE_TEST_SUITE_P(LongEtcdOnly, FrozenDisk, testing::Values("server-2/replica-2/etcd"));

using StalledDisk = FrozenDisk;

TEST_F(StalledDisk, OfAMemberThatTheQuorumNeedsIsNoReasonToRestartIt) {
    form_with_the_disk_at("server-2/replica-2/etcd");
    stop_writing_and_settle(3);
    const pid_t agent = cluster().agent_pid(2);
    const int other = cluster().leader() == 0 ? 1 : 0;  // an election would need the frozen disk
    const auto stopped = cluster().suspend({other});
    ASSERT_EQ(run({"fsfreeze", "--freeze", mounts.front()}).status, 0);
    cluster().await("the status to say that writes are blocked", [&] {
        const std::string printed = cluster().command({"status"}).out;
        return printed.find("writes cannot complete") != std::string::npos ||
               printed.find("no serving member") != std::string::npos;
    });
    const Ran upgrade = cluster().command(
        {"upgrade", "--etcd", cluster().etcd(), "--replica", "2", "--timeout", "1s"});
    EXPECT_NE(upgrade.status, 0);
    EXPECT_EQ(cluster().agent_pid(2), agent);
    ASSERT_EQ(run({"fsfreeze", "--unfreeze", mounts.front()}).status, 0);
    for (const pid_t pid : stopped)
        ::kill(pid, SIGCONT);
    cluster().await_steady(3);
}

using FailingDisk = FrozenDisk;

TEST_F(FailingDisk, IsNamedAlthoughTheAgentCannotRun) {
    form_with_the_disk_at("server-2/replica-2");
    constexpr unsigned long ext4_shutdown = 0x8004587d;  // EXT4_IOC_SHUTDOWN
    const FileDescriptor disk(::open(mounts.front().c_str(), O_RDONLY | O_CLOEXEC));
    std::uint32_t flags = 0;
    ASSERT_EQ(::ioctl(disk.get(), ext4_shutdown, &flags), 0);
    cluster().await("the disk's error in the status", [&] {
        const std::string printed = cluster().command({"status"}).out;
        return printed.find("replica-2 fails: Input/output error") != std::string::npos;
    });
    EXPECT_TRUE(writer().goes_on());
    // A new file system takes its place.
    ASSERT_EQ(::umount2(mounts.back().c_str(), MNT_DETACH), 0);
    cluster().await_steady(3);
}

}  // namespace
}  // namespace quorate::e2e
