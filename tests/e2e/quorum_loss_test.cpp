// Cases 7 and 8: after the loss of a majority nothing happens until a person approves the plan,
// which names the possible losses. Then the cluster grows again from the best survivor. An empty
// cluster never appears.
#include <gtest/gtest.h>

#include <csignal>
#include <optional>

#include "adapters/machine/file_lock.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
namespace {

struct QuorumLoss : Lifecycle {
    void lose(const std::vector<int>& ordinals) {
        cluster().while_dead(ordinals, [&] {
            for (const int ordinal : ordinals)
                fs::remove_all(cluster().volume(ordinal));
        });
        // A plan that is made before then has another token.
        for (const int ordinal : ordinals)
            cluster().await("the loss in the record", [&] {
                const ClusterRecord record = cluster().record();
                return record.replicas.find(Ordinal{static_cast<std::uint32_t>(ordinal)})->claim !=
                       VolumeClaim::holding;
            });
    }

    nlohmann::json plan() {
        Ran ran;
        cluster().await("a plan, once each replica had its time to report", [&] {
            ran = cluster().command({"recover", "plan", "--output", "json"});
            return ran.status == 0;
        });
        return nlohmann::json::parse(ran.out, nullptr, false);
    }

    // The whole content of the parked cluster returns under the next epoch, and revisions continue.
    void recover_from(int survivor) {
        const nlohmann::json parked = cluster().await_parked();
        EXPECT_FALSE(parked["reason"].get<std::string>().empty());
        EXPECT_FALSE(parked["next_step"].get<std::string>().empty());
        const nlohmann::json made = plan();
        ASSERT_TRUE(made.is_object());
        EXPECT_EQ(made["survivors"][0]["ordinal"], survivor);
        const Ran stale = cluster().command({"recover", "apply", "--approve", "0123456789ab"});
        EXPECT_NE(stale.status, 0);
        EXPECT_EQ(stale.err.rfind("quorate: server ", 0), 0U) << stale.err;
        EXPECT_EQ(stale.err.find(".sock"), std::string::npos) << stale.err;
        const Ran applied = cluster().command(
            {"recover", "apply", "--approve", made["plan_id"].get<std::string>()});
        EXPECT_EQ(applied.status, 0) << applied.err;
        cluster().await("the next epoch", [&] { return cluster().record().epoch == Epoch{2}; });
        cluster().await_steady(3);
        EXPECT_GT(cluster().put("after", "the loss"), writer().newest());
    }
};
struct LongQuorumLoss : QuorumLoss {};  // only `tools/test --long`: as without replica 0

TEST_F(QuorumLoss, TwoVolumesGoneParksAndARecoveryGrowsBack) {
    form();
    const std::int64_t session =
        7;  // a lease without a key, as a client has before it takes a lock
    const auto has_session = [&] {
        const auto granted = cluster().serving_client()->lease_granted(session, seconds(30));
        return std::holds_alternative<Span>(granted) && std::get<Span>(granted) == hours(1);
    };
    cluster().await("a lease", [&] {
        std::ignore = cluster().serving_client()->grant(session, hours(1), seconds(30));
        return has_session();
    });
    Ran nothing_lost;
    cluster().await("a refusal while the members serve", [&] {
        nothing_lost = cluster().command({"recover", "plan"});
        return nothing_lost.err.find("there is nothing to recover") != std::string::npos;
    });
    EXPECT_EQ(nothing_lost.err.rfind("quorate: server ", 0), 0U) << nothing_lost.err;
    EXPECT_EQ(nothing_lost.err.find(".sock"), std::string::npos) << nothing_lost.err;
    stop_writing_and_settle(3);
    lose({1, 2});
    cluster().await("quorum-lost");
    cluster().await("parked");
    recover_from(0);
    EXPECT_TRUE(has_session());
}

TEST_F(LongQuorumLoss, TwoVolumesGoneReplicaZeroAmongThemNeedsTheToolThatRebuilds) {
    form({.replicas = 3, .set = {}, .lone_etcd = true});
    stop_writing_and_settle(3);
    lose({0, 1});
    cluster().await("parked");
    // Up to 3.5 any etcdctl of the machine is sufficient.
    if (etcd_release()->version >= Version{3, 6, 0}) {
        const nlohmann::json made = plan();
        EXPECT_NE(made["blocked_by"].get<std::string>().find("etcdutl"), std::string::npos);
        const Ran applied = cluster().command(
            {"recover", "apply", "--approve", made["plan_id"].get<std::string>()});
        EXPECT_NE(applied.err.find("etcdutl"), std::string::npos) << applied.err;
        EXPECT_EQ(cluster().record().rebuild, std::nullopt);
        fs::copy_file(etcd_release()->etcd.parent_path() / "etcdutl",
                      cluster().etcd().parent_path() / "etcdutl");
    }
    recover_from(2);
}

TEST_F(QuorumLoss, NothingIsForcedWhileTheLostReplicaMayReturn) {
    form();
    const auto ids = cluster().member_ids(3);
    // Two of three are prevented from starting, but none of their data is lost.
    std::optional<machine::FileLock> locks[2];
    cluster().while_dead({1, 2}, [&] {
        for (const int ordinal : {1, 2}) {
            auto lock = machine::FileLock::attempt(cluster().agent_lock(ordinal));
            ASSERT_TRUE(lock) << "replica " << ordinal << ": " << lock.error().what;
            locks[ordinal - 1] = std::move(*lock);
        }
    });
    ASSERT_TRUE(locks[0] && locks[1]);
    cluster().await("parked");
    cluster().await("a status that ends with the step", [&] {
        const nlohmann::json problems = cluster().status()["problems"];
        return !problems.empty() &&
               problems.back().value("step", "").starts_with("start or reconnect replicas 1, 2");
    });
    locks[0].reset();
    locks[1].reset();
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    EXPECT_EQ(cluster().record().epoch, Epoch{1});
    EXPECT_TRUE(writer().goes_on());
}

TEST_F(LongQuorumLoss, NoRebuildIsOfferedWhileMembersOnlyHang) {
    form();
    stop_writing_and_settle(3);
    const pid_t hanging[] = {cluster().etcd_pid(1), cluster().etcd_pid(2)};
    for (const pid_t etcd : hanging)
        ASSERT_TRUE(etcd != 0 && ::kill(etcd, SIGSTOP) == 0);
    cluster().await("the finding in the agent's log", [&] {
        return text_of(cluster().agent_log(0)).find("a quorum is intact") != std::string::npos;
    });
    for (const std::string& text :
         {cluster().command({"status"}).out,
          cluster().command({"wait", "--for", "steady", "--timeout", "1s"}).err}) {
        EXPECT_NE(text.find("a quorum is intact"), std::string::npos) << text;
        EXPECT_EQ(text.find("recover"), std::string::npos) << text;
    }
    for (const pid_t etcd : hanging)
        ::kill(etcd, SIGCONT);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().record().epoch, Epoch{1});
}

TEST_F(LongQuorumLoss, ThePlanNamesVolumesThatAreDamaged) {
    form();
    stop_writing_and_settle(3);
    cluster().while_dead({1, 2}, [&] {
        for (const int ordinal : {1, 2})
            fs::resize_file(cluster().volume(ordinal) / "etcd/member/snap/db", 100);
    });
    cluster().await("the damage in the status", [&] {
        return cluster().command({"status"}).out.find("damaged") != std::string::npos;
    });
    cluster().await("both volumes in the plan", [&] { return plan()["unusable"].size() == 2; });
    const std::string printed = cluster().command({"recover", "plan"}).out;
    EXPECT_NE(printed.find("left out: server 2: "), std::string::npos) << printed;
    EXPECT_NE(printed.find("no report from: none"), std::string::npos) << printed;
    recover_from(0);
}

TEST_F(QuorumLoss, TwoWipedWhileTheThirdIsDownFormNoEmptyCluster) {
    form();
    stop_writing_and_settle(3);
    cluster().stop_all();
    {
        auto down = machine::FileLock::attempt(cluster().agent_lock(0));
        ASSERT_TRUE(down);
        fs::remove_all(cluster().volume(1));
        fs::remove_all(cluster().volume(2));
        cluster().start();
        cluster().await("parked");
        for (const int ordinal : {1, 2}) {
            EXPECT_EQ(cluster().etcd_pid(ordinal), 0);
            EXPECT_FALSE(fs::exists(cluster().volume(ordinal) / "etcd" / "member"));
        }
        EXPECT_EQ(cluster().record().epoch, Epoch{1});
    }
    cluster().await("replica 0's word", [&] {
        const Ran ran = cluster().command({"recover", "plan", "--output", "json"});
        return ran.status == 0;
    });
    recover_from(0);
}

}  // namespace
}  // namespace quorate::e2e
