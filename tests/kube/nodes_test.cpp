// Nodes fail and return, by accident and on purpose.
#include <future>

#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

// All cases share the nodes, so changes to them are undone after each case.
struct Nodes : Lifecycle {
    void TearDown() override {
        for (const std::string& node : stopped_)
            lab({"node-start", node});
        for (const std::string& node : cut_)
            lab({"node-heal", node});
        for (const std::string& node : cordoned_)
            kubectl({"uncordon", node});
        Lifecycle::TearDown();
    }
    void drain_two_at_once(const std::string& policy);
    void lose_nodes_with_their_volumes(const std::vector<int>& replicas);
    std::vector<std::string> stopped_;
    std::vector<std::string> cut_;
    std::vector<std::string> cordoned_;
};

// A person runs each command that `status` prints, and the one that a plan then prints.
void follow_next_steps(const Cluster& cluster) {
    const Words ask = cluster.plugin({"status", "--output", "json"});
    const std::string folder = std::filesystem::path(ask.front()).parent_path();
    const auto type = [&](const std::string& line) {
        return run({"bash", "-c", "PATH=" + folder + ":$PATH; " + line}).out;
    };
    cluster.await("the printed steps to lead to a steady cluster", [&] {
        const Json all = Json::parse(run(ask).out, nullptr, false);
        if (!all.is_object()) return false;
        // Two pods share a node then, and there is no other node to move one to.
        if (all["status"]["phase"] == "steady") return true;
        for (const Json& problem : all["status"]["problems"]) {
            std::string line;
            for (const Json& word : problem["command"])
                line += word.get<std::string>() + " ";
            EXPECT_TRUE(line.empty() || line.starts_with("kubectl ")) << line;
            const std::string out = type(line);
            const std::size_t apply = out.find("kubectl quorate recover apply");
            if (apply != out.npos) type(out.substr(apply, out.find('\n', apply) - apply));
        }
        return false;
    });
}

void Nodes::lose_nodes_with_their_volumes(const std::vector<int>& replicas) {
    install(
        {.set = {"controlPlane.statefulSet.persistence.volumeClaim.storageClass=node-local",
                 "quorate.settings.quorum_lost_after=5s", "quorate.settings.survivors_wait=2s"}});
    cluster().await_steady(3);
    cluster().etcdctl(0, {"put", "kept", "yes"});
    for (const int replica : replicas)
        stopped_.push_back(cluster().node_of(replica));
    for (const std::string& node : stopped_)
        lab({"node-stop", node});
    cluster().await("the pods to be missed", [&] { return !cluster().pod_is_ready(replicas[0]); });
    follow_next_steps(cluster());
    EXPECT_EQ(cluster().etcdctl(replicas[0], {"get", "kept"}), "kept\nyes\n");
}

TEST_F(Nodes, ThePrintedStepsReplaceAVolumeThatWasLostWithItsNode) {
    lose_nodes_with_their_volumes({1});
    expect_epoch_one();
}

TEST_F(Nodes, ThePrintedStepsRebuildAfterAZoneWithAMajorityWasLost) {
    lose_nodes_with_their_volumes({1, 2});
}

TEST_F(Nodes, ALostNodeComesBack) {
    form();
    const Words ids = cluster().member_ids(3);
    const std::string node = cluster().node_of(cluster().leader(3));
    lab({"node-stop", node});
    stopped_ = {node};
    expect_writes_go_on();
    lab({"node-start", node});
    stopped_.clear();
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    expect_epoch_one();
    expect_writes_go_on();
}

// Its member is removed meanwhile, and its old data does not join again.
TEST_F(Nodes, ANodeThatStaysAwayTooLongBringsANewMember) {
    form({.set = {"quorate.settings.unresponsive_after=15s"}});
    const std::string id = cluster().member_id(2);
    const std::string node = cluster().node_of(2);
    lab({"node-stop", node});
    stopped_ = {node};
    cluster().await("two members", [&] {
        for (const int ordinal : {0, 1}) {
            const auto answer =
                cluster().client(ordinal)->members(Freshness::linearizable, seconds(5));
            const auto* list = std::get_if<MemberList>(&answer);
            if (list != nullptr) return list->members.size() == 2;
        }
        return false;
    });
    expect_writes_go_on();
    lab({"node-start", node});
    stopped_.clear();
    cluster().await_replaced(2, id);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().set_aside(2).size(), 1U);
    expect_epoch_one();
    expect_writes_go_on();
}

TEST_F(Nodes, ANodeThatWasCutOffComesBack) {
    form();
    const Words ids = cluster().member_ids(3);
    const int leader = cluster().leader(3);
    const std::string node = cluster().node_of(leader);
    lab({"node-cut", node});
    cut_ = {node};
    expect_writes_go_on();
    lab({"node-heal", node});
    cut_.clear();
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    expect_epoch_one();
    expect_writes_go_on();
}

// Two nodes are drained at the same time: the disruption budget makes the second one wait.
void Nodes::drain_two_at_once(const std::string& policy) {
    form({.policy = policy});
    const Words ids = cluster().member_ids(3);
    cordoned_ = {cluster().node_of(0), cluster().node_of(1)};
    ASSERT_NE(cordoned_[0], cordoned_[1]) << "replicas prefer different nodes";
    const auto drain = [this](const std::string& node) {
        return kubectl({"drain", node, "--ignore-daemonsets", "--delete-emptydir-data",
                        "--timeout=180s", "--pod-selector=app.kubernetes.io/name=quorate"});
    };
    auto other = std::async(std::launch::async, drain, cordoned_[1]);
    const Ran first = drain(cordoned_[0]);
    const Ran second = other.get();
    EXPECT_EQ(first.status, 0) << first.err;
    EXPECT_EQ(second.status, 0) << second.err;
    EXPECT_NE((first.err + second.err).find("disruption budget"), std::string::npos)
        << "neither had to wait\n"
        << first.err << second.err;
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids) << "claims follow their pods";
    expect_epoch_one();
    expect_writes_go_on();
}

TEST_F(Nodes, ADrainHonoursTheBudget) { drain_two_at_once("Parallel"); }

TEST_F(Nodes, ADrainHonoursTheBudgetInOrder) { drain_two_at_once("OrderedReady"); }

}  // namespace
}  // namespace quorate::kube_e2e
