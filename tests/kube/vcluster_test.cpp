// The agent as a sidecar in pods that have the shape of vCluster's: tests/kube/vcluster-chart with
// the values of deploy/vcluster. Only what differs from Quorate's own chart is here; the other
// cases run in these pods with QUORATE_KUBE_IN_VCLUSTER=1.
#include <gmock/gmock.h>

#include <fstream>

#include "tests/kube/support/lifecycle.hpp"
#include "tests/support/kine.hpp"

namespace quorate::kube_e2e {
namespace {

struct InVCluster : Lifecycle {
    std::filesystem::path sqlite_file() { return cluster().volume(0).parent_path() / "state.db"; }
    std::string printed_status() { return run(cluster().plugin({"status"})).out; }
    void await_in_status(const std::string& text) {
        cluster().await(text, [&] { return printed_status().find(text) != std::string::npos; });
    }

    // Leaves the claim of replica 0, and no trace of Quorate.
    void remove_quorate() {
        cluster().empty_volumes();
        cluster().delete_record();
        cluster().must_kubectl({"delete", "secret", "q-etcd-certs"});
        std::filesystem::remove(sqlite_file());
        cluster().uninstall();
    }

    // As `vcluster restore` makes it: with the sidecars and the first claim, and without labels.
    void start_restore_pod(const std::string& script) {
        const Json statefulset =
            Json::parse(cluster().must_kubectl({"get", "statefulset", "q", "--output=json"}));
        Json spec = statefulset["spec"]["template"]["spec"];
        spec["restartPolicy"] = "Never";
        spec["terminationGracePeriodSeconds"] = 1;
        spec["volumes"].push_back(
            {{"name", "data"}, {"persistentVolumeClaim", {{"claimName", "data-q-0"}}}});
        Json& container = spec["containers"][0];
        for (const char* probe : {"startupProbe", "readinessProbe", "livenessProbe"})
            container.erase(probe);
        container["args"] = Words{script};
        const TempDir dir;
        std::ofstream(dir / "pod.json") << Json{{"apiVersion", "v1"},
                                                {"kind", "Pod"},
                                                {"metadata", {{"name", "restore"}}},
                                                {"spec", spec}};
        cluster().must_kubectl({"create", "--filename", dir / "pod.json"});
    }
    void run_restore_pod(const std::string& script) {
        start_restore_pod(script);
        cluster().must_kubectl(
            {"wait", "pod/restore", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=10m"});
        cluster().must_kubectl({"delete", "pod", "restore"});
    }
    void pause_and_delete_claims(Words claims) {
        cluster().scale(0);
        cluster().await_no_pods();
        claims.insert(claims.begin(), {"delete", "pvc"});
        cluster().must_kubectl(claims);
    }

    std::string ca() {
        return cluster().must_kubectl({"get", "secret/q-etcd-certs", "--output=jsonpath={.data}"});
    }
    // As `vcluster delete` and `vcluster create` do it. Then runs the printed command of this
    // choice.
    void install_again_and_choose(const std::string& choice) {
        cluster().uninstall();
        cluster().must_kubectl({"delete", "pvc", "data-q-0"});
        cluster().install();
        const std::string command =
            "kubectl --namespace " + cluster().space() +
            " annotate --overwrite statefulset q quorate/former-data=" + choice;
        await_in_status(command);
        for (const int i : {0, 1, 2})
            EXPECT_TRUE(cluster().status(i).is_null()) << "the agent of replica " << i << " runs";
        ASSERT_EQ(run({"sh", "-c", command}).status, 0);
        cluster().await_steady(3);
    }
};

TEST_F(InVCluster, MovesInFromSQLiteAndHeals) {
    if (Kine::program().empty()) GTEST_SKIP() << "no kine: run tools/kube-versions ci";
    install({.replicas = 1, .is_in_vcluster = true}).await_steady(1);
    remove_quorate();
    const TempDir dir;
    Kine kine(dir.path(), kine_in(sqlite_file()));
    kine.start();
    for (const std::string key : {"/shop/a", "/shop/b", "/shop/a"})
        kine.write(key, "put " + key + " value");
    const Keys before = kine.keys();
    kine.process().kill();

    cluster().install();
    cluster().scale(3);
    cluster().await_steady(3);
    const std::string old_id = cluster().member_ids(3)[0];
    cluster().delete_pod_and_claim(0);
    cluster().await_replaced(0, old_id);
    const Keys after = keys_of({"kubectl", "--namespace", cluster().space(), "exec", "q-0",
                                "--container=quorate", "--", "etcdctl"});
    for (const char* key : {"/shop/a", "/shop/b"})
        EXPECT_EQ(after.at(key), before.at(key));
}

TEST_F(InVCluster, GoesBackToSQLiteWithWhatWasWrittenSince) {
    if (Kine::program().empty()) GTEST_SKIP() << "no kine: run tools/kube-versions ci";
    install({.replicas = 1, .is_in_vcluster = true}).await_steady(1);
    EXPECT_THAT(text_of(sqlite_file()), testing::HasSubstr("keeps kine from starting empty"));
    cluster().etcdctl(0, {"put", "/shop/a", "since"});
    cluster().must_kubectl({"exec", "q-0", "--container=quorate", "--", "quorate", "migrate",
                            "back", "--to", "/run/vcluster-data/state.db"});
    cluster().delete_pod(0);
    await_in_status("either may be the newer one");

    const TempDir dir;
    Kine kine(dir.path(), kine_in(sqlite_file()));
    kine.start();
    EXPECT_EQ(kine.keys().at("/shop/a").value, "since");
}

TEST_F(InVCluster, NoEmptyClusterBeginsForOneThatRanOnAnotherStore) {
    install({.replicas = 1, .is_in_vcluster = true}).await_steady(1);
    cluster().must_kubectl({"create", "secret", "generic", "q-certs"});
    remove_quorate();
    cluster().install();
    await_in_status("has run on another store");
    EXPECT_FALSE(cluster().has_record());

    cluster().upgrade({"quorate.deployedEtcd.abandoned=true"});
    cluster().await_steady(1);
}

TEST_F(InVCluster, TheNextOfThatNameBeginsEmptyWithAnotherCaIfAPersonSaysSo) {
    install({.is_in_vcluster = true}).await_steady(3);
    cluster().etcdctl(0, {"put", "/shop/a", "secret"});
    const std::string former_ca = ca();
    const std::filesystem::path vclusters_pki = cluster().volume(1).parent_path() / "pki";
    std::filesystem::create_directory(vclusters_pki);
    install_again_and_choose("set-aside");
    EXPECT_EQ(cluster().etcdctl(1, {"get", "/shop/a"}), "");
    EXPECT_NE(ca(), former_ca);
    await_in_status("local backup: back to");
    EXPECT_FALSE(std::filesystem::exists(vclusters_pki));
    EXPECT_THAT(cluster().set_aside(1),
                testing::Contains(testing::HasSubstr("former-installation")));
}

TEST_F(InVCluster, TheNextOfThatNameGetsTheDataIfAPersonSaysSo) {
    install({.is_in_vcluster = true}).await_steady(3);
    cluster().etcdctl(0, {"put", "/shop/a", "kept"});
    install_again_and_choose("keep");
    EXPECT_EQ(cluster().etcdctl(0, {"get", "/shop/a"}), "/shop/a\nkept\n");
}

TEST_F(InVCluster, StatusNamesTheRecordThatADeletedVirtualClusterHasLeft) {
    install({.replicas = 1, .is_in_vcluster = true}).await_steady(1);
    cluster().end();
    cluster().must_kubectl({"delete", "pvc", "data-q-0"});
    cluster().install_over_its_data();
    await_in_status("may be left from an earlier installation");
}

TEST_F(InVCluster, TheOldCaStaysUntilTheApiServerHasRestarted) {
    install({.replicas = 1, .is_in_vcluster = true}).await_steady(1);
    ASSERT_EQ(run(cluster().plugin({"certificates", "rotate", "--ca"})).status, 0);
    const Words finish = cluster().plugin({"certificates", "rotate", "--ca", "--finish"});
    EXPECT_THAT(run(finish).err, testing::HasSubstr("kubectl rollout restart statefulset/q"));
    cluster().must_kubectl({"rollout", "restart", "statefulset/q"});
    cluster().must_kubectl({"rollout", "status", "statefulset/q", "--timeout=10m"});
    cluster().await_steady(1);
    EXPECT_EQ(run(finish).status, 0);
}

TEST_F(InVCluster, ThePodOfARestoreWritesToTheFirstVolume) {
    install({.is_in_vcluster = true}).await_steady(3);
    cluster().etcdctl(1, {"put", "/shop/a", "before"});
    cluster().scale(0);
    cluster().await_no_pods();
    cluster().must_kubectl({"delete", "pvc", "data-q-1", "data-q-2"});
    run_restore_pod("etcdctl put /shop/b restored");
    cluster().scale(3);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().etcdctl(2, {"get", "--prefix", "/shop/", "--print-value-only"}),
              "before\nrestored\n");
}

TEST_F(InVCluster, AfterACompleteLossOnlyAFinishedRestoreServes) {
    install({.is_in_vcluster = true}).await_steady(3);
    pause_and_delete_claims({"data-q-0", "data-q-1", "data-q-2"});
    EXPECT_THAT(printed_status(), testing::HasSubstr("no PersistentVolumeClaim has the data"));
    EXPECT_THAT(printed_status(), testing::Not(testing::HasSubstr("data are kept")));
    const auto restore = [&](const std::string& script) {
        pause_and_delete_claims({"data-q-1", "data-q-2"});
        run_restore_pod(script);
        cluster().scale(3);
    };
    cluster().scale(3);
    cluster().await("the last pod", [&] { return !cluster().status(2).is_null(); });
    restore("etcdctl put /shop/a partial");
    await_in_status("parked");
    EXPECT_THAT(cluster().set_aside(0),
                testing::Contains(testing::HasSubstr("unfinished-restore")));

    restore(R"(answer=$(etcdctl put /shop/b restored --write-out=json)
        revision=${answer#*\"revision\":}; etcdctl compact ${revision%%,*})");
    cluster().await_steady(3);
    EXPECT_EQ(cluster().etcdctl(2, {"get", "--prefix", "/shop/", "--print-value-only"}),
              "restored\n");
}

TEST_F(InVCluster, ThePodOfARestoreLeavesARunningClusterAlone) {
    install({.replicas = 1, .is_in_vcluster = true}).await_steady(1);
    start_restore_pod("etcdctl put /shop/b restored");
    cluster().await("the refusal", [&] {
        return cluster()
                   .kubectl({"logs", "restore", "--container=quorate"})
                   .out.find("is not paused") != std::string::npos;
    });
    cluster().must_kubectl({"delete", "pod", "restore"});
    expect_epoch_one();
}

TEST_F(InVCluster, StatusWarnsOfARolloutWhileAPodIsDown) {
    form({.is_in_vcluster = true});
    await_in_status("healthy");
    const std::string node = cluster().node_of(0);
    lab({"pod-cut", cluster().space() + "/q-0", node});
    await_in_status("a rollout would now stop writes");
    lab({"pod-heal", cluster().space() + "/q-0", node});
    await_in_status("healthy");
}

// The pods that go and the pod that stays are asked to end at the same moment.
TEST_F(InVCluster, NewValuesThatScaleDownLoseNoWrite) {
    form({.is_in_vcluster = true}, 1);
    cluster().upgrade({"controlPlane.statefulSet.highAvailability.replicas=1"});
    cluster().must_kubectl({"rollout", "status", "statefulset/q", "--timeout=10m"});
    cluster().await_steady(1);
    expect_writes_go_on();
    expect_epoch_one();
}

}  // namespace
}  // namespace quorate::kube_e2e
