// A control plane on kine moves into etcd when the chart is installed over its volume.
#include "tests/kube/support/lifecycle.hpp"
#include "tests/support/kine.hpp"

namespace quorate::kube_e2e {
namespace {

using Migration = Lifecycle;

TEST_F(Migration, KineOnTheVolumeBecomesAClusterOfThree) {
    if (is_here() && Kine::program().empty()) GTEST_SKIP() << "no kine: run tools/kube-versions ci";
    // Leaves a claim, as the former control plane did.
    install({.replicas = 1});
    cluster().await_steady(1);
    cluster().end();
    cluster().must_kubectl(
        {"delete", "--ignore-not-found", "configmap/q-record", "lease/q-authority"});
    const std::filesystem::path volume = cluster().volume(0);
    for (const auto& entry : std::filesystem::directory_iterator(volume))
        std::filesystem::remove_all(entry.path());

    const TempDir dir;
    Kine kine(dir.path(), kine_in(volume / "state.db"));
    kine.start();
    for (int i = 0; i < 30; ++i) {
        const std::string key = "/registry/pods/" + std::to_string(i % 7);
        kine.write(key, "put " + key + " " + std::to_string(i));
    }
    const Keys before = kine.keys();
    kine.process().kill();
    ASSERT_EQ(run({"chown", "--recursive", "65532:65532", volume}).status, 0);

    cluster().install();
    cluster().scale(3);
    cluster().await_steady(3);
    for (const char* pod : {"q-0", "q-1", "q-2"})
        EXPECT_EQ(
            keys_of({"kubectl", "--namespace", cluster().space(), "exec", pod, "--", "etcdctl"}),
            before)
            << pod;
    EXPECT_TRUE(std::filesystem::exists(volume / "state.db.migrated"));
    EXPECT_NE(cluster().logs(0).find("the migration to etcd is complete"), std::string::npos);
    EXPECT_NE(cluster().must_kubectl({"get", "events"}).find("Migrated"), std::string::npos);
    cluster().must_kubectl({"wait", "--for=condition=quorate/Migrated", "pod/q-0", "--timeout=3m"});
    EXPECT_NE(cluster()
                  .must_kubectl({"exec", "q-0", "--", "quorate", "explain", "--last", "1000"})
                  .find("clients can switch"),
              std::string::npos);
}

}  // namespace
}  // namespace quorate::kube_e2e
