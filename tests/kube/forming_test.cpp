// A release that is installed becomes exactly one cluster, whatever the order of its pods.
#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

struct Forming : Lifecycle {
    // With OrderedReady the first replica founds alone: the others are created once it is ready.
    void is_one_cluster_that_serves(const std::string& policy, std::size_t founders) {
        form({.replicas = 3, .policy = policy});
        expect_epoch_one();
        EXPECT_EQ(cluster().record().founders.size(), founders);
        for (const int i : {0, 1, 2})
            EXPECT_EQ(cluster().restarts(i), 0) << i;
        // The command that a person runs in the pod.
        const std::string members =
            cluster().must_kubectl({"exec", "q-0", "--", "etcdctl", "member", "list"});
        for (const char* name : {"q-0", "q-1", "q-2"})
            EXPECT_NE(members.find(name), std::string::npos) << members;
    }
};

TEST_F(Forming, ThreeReplicasFormInParallel) { is_one_cluster_that_serves("Parallel", 3); }

TEST_F(Forming, ThreeReplicasFormInOrder) { is_one_cluster_that_serves("OrderedReady", 1); }

TEST_F(Forming, AReleaseInstalledAgainOverItsClaimsGoesOn) {
    form();
    const Words ids = cluster().member_ids(3);
    const Lineage lineage = cluster().record().lineage;
    cluster().uninstall();
    cluster().install_over_its_data();
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    EXPECT_EQ(cluster().record().lineage, lineage);
    expect_epoch_one();
    expect_writes_go_on();
}

// The volume has a size of its own, like that of a real storage class.
TEST_F(Forming, TheQuotaOfASmallVolumeLeavesRoomOnIt) {
    const std::string persistence = "controlPlane.statefulSet.persistence.";
    const std::string volume = persistence + "dataVolume[0].";
    form({.replicas = 1,
          .set = {persistence + "volumeClaim.enabled=false", volume + "name=data",
                  volume + "emptyDir.medium=Memory", volume + "emptyDir.sizeLimit=1Gi"}});
    const std::string flag = "--quota-backend-bytes=268435456";
    EXPECT_NE(cluster().logs(0).find(flag + " is used instead of etcd's default of 2048 MiB"),
              std::string::npos);
    EXPECT_NE(lab({"node-run", cluster().node_of(0), "ps", "-eo", "args"}).find(flag),
              std::string::npos)
        << "etcd got the setting, too";
}

// The name identifies the cluster: there is only one set of objects, claims and record for it.
TEST_F(Forming, ASecondReleaseOfTheSameNameIsRefused) {
    form({.replicas = 1});
    const Words ids = cluster().member_ids(1);
    std::string refusal;
    try {
        cluster().install();
    } catch (const std::exception& error) {
        refusal = error.what();
    }
    EXPECT_NE(refusal.find("cannot re-use a name that is still in use"), std::string::npos)
        << refusal;
    cluster().await_steady(1);
    EXPECT_EQ(cluster().member_ids(1), ids);
    EXPECT_EQ(cluster().restarts(0), 0);
    expect_epoch_one();
    expect_writes_go_on();
}

}  // namespace
}  // namespace quorate::kube_e2e
