// A control plane on kine moves into etcd when the chart is installed over its volume.
#include "tests/kube/support/lifecycle.hpp"
#include "tests/kube/support/random_kills.hpp"
#include "tests/support/kine.hpp"

namespace quorate::kube_e2e {
namespace {

struct Migration : Lifecycle {
    void SetUp() override {
        Lifecycle::SetUp();
        if (is_here() && Kine::program().empty())
            GTEST_SKIP() << "no kine: run tools/kube-versions ci";
    }

    // Leaves no pod, and a claim as the former control plane did. Returns the keys in its database.
    Keys leave_only_kine() {
        cluster().empty_volumes();
        cluster().delete_record();
        const TempDir dir;
        Kine kine(dir.path(), kine_in(cluster().volume(0) / "state.db"));
        kine.start();
        for (int i = 0; i < 30; ++i) {
            const std::string key = "/registry/pods/" + std::to_string(i % 7);
            kine.write(key, "put " + key + " " + std::to_string(i));
        }
        const Keys keys = kine.keys();
        kine.process().kill();
        EXPECT_EQ(run({"chown", "--recursive", "65532:65532", cluster().volume(0)}).status, 0);
        return keys;
    }
    bool kine_is_renamed() {
        return std::filesystem::exists(cluster().volume(0) / "state.db.migrated");
    }
    void expect_in_every_pod(const Keys& keys) {
        const std::string& space = cluster().space();
        for (const char* pod : {"q-0", "q-1", "q-2"})
            EXPECT_EQ(keys_of({"kubectl", "--namespace", space, "exec", pod, "--", "etcdctl"}),
                      keys)
                << pod;
    }
};

using LongMigration = Migration;

TEST_F(Migration, KineOnTheVolumeBecomesAClusterOfThree) {
    install({.replicas = 1}).await_steady(1);
    const Keys before = leave_only_kine();
    cluster().uninstall();
    cluster().install();
    cluster().scale(3);
    cluster().await_steady(3);
    expect_in_every_pod(before);
    EXPECT_TRUE(kine_is_renamed());
    EXPECT_NE(cluster().logs(0).find("the migration to etcd is complete"), std::string::npos);
    EXPECT_NE(cluster().must_kubectl({"get", "events"}).find("Migrated"), std::string::npos);
    cluster().must_kubectl({"wait", "--for=condition=quorate/Migrated", "pod/q-0", "--timeout=3m"});
    EXPECT_NE(cluster()
                  .must_kubectl({"exec", "q-0", "--", "quorate", "explain", "--last", "1000"})
                  .find("clients can switch"),
              std::string::npos);
}

TEST_F(LongMigration, OfKineEndsByItselfWhereverAnAgentIsKilled) {
    install({}).await_steady(3);
    for (RandomKills kills(cluster()); kills.needs_round();) {
        const Keys before = leave_only_kine();
        cluster().scale(3);
        cluster().await("the agent that migrates", [&] { return cluster().agent(0) != 0; });
        kills.disturb([&] { return kine_is_renamed(); });
        expect_in_every_pod(before);
    }
}

}  // namespace
}  // namespace quorate::kube_e2e
