// A pod that is asked to end serves until the quorum can spare it, whatever asked. Nothing hangs on
// its long grace period, and `helm rollback` undoes a bad image.
#include <gmock/gmock.h>

#include <future>

#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

struct WaitingPods : Lifecycle {
    void TearDown() override {
        if (!stopped_node.empty()) lab({"node-start", stopped_node});
        Lifecycle::TearDown();
    }

    void form_and_cut_first_pod() {
        form();
        lab({"pod-cut", cluster().space() + "/q-0", cluster().node_of(0)});
        await_first_pod_down();
    }
    void await_first_pod_down() {
        cluster().await("a pod that is down", [&] { return !cluster().pod_is_ready(0); });
        uids = {cluster().pod_uid(0), cluster().pod_uid(1), cluster().pod_uid(2)};
    }
    void heal_first_pod() { lab({"pod-heal", cluster().space() + "/q-0", cluster().node_of(0)}); }

    std::string await_status(const std::string& part) {
        std::string said;
        cluster().await(part, [&] {
            said = run(cluster().plugin({"status"})).out;
            return said.find(part) != std::string::npos;
        });
        return said;
    }
    // Status says this only when the pod has waited longer than a stop takes.
    void expect_last_pod_to_wait() {
        EXPECT_THAT(await_status("the quorum needs its etcd"),
                    testing::HasSubstr("kubectl delete pod q-0"));
        expect_writes_go_on();
        EXPECT_EQ(cluster().pod_uid(1), uids[1]);
        EXPECT_EQ(cluster().pod_uid(2), uids[2]);
        EXPECT_NE(cluster().kubectl({"rollout", "status", "statefulset/q", "--timeout=1s"}).status,
                  0);
    }
    // By the manual's command for waiting.
    void expect_rollout_to_end() {
        const Ran ran = cluster().kubectl({"rollout", "status", "statefulset/q", "--timeout=180s"});
        ASSERT_EQ(ran.status, 0) << ran.out << ran.err;
        for (std::size_t i = 0; i < uids.size(); ++i)
            EXPECT_NE(cluster().pod_uid(static_cast<int>(i)), uids[i]) << i;
        cluster().await_steady(3);
        expect_epoch_one();
        expect_writes_go_on();
    }

    void roll_back_a_bad_image(int replicas, const std::string& policy) {
        form({.replicas = replicas, .policy = policy});
        const Words ids = cluster().member_ids(replicas);
        cluster().upgrade({"quorate.image.tag=missing"});
        await_status("cannot be pulled");
        must_helm({"rollback", "q", "--namespace", cluster().space(), "--wait", "--timeout=3m"});
        cluster().await_steady(replicas);
        EXPECT_EQ(cluster().member_ids(replicas), ids);
        expect_writes_go_on();
    }

    Words uids;
    std::string stopped_node;
};

TEST_F(WaitingPods, AnUpgradeWaitsForAPodThatIsDown) {
    form_and_cut_first_pod();
    cluster().upgrade({"controlPlane.statefulSet.pods.annotations.changed=once"});
    expect_last_pod_to_wait();
    heal_first_pod();
    expect_rollout_to_end();
}

TEST_F(WaitingPods, ARestartWaitsForANodeThatIsDown) {
    form();
    stopped_node = cluster().node_of(0);
    lab({"node-stop", stopped_node});
    await_first_pod_down();
    cluster().must_kubectl({"rollout", "restart", "statefulset/q"});
    expect_last_pod_to_wait();
    lab({"node-start", std::exchange(stopped_node, "")});
    expect_rollout_to_end();
}

TEST_F(WaitingPods, AResizeWaitsForAPodThatIsDown) {
    form_and_cut_first_pod();
    auto resize = std::async(std::launch::async, run,
                             cluster().plugin({"resize", "--storage", "6Gi", "--timeout", "3m"}));
    expect_last_pod_to_wait();
    heal_first_pod();
    const Ran ran = resize.get();
    EXPECT_EQ(ran.status, 0) << ran.out << ran.err;
    expect_rollout_to_end();
}

// The cut belongs to the pod's address, so only a new pod repairs it.
TEST_F(WaitingPods, TheCommandThatStatusNamesLetsTheRolloutRepairAPod) {
    form_and_cut_first_pod();
    cluster().must_kubectl({"rollout", "restart", "statefulset/q"});
    expect_last_pod_to_wait();
    cluster().delete_pod(0);
    expect_rollout_to_end();
}

// The price of a finite grace period: writes stop, and nothing is lost.
TEST_F(WaitingPods, OneThatIsKilledAtTheEndOfItsGraceComesBackAsTheSameMember) {
    form({.set = {"quorate.terminationGracePeriodSeconds=60"}});
    const Words ids = cluster().member_ids(3);
    lab({"pod-cut", cluster().space() + "/q-0", cluster().node_of(0)});
    await_first_pod_down();
    cluster().delete_pod(2);
    cluster().await("a new pod that serves",
                    [&] { return cluster().pod_uid(2) != uids[2] && cluster().pod_is_ready(2); });
    expect_writes_go_on();
    heal_first_pod();
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_id(2), ids[2]);
    expect_epoch_one();
}

TEST_F(WaitingPods, EndWhenTheReleaseIsUninstalled) {
    form_and_cut_first_pod();
    cluster().must_kubectl({"rollout", "restart", "statefulset/q"});
    expect_last_pod_to_wait();
    writer().stop();
    must_helm({"uninstall", "q", "--namespace", cluster().space(), "--wait", "--cascade=foreground",
               "--timeout=3m"});
    cluster().await_no_pods();
    cluster().install();
    cluster().await_steady(3);
}

// Needs no fixture, because nothing is left to check at the end.
TEST(DeletedNamespace, IsGoneLongBeforeTheGracePeriodEnds) {
    if (!is_here()) GTEST_SKIP() << "no cluster is here: tools/e2e-kube test brings one up";
    const Cluster cluster("deleted-namespace", {});
    cluster.await_steady(3);
    const Ran ran = kubectl({"delete", "namespace", cluster.space(), "--timeout=3m"});
    EXPECT_EQ(ran.status, 0) << ran.err << cluster.picture();
}

TEST_F(WaitingPods, AllDeletedAtOnceAreReplacedOneByOneInOrder) {
    form({.policy = "OrderedReady"});
    uids = {cluster().pod_uid(0), cluster().pod_uid(1), cluster().pod_uid(2)};
    cluster().must_kubectl({"delete", "pods", "q-0", "q-1", "q-2", "--wait=false"});
    for (int i = 0; const std::string& uid : uids) {
        cluster().await("the end of pod " + std::to_string(i),
                        [&] { return cluster().pod_uid(i) != uid; });
        if (++i < 3) {
            EXPECT_NE(cluster().process_in(i, "etcd"), 0) << "pod " << i << " has not waited";
        }
    }
    cluster().await_steady(3);
    expect_rollout_to_end();
}

TEST_F(WaitingPods, ARollbackUndoesABadImage) { roll_back_a_bad_image(3, "Parallel"); }

TEST_F(WaitingPods, ARollbackUndoesABadImageOfOneReplica) { roll_back_a_bad_image(1, "Parallel"); }

TEST_F(WaitingPods, ARollbackUndoesABadImageInOrder) { roll_back_a_bad_image(3, "OrderedReady"); }

TEST_F(WaitingPods, ARollbackUndoesABadImageOfOneReplicaInOrder) {
    roll_back_a_bad_image(1, "OrderedReady");
}

}  // namespace
}  // namespace quorate::kube_e2e
