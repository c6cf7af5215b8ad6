// Cases 2 and 3: members follow the desired replicas, one change at a time, and the old data of a
// removed replica never joins again.
#include <csignal>
#include <filesystem>
#include <fstream>

#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

struct Scaling : Lifecycle {
    // There was no forced rebuild: members were removed one by one with a quorum.
    void expect_no_rebuild() { EXPECT_EQ(cluster().record().epoch, Epoch{1}); }

    void scale_and_await(int replicas) {
        cluster().scale(replicas);
        cluster().await_steady(replicas);
        EXPECT_TRUE(writer().goes_on());
    }
};
// Only `tools/test --long` runs clusters of five and seven beside those that grow and shrink here.
struct LongScaling : Scaling {};

TEST_F(Scaling, GrowsByLearnersFromOneToFiveAndShrinksAgain) {
    form({.replicas = 1, .set = {}}, 5);
    scale_and_await(3);
    scale_and_await(5);
    scale_and_await(3);
    expect_no_rebuild();
}

// hcloud-k8s/terraform-hcloud-kubernetes#330: an interrupted join leaves a learner that belongs to
// no replica of the cluster.
TEST_F(Scaling, ALearnerOfNoReplicaIsRemovedAndCostsNoReplicaItsData) {
    form({.replicas = 1, .set = {}}, 3);
    const std::string id = cluster().member_id(0);
    cluster().await("a learner of no replica", [&] {
        return std::holds_alternative<etcd::Added>(
            cluster().client(0)->add_learner("https://127.0.0.1:1", seconds(5)));
    });
    scale_and_await(3);
    EXPECT_EQ(cluster().member_id(0), id);
    EXPECT_TRUE(cluster().set_aside(0).empty());
    expect_no_rebuild();
}

// With four votes, a quorum of the three that run bears no loss.
TEST_F(Scaling, AVoterOfNoReplicaThatNeverStartsIsRemoved) {
    form({.set = {"unresponsive_after=10s"}});
    const std::filesystem::path own = cluster().etcd().parent_path() / "etcdctl";
    const std::string add = ". " + cluster().layout().client_env().string() + "; " +
                            (std::filesystem::exists(own) ? own.string() : "etcdctl") +
                            " member add ghost --peer-urls=https://127.0.0.1:1";
    // A young cluster counts as unhealthy for five seconds.
    cluster().await("a voter of no replica", [&] { return run({"sh", "-c", add}).status == 0; });
    cluster().await("its removal", [&] {
        const auto list = cluster().client(0)->members(Freshness::linearizable, seconds(10));
        const auto* members = std::get_if<MemberList>(&list);
        return members != nullptr && members->members.size() == 3;
    });
    cluster().await_steady(3);
    EXPECT_TRUE(writer().goes_on());
    expect_no_rebuild();
}

TEST_F(LongScaling, GrowsAndShrinksOneByOne) {
    form({.replicas = 1, .set = {}}, 3);
    scale_and_await(3);
    scale_and_await(2);
    scale_and_await(1);
    expect_no_rebuild();
}

TEST_F(LongScaling, SevenMembersShrinkToOneOneByOne) {
    form({.replicas = 7, .set = {}});
    for (const int replicas : {5, 3, 1})
        scale_and_await(replicas);
    expect_no_rebuild();
}

TEST_F(LongScaling, FiveToSevenGrows) {
    form({.replicas = 5, .set = {}}, 7);
    scale_and_await(7);
    expect_no_rebuild();
}

TEST_F(Scaling, ThreeToOneInOneStep) {
    form({.replicas = 3, .set = {}});
    scale_and_await(1);
    expect_no_rebuild();
}

TEST_F(LongScaling, FiveToOneInOneStep) {
    form({.replicas = 5, .set = {}});
    scale_and_await(1);
    expect_no_rebuild();
}

TEST_F(Scaling, TwoToOneInOneStepAlsoWhenTheOneThatGoesLeads) {
    form({.replicas = 2, .set = {}});
    const MemberId heir{std::stoull(cluster().member_id(1), nullptr, 16)};
    // Raft gives up a transfer that takes longer than an election timeout.
    cluster().await("replica 1 to lead", [&] {
        if (cluster().leader() == 1) return true;
        cluster().client(0)->move_leader(heir, seconds(10));
        return false;
    });
    scale_and_await(1);
    expect_no_rebuild();
}

TEST_F(Scaling, RetainedVolumesAreSetAsideAndNeverJoinAgain) {
    form();
    const auto ids = cluster().member_ids(3);
    scale_and_await(1);
    EXPECT_EQ(cluster().member_id(1), "");
    cluster().await("the data of the removed servers in the list", [&] {
        const std::string listed = cluster().command({"set-aside", "list"}).err;
        return listed.find("server-1/set-aside") != listed.npos &&
               listed.find("server-2/set-aside") != listed.npos;
    });
    scale_and_await(3);
    expect_no_rebuild();
    EXPECT_EQ(cluster().member_id(0), ids[0]);
    for (const int ordinal : {1, 2}) {
        EXPECT_NE(cluster().member_id(ordinal), ids[static_cast<std::size_t>(ordinal)]);
        const Ran kept =
            run({"find", cluster().server(ordinal).root() / "set-aside", "-name", "db"});
        EXPECT_NE(kept.out.find("member/snap/db"), std::string::npos) << ordinal;
    }
}

TEST_F(Scaling, WhatCannotBeReadChangesNothingAndIsReportedUntilItIsMended) {
    const auto ids = form().member_ids(3);
    const std::filesystem::path file = cluster().layout().replica_count();
    std::ofstream(file) << "many";
    const Ran printed = cluster().command({"status"});
    EXPECT_NE(printed.err.find(file.string()), std::string::npos) << printed.err;
    EXPECT_EQ(cluster().member_ids(3), ids);
    EXPECT_TRUE(writer().goes_on());
    cluster().scale(1);
    cluster().await_steady(1);
    EXPECT_EQ(cluster().command({"status"}).err, "");
}

TEST_F(Scaling, ZeroPausesAndNothingIsRemoved) {
    form();
    const auto ids = cluster().member_ids(3);
    writer().stop();
    cluster().scale(0);
    cluster().await("the end of every etcd", [&] {
        return processes_about("--data-dir=" + cluster().layout().home().string()).empty();
    });
    EXPECT_EQ(cluster().record().replicas.size(), 3U);
    cluster().scale(3);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    for (const int ordinal : {0, 1, 2})
        EXPECT_TRUE(cluster().set_aside(ordinal).empty());
}

TEST_F(Scaling, AStuckLearnerDoesNotBlockAnotherOne) {
    form({.replicas = 3, .set = {"learner_stuck_after=30s", "unresponsive_after=30s"}}, 5);
    cluster().scale(5);
    // Stops agent and etcd of the first replica that is listed as a learner. It is one for less
    // than a second.
    int stuck = -1;
    const auto client = cluster().client(0);
    const auto a_learner_is_listed = [&] {
        const auto answer = client->members(Freshness::local, seconds(2));
        const auto* list = std::get_if<MemberList>(&answer);
        if (list == nullptr) return false;
        for (const ListedMember& member : list->members) {
            if (!member.learner) continue;
            for (const int ordinal : {3, 4})
                if (member.peer_urls.at(0).find(Cluster::host(ordinal)) != std::string::npos)
                    stuck = ordinal;
        }
        return stuck >= 0;
    };
    ASSERT_TRUE(eventually(a_learner_is_listed, std::chrono::milliseconds(2)));
    const auto pids = cluster().processes_of(stuck);
    for (const pid_t pid : pids)
        ::kill(pid, SIGSTOP);
    const int other = stuck == 3 ? 4 : 3;
    cluster().await("the other learner's promotion", [&] {
        const nlohmann::json now = cluster().member(other);
        return now.is_object() && now.value("role", "") == "voter";
    });
    for (const pid_t pid : pids)
        ::kill(pid, SIGCONT);
    cluster().await_steady(5);
    EXPECT_TRUE(writer().goes_on());
}

}  // namespace
}  // namespace quorate::e2e
