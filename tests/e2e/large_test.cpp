// Members that are too large to hash their own content without keeping clients waiting. Their
// agents hash the files, and find what etcd would (S9, S14).
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <thread>

#include "core/facts/sizes.hpp"
#include "tests/contract/disk/files.hpp"
#include "tests/e2e/support/control_plane.hpp"
#include "tests/e2e/support/lifecycle.hpp"
#include "tests/support/environment.hpp"

namespace quorate::e2e {
namespace {

const std::string value = "the bytes that are going to change";
// etcd hashes when an agent is late, which on a starved machine takes only seconds.
const std::string time_for_agents = "command_deadline=30s";

struct Large : Lifecycle {
    void form_large(Cluster::Options options = {},
                    int mib = 2 * static_cast<int>(etcd_hashes_up_to.value >> 20)) {
        options.set.emplace_back("quota=" + std::to_string(2048 + 2 * mib) + "MiB");
        if (options.has_short_timings) options.set.emplace_back("snapshot_count=20");
        patiences_ = 1 + mib / 1024;
        form(options);
        cluster().put("to-be-changed", value);
        for (const int ordinal : {0, 1, 2})
            cluster().await_committed(ordinal, "to-be-changed");
        // etcd keeps its last 5,000 entries in memory, so the values are much smaller than a MiB.
        constexpr int writers = 16, values_a_mib = 8;
        const std::string large((1 << 20) / values_a_mib - 256, 'x');
        const auto client = cluster().client(cluster().leader());
        std::vector<std::jthread> threads;
        for (int writer = 0; writer < writers; ++writer)
            threads.emplace_back([&, writer] {
                for (int i = writer; i < mib * values_a_mib; i += writers)
                    ASSERT_TRUE(eventually([&] {
                        return std::holds_alternative<Revision>(
                            client->put("large/" + std::to_string(i), large, seconds(30)));
                    }));
            });
    }
    // A repair reads the data three times, and sends it once.
    void await_for_size(const std::string& what, const std::function<bool()>& condition) {
        for (int i = 1; i < patiences_; ++i)
            if (eventually(condition)) return;
        cluster().await(what, condition);
    }
    void await_replaced(int ordinal, const std::string& former_id) {
        await_for_size("a new voter", [&] {
            return cluster().member_id(ordinal) != former_id &&
                   cluster().client(ordinal)->status(seconds(1)).serves;
        });
        cluster().await_replaced(ordinal, former_id);
    }
    // etcd has mapped the file, so it serves the new value at once. False: it is not in the file.
    bool change_value(int ordinal) {
        constexpr std::uint64_t searched = 64 << 20;  // the value was written first
        const std::filesystem::path db = disk::db_of(cluster().disk(ordinal));
        std::ifstream file(db, std::ios::binary);
        std::string page(4096, '\0');
        bool found = false;
        for (std::uint64_t offset = 0;
             offset < searched && file.read(page.data(), std::ssize(page)); offset += page.size())
            if (const std::size_t at = page.find(value); at != std::string::npos) {
                disk::overwrite(db, offset + at, "THE");
                found = true;
            }
        return found;
    }
    void lose_volume(int ordinal) {
        const pid_t etcd = cluster().etcd_pid(ordinal);
        std::filesystem::rename(cluster().volume(ordinal) / "etcd",
                                cluster().volume(ordinal) / "lost");
        ::kill(etcd, SIGKILL);
    }
    // Call it while the replica has no data. Its agent is frozen from the start of its etcd until
    // the value is changed. The learner is not promoted meanwhile, since the record does not show
    // yet that it has run. Returns its member id.
    std::string change_value_of_next_learner(int ordinal) {
        const pid_t agent = cluster().agent_pid(ordinal);
        const auto given_up = std::chrono::steady_clock::now() + patience * patiences_;
        while (!std::filesystem::exists(cluster().volume(ordinal) / "etcd/member") &&
               std::chrono::steady_clock::now() < given_up)
            std::this_thread::yield();  // a poll could come after the learner's first answer
        ::kill(agent, SIGSTOP);
        const std::string learner = cluster().member_id(ordinal);
        await_for_size("its data", [&] {
            return cluster().client(ordinal)->status(seconds(1)).learner && change_value(ordinal);
        });
        ::kill(agent, SIGCONT);
        return learner;
    }
    bool a_learner_has_differed() {
        return cluster().command({"explain", "--last", "2000"}).out.find("(H27 ") !=
               std::string::npos;
    }
    // By etcd's own count, since the start of that member.
    int hashes_by(int ordinal) {
        const std::string pki = cluster().layout().pki();
        const std::string page =
            run({"curl", "--silent", "--noproxy", "*", "--cacert", pki + "/ca.crt", "--cert",
                 pki + "/client.crt", "--key", pki + "/client.key",
                 cluster().client_url(ordinal) + "/metrics"})
                .out;
        const std::string name = "\netcd_mvcc_hash_rev_duration_seconds_count ";
        if (page.find(name) == std::string::npos) throw std::runtime_error("no metrics: " + page);
        return std::stoi(page.substr(page.find(name) + name.size()));
    }
    // The same, once no comparison is under way that began while the members were small.
    int hashes_from_now_on_by(int ordinal) {
        const auto last_comparison = [&] {
            return text_of(cluster().agent_log(ordinal)).rfind(" hashes at revision ");
        };
        cluster().await("a large file", [&] {
            return cluster().client(ordinal)->status(seconds(5)).db_size > etcd_hashes_up_to;
        });
        const std::size_t before = last_comparison();
        cluster().await("the end of a comparison", [&] { return last_comparison() != before; });
        return hashes_by(ordinal);
    }
    int follower() { return (cluster().leader() + 1) % 3; }
    void expect_right_value(int ordinal) {
        cluster().await_steady(3);
        const auto read = cluster().client(ordinal)->get("to-be-changed", seconds(10));
        EXPECT_EQ(std::get<std::optional<std::string>>(read), value);
    }

  private:
    int patiences_ = 1;
};

TEST_F(Large, AVoterWithOneWrongValueIsReplacedAndNoMemberHashes) {
    form_large({.set = {"slowest_rate=1024GiB", time_for_agents}});
    const int wrong = follower(), leader = cluster().leader();
    const std::string id = cluster().member_id(wrong);
    const int before = hashes_from_now_on_by(leader);
    ASSERT_TRUE(change_value(wrong));
    cluster().await_replaced(wrong, id);
    expect_right_value(wrong);
    EXPECT_EQ(hashes_by(leader), before);
}

TEST_F(Large, AVoterWhoseAgentHangsHashesItsOwnContent) {
    form_large({.set = {"slowest_rate=1024GiB"}});
    const int wrong = follower();
    const std::string id = cluster().member_id(wrong);
    const pid_t agent = cluster().agent_pid(wrong);
    ::kill(agent, SIGSTOP);
    EXPECT_TRUE(change_value(wrong));
    cluster().await("the removal", [&] { return cluster().member_id(wrong) != id; });
    ::kill(agent, SIGCONT);
    cluster().await_replaced(wrong, id);
    expect_right_value(wrong);
}

TEST_F(Large, ALearnerWithOneWrongValueIsNotPromoted) {
    form_large({.set = {"hash_check_period=1h"}});
    const int lost = follower();
    lose_volume(lost);
    cluster().await_replaced(lost, change_value_of_next_learner(lost));
    expect_right_value(lost);
    EXPECT_TRUE(a_learner_has_differed());
}

TEST_F(Large, ARestartMakesNoMemberHash) {
    form_large({.set = {time_for_agents}});
    const int leader = cluster().leader(), restarted = follower();
    const int before = hashes_from_now_on_by(leader);
    const pid_t former = cluster().etcd_pid(restarted);
    cluster().kill_etcd(restarted);
    cluster().await("a start", [&] { return cluster().etcd_pid(restarted) != former; });
    cluster().await_steady(3);
    EXPECT_EQ(hashes_by(leader), before);
}

TEST_F(Large, AMemberThatStartsWithOneWrongValueMeetsEtcdsCheck) {
    form_large({.set = {"hash_check_period=1h"}});
    const int wrong = follower();
    const std::string id = cluster().member_id(wrong);
    ASSERT_TRUE(change_value(wrong));
    cluster().kill_etcd(wrong);
    cluster().await_replaced(wrong, id);
    EXPECT_NE(text_of(cluster().etcd_log(wrong)).find("found data inconsistency"),
              std::string::npos);
    expect_right_value(wrong);
}

using LongLarge = Large;

// QUORATE_E2E_MIB sets the size. Writing the data takes longest, so one cluster meets all three
// faults. Its voters are compared every minute, and its limits are those for 8 GiB.
TEST_F(LongLarge, AControllerManagerKeepsItsLeaseThroughALostVolumeAndTwoWrongValues) {
    if (ControlPlane::programs().empty())
        GTEST_SKIP() << "no Kubernetes is built here: tools/kube-versions builds one";
    const std::string mib = variable("QUORATE_E2E_MIB");
    form_large({.set = {"slowest_rate=1024GiB", "command_deadline=5m", "learner_stuck_after=15m"},
                .has_short_timings = false},
               mib.empty() ? 1024 : std::stoi(mib));
    const TempDir dir;
    ControlPlane control_plane(dir.path());
    control_plane.start_api_server(cluster());
    control_plane.start_controllers("serviceaccount", ControlPlane::Election::on);
    const auto lease = [&](const std::string& field) {
        return control_plane
            .kubectl({"get", "lease", "kube-controller-manager", "--namespace=kube-system",
                      "--output=jsonpath={.spec." + field + "}"})
            .out;
    };
    cluster().await("a lease", [&] { return !lease("holderIdentity").empty(); });
    // A controller manager exits when it cannot renew its lease for ten seconds.
    const auto expect_renewal = [&](const char* after) {
        const std::string before = lease("renewTime");
        cluster().await("a renewal", [&] {
            return control_plane.controllers().ended() || lease("renewTime") > before;
        });
        EXPECT_FALSE(control_plane.controllers().ended()) << after;
    };

    const int replica = follower();
    std::string id = cluster().member_id(replica);
    lose_volume(replica);
    await_replaced(replica, id);
    cluster().await_steady(3);
    expect_renewal("after a lost volume");

    std::filesystem::remove_all(cluster().volume(replica) / "lost");
    ASSERT_TRUE(change_value(replica));
    await_for_size("data that is set aside", [&] {
        return !std::filesystem::exists(cluster().volume(replica) / "etcd/member");
    });
    id = change_value_of_next_learner(replica);
    await_replaced(replica, id);
    expect_right_value(replica);
    EXPECT_TRUE(a_learner_has_differed());
    expect_renewal("after two wrong values");
}

}  // namespace
}  // namespace quorate::e2e
