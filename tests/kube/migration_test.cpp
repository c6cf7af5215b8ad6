// A control plane on kine moves into etcd when the chart is installed over its volume.
#include <gmock/gmock.h>

#include "adapters/machine/file_lock.hpp"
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

// The old store is another release, which is reached with TLS.
TEST_F(Migration, TakesAnEtcdThatIsWrittenToWithTheFilesOfTheValuesAndGivesItBack) {
    const Cluster old("old-store",
                      {.replicas = 1, .set = {"policies.networkPolicy.enabled=false"}});
    const std::string external = "controlPlane.backingStore.etcd.external.";
    const std::string add = "controlPlane.statefulSet.persistence.add";
    const std::string address = "q-0.q-headless." + old.space() + ".svc:2379";
    install({.set = {external + "endpoint=" + address, external + "tls.caFile=/old/ca.crt",
                     external + "tls.certFile=/old/client.crt",
                     external + "tls.keyFile=/old/client.key", add + "Volumes[0].name=old",
                     add + "Volumes[0].secret.secretName=old", add + "VolumeMounts[0].name=old",
                     add + "VolumeMounts[0].mountPath=/old"}});
    old.await_steady(1);
    const std::string keys = old.volume(0) / "pki/etcd/";
    cluster().must_kubectl({"create", "secret", "generic", "old", "--from-file=" + keys + "ca.crt",
                            "--from-file=" + keys + "client.crt",
                            "--from-file=" + keys + "client.key"});
    cluster().await_steady(3);
    const auto migrate = [&](Words words) {
        words.insert(words.begin(), "migrate");
        const Ran ran = run(cluster().plugin(words));
        EXPECT_EQ(ran.status, 0) << ran.out << ran.err;
        return ran.out;
    };
    std::string token;
    {
        e2e::Writer load(old.clients(1), pause_of_writer);
        ASSERT_TRUE(load.goes_on());
        token = Json::parse(migrate({"plan", "--output", "json"}))["plan_id"];
        migrate({"apply", "--approve", token});
    }
    const auto all_keys = [](const Cluster& of, const char* pod) {
        return keys_of({"kubectl", "--namespace", of.space(), "exec", pod, "--", "etcdctl"});
    };
    EXPECT_EQ(all_keys(cluster(), "q-2"), all_keys(old, "q-0"));
    const auto old_takes_writes = [&] {
        return old.kubectl({"exec", "q-0", "--", "etcdctl", "put", "late", "x"}).status == 0;
    };
    EXPECT_FALSE(old_takes_writes());
    const std::filesystem::path credentials = cluster().volume(0) / "migration/credentials";
    EXPECT_TRUE(std::filesystem::exists(credentials / "client.key"));
    migrate({"finish", "--approve", token});
    EXPECT_FALSE(std::filesystem::exists(credentials));
    // With the files of this machine, as when pod 0 has lost its volume.
    migrate({"abort", "https://" + address, "--cert-dir", keys});
    EXPECT_TRUE(old_takes_writes());
    EXPECT_NE(cluster().kubectl({"exec", "q-0", "--", "etcdctl", "put", "late", "x"}).status, 0);
}

TEST_F(Migration, ThatRunsIsInTheStatusKeepsARestoreOutAndOutlastsItsCommand) {
    const Cluster old("old-store",
                      {.replicas = 1, .set = {"policies.networkPolicy.enabled=false"}});
    install({.replicas = 1}).await_steady(1);
    old.await_steady(1);
    old.etcdctl(0, {"put", "greeting", "hello"});
    const auto plugin = [&](Words words) { return run(cluster().plugin(words)); };
    const Ran plan =
        plugin({"migrate", "plan", "https://q-0.q-headless." + old.space() + ".svc:2379",
                "--cert-dir", old.volume(0) / "pki/etcd", "--output=json"});
    ASSERT_EQ(plan.status, 0) << plan.err;
    {
        // The process that carries the migration out waits for this lock.
        const auto held =
            machine::FileLock::attempt(cluster().volume(0) / "migration/migration.lock");
        ASSERT_TRUE(held);
        const TempDir dir;
        const Process apply(
            cluster().plugin({"migrate", "apply", "--approve", Json::parse(plan.out)["plan_id"]}),
            dir / "log");
        cluster().await("the migration in the status", [&] {
            return plugin({"status"}).out.find("migration from https://q-0") != std::string::npos;
        });
        EXPECT_THAT(plugin({"restore", "apply", "file:///none", "--approve", "0"}).err,
                    testing::HasSubstr("a migration into this cluster is running"));
    }
    cluster().await("its end", [&] {
        return plugin({"migrate", "status"}).out.find(": done") != std::string::npos;
    });
    EXPECT_EQ(cluster().etcdctl(0, {"get", "greeting"}), "greeting\nhello\n");

    cluster().await("a write to the old store, before it is closed again", [&] {
        old.etcdctl(0, {"alarm", "disarm"});
        return old.kubectl({"exec", "q-0", "--", "etcdctl", "put", "late", "x"}).status == 0;
    });
    cluster().await("the split in the status", [&] {
        return plugin({"status"}).out.find("accepts writes again after its migration") !=
               std::string::npos;
    });
    const std::string token = Json::parse(plan.out)["plan_id"];
    ASSERT_EQ(plugin({"migrate", "abort", "--approve", token}).status, 0);
    EXPECT_FALSE(std::filesystem::exists(cluster().volume(0) / "migration/credentials"));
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
