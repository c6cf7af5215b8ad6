// Some keys return into a cluster that goes on serving: `restore plan` with --key, --prefix or
// --kube-namespace, and `restore apply`.
#include <gtest/gtest.h>

#include <fstream>
#include <map>

#include "tests/e2e/support/cluster.hpp"
#include "tests/e2e/support/control_plane.hpp"

namespace quorate::e2e {
namespace {

struct PartialRestore : testing::Test {
    void start() {
        std::filesystem::create_directory(store);
        cluster.emplace(Cluster::Options{.replicas = 1, .set = {"backup_store=" + store}});
        cluster->await("the first snapshot", [&] {
            const Ran listed = run({quorate_binary(), "backup", "list", store, "--output", "json"});
            return listed.status == 0 && !nlohmann::json::parse(listed.out).empty();
        });
    }
    Ran plan(Cluster::Words words) const {
        words.insert(words.begin(), {"restore", "plan", store, "--output", "json"});
        return cluster->command(words);
    }
    Ran apply(const Ran& planned) const {
        if (planned.status != 0) return planned;
        const std::string token = nlohmann::json::parse(planned.out).at("plan_id");
        return cluster->command({"restore", "apply", "--approve", token});
    }
    std::string value_of(const std::string& key) const {
        const auto answer = cluster->serving_client()->get(key, seconds(30));
        return std::get<std::optional<std::string>>(answer).value_or("absent");
    }

    const test::TempDir dir;
    const std::string store = dir / "store";
    std::optional<Cluster> cluster;
};

// More keys and bytes than one transaction takes. The plan is made before the backup has the
// deletion.
TEST_F(PartialRestore, BringsBackAPrefixAndKeepsAllLaterWrites) {
    start();
    std::map<std::string, std::string> deleted;
    for (std::size_t i = 0; i < 140; ++i)
        deleted["/app/" + std::to_string(i)] = std::string(i < 3 ? 700'000 : 1, 'v');
    for (const auto& [key, value] : deleted)
        cluster->put(key, value);
    std::vector<etcd::Change> changes;
    for (const auto& [key, value] : deleted) {
        changes.push_back({Revision{}, 0, true, key, ""});
        if (changes.size() < 70) continue;
        const auto erased = cluster->serving_client()->repeat(changes, seconds(30));
        ASSERT_TRUE(std::holds_alternative<Revision>(erased));
        changes.clear();
    }
    cluster->put("/app/later", "kept");
    Writer writer(cluster->clients(1));
    const Ran planned = plan({"--prefix", "/app/"});
    for (int times = 0; times < 2; ++times) {
        const Ran applied = apply(planned);
        ASSERT_EQ(applied.status, 0) << applied.err;
    }
    writer.stop();
    EXPECT_EQ(nlohmann::json::parse(planned.out)["keys"].size(), deleted.size());
    for (const auto& [key, value] : deleted)
        EXPECT_TRUE(value_of(key) == value) << key;
    EXPECT_EQ(value_of("/app/later"), "kept");
    EXPECT_EQ(writer.missing(), "");
}

TEST_F(PartialRestore, OverwritesAKeyOnlyWithConsentToItsCurrentValue) {
    start();
    cluster->put("a", "saved");
    cluster->erase("a");
    const Ran while_absent = plan({"--key", "a"});
    cluster->put("a", "again");
    EXPECT_EQ(apply(while_absent).status, 5);
    EXPECT_TRUE(nlohmann::json::parse(plan({"--key", "a"}).out)["plan_id"].is_null());
    const Ran outdated = plan({"--key", "a", "--overwrite"});
    cluster->put("a", "newer");
    EXPECT_EQ(apply(outdated).status, 5);
    EXPECT_EQ(value_of("a"), "newer");
    EXPECT_EQ(apply(plan({"--key", "a", "--overwrite"})).status, 0);
    EXPECT_EQ(value_of("a"), "saved");
}

using LongPartialRestore = PartialRestore;

TEST_F(LongPartialRestore, TakesTheNewestSnapshotIfTheBackupEndsBeforeTheDeletion) {
    std::filesystem::create_directory(store);
    cluster.emplace(Cluster::Options{.replicas = 1, .set = {}});
    cluster->put("a", "saved");
    ASSERT_EQ(cluster->command({"backup", "create", store}).status, 0);
    cluster->erase("a");
    const Ran applied = apply(plan({"--key", "a"}));
    ASSERT_EQ(applied.status, 0) << applied.err;
    EXPECT_EQ(value_of("a"), "saved");
}

constexpr const char* objects_of_prod = R"(
{apiVersion: v1, kind: Namespace, metadata: {name: prod}}
---
{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: prod}, stringData: {password: a}}
---
{apiVersion: v1, kind: Secret, metadata: {name: b, namespace: prod}, stringData: {password: b}}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: prod}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: prod}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: none}]}
)";

TEST_F(LongPartialRestore, BringsBackANamespaceWhoseObjectsKeepTheirUidsAndStay) {
    if (ControlPlane::programs().empty())
        GTEST_SKIP() << "no Kubernetes: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to "
                        "tools/kube-versions --dir";
    start();
    ControlPlane kube(dir.path());
    kube.start_api_server(*cluster);
    kube.start_controllers("*");
    const auto kubectl = [&](const Cluster::Words& words) {
        const Ran ran = kube.kubectl(words);
        EXPECT_EQ(ran.status, 0) << ran.err;
        return ran.out;
    };
    const auto uids = [&](const std::string& kinds) {
        return kubectl({"get", kinds, "--namespace=prod", "--no-headers",
                        "--output=custom-columns=:.kind,:.metadata.name,:.metadata.uid,"
                        ":.metadata.deletionTimestamp,:.spec.clusterIP"});
    };
    const auto has_pods = [&](int count) {
        return eventually([&] { return std::ranges::count(uids("pods"), '\n') == count; });
    };
    const std::string kinds =
        "deployments,replicasets,pods,secrets,services,endpoints,serviceaccounts,configmaps";
    std::ofstream(dir / "prod.yaml") << "# The objects of the test." << objects_of_prod;
    kubectl({"apply", "--filename", dir / "prod.yaml"});
    ASSERT_TRUE(has_pods(2));
    ASSERT_TRUE(eventually([&] { return !uids("configmaps").empty(); }));
    const std::string before = uids(kinds);

    Writer writer(cluster->clients(1));
    for (const char* round : {"first", "second"}) {
        kubectl({"delete", "namespace", "prod"});
        kubectl({"create", "configmap", round});
        const Ran applied = apply(plan({"--kube-namespace", "prod"}));
        ASSERT_EQ(applied.status, 0) << applied.out << applied.err;
        // When the garbage collector has removed this orphan, it has seen all that came before.
        std::ofstream(dir / "orphan.yaml")
            << "apiVersion: v1\nkind: Pod\nspec: {containers: [{name: a, image: none}]}\n"
               "metadata: {name: orphan, namespace: prod, ownerReferences: "
               "[{apiVersion: v1, kind: Secret, name: none, uid: none}]}\n";
        kubectl({"create", "--filename", dir / "orphan.yaml"});
        ASSERT_TRUE(has_pods(2));
        EXPECT_EQ(uids(kinds), before) << applied.out;
        kubectl({"get", "configmap", round});
    }
    kubectl({"scale", "deployment", "web", "--namespace=prod", "--replicas=3"});
    EXPECT_TRUE(has_pods(3));
    writer.stop();
    EXPECT_EQ(writer.missing(), "");
    EXPECT_TRUE(writer.failures().empty());
}

}  // namespace
}  // namespace quorate::e2e
