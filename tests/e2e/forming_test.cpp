// Case 1: a cluster is formed once, according to the record.
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

struct Forming : Lifecycle {};
struct LongForming : Lifecycle {};  // only `tools/test --long`

TEST_F(Forming, OneReplicaForms) { form({.replicas = 1, .set = {}}); }
TEST_F(LongForming, FiveReplicasForm) { form({.replicas = 5, .set = {}}); }

// Otherwise the leader waits 7 s for a member that is stopping too.
TEST_F(Forming, DownStopsTheLeaderLast) {
    form();
    const MemberId highest = cluster().record().replicas.find(Ordinal{2})->member_id;
    cluster().await("replica 2 to lead", [&] {
        std::ignore = cluster().client(cluster().leader())->move_leader(highest, seconds(5));
        return cluster().leader() == 2;
    });
    cluster().stop_all();
    const std::string said = cluster().said();
    const std::size_t last = said.rfind(": stopping its agent");
    EXPECT_EQ(said.at(last - 1), '2') << said;
    cluster().start();
    cluster().await_steady(3);
}

using Returning = Lifecycle;

TEST_F(Returning, DownAndUpAgainIsTheSameCluster) {
    const ClusterRecord before = form().record();
    const auto ids = cluster().member_ids(3);
    cluster().stop_all();
    for (const int replica : {0, 1, 2})
        EXPECT_EQ(text_of(cluster().agent_log(replica)).find("could not save"), std::string::npos)
            << "a majority of the servers outlasts the agents";
    cluster().start();
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    EXPECT_EQ(cluster().record().lineage, before.lineage);
    EXPECT_EQ(cluster().record().epoch, before.epoch);
    EXPECT_EQ(cluster().record().cluster_id, before.cluster_id);
    EXPECT_TRUE(writer().goes_on());
}

TEST_F(Returning, AServerThatLosesItsDirectoryIsReplacedAlsoTheFirst) {
    ASSERT_EQ(form().command({"client", "add", "shop"}).status, 0);
    for (const int replica : {1, 0}) {
        const std::string id = cluster().member_id(replica);
        std::error_code error;
        // Its processes may write a file meanwhile.
        cluster().await("the deletion", [&] {
            std::filesystem::remove_all(cluster().server(replica).root(), error);
            return !error;
        });
        cluster().await_replaced(replica, id);
        cluster().await_steady(3);
    }
    EXPECT_NE(cluster().command({"client", "list"}).out.find("clients/shop"), std::string::npos);
}

TEST_F(Returning, AMajorityOfLostDirectoriesIsLeftToAPerson) {
    form();
    stop_writing_and_settle(3);
    cluster().stop_all();
    for (const int replica : {1, 2})
        std::filesystem::remove_all(cluster().server(replica).root());
    EXPECT_EQ(cluster().command({"up", "--detach", "--set", "quota=3GiB"}).status, 5);
    cluster().start();
    cluster().await("the next step", [&] {
        return cluster().status().dump().find("quorate server give-up 1 2") != std::string::npos;
    });
    EXPECT_NE(cluster().status().dump().find("server-2 holds no server"), std::string::npos);
    EXPECT_EQ(cluster().command({"log", "--replica", "server-0"}).status, 0);
    ASSERT_EQ(cluster().command({"server", "give-up", "1", "server-2"}).status, 0);
    cluster().await("the step after that", [&] {
        return cluster().status().dump().find("quorate recover plan") != std::string::npos;
    });
    cluster().await("a rebuild", [&] {
        const Ran plan = cluster().command({"recover", "plan", "--output", "json"});
        return plan.status == 0 && cluster()
                                           .command({"recover", "apply", "--approve",
                                                     nlohmann::json::parse(plan.out)["plan_id"]})
                                           .status == 0;
    });
    cluster().await_steady(3);
}

TEST_F(Returning, UpSucceedsAlthoughTheReaderOfItsOutputHasEnded) {
    form({.replicas = 1, .set = {}});
    cluster().stop_all();
    const Ran up = run({"/bin/bash", "-c", R"(exec > >(:); wait $!; exec "$@")", "bash",
                        quorate_binary(), "up", "--detach", "--dir", cluster().layout().home()});
    EXPECT_EQ(up.status, 0) << up.err;
    cluster().await_steady(1);
}

}  // namespace
}  // namespace quorate::e2e
