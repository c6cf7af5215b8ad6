// Three real API servers share one cluster, each under its own prefix and with its own user, as
// Kamaji sets them up.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <fstream>
#include <thread>

#include "tests/e2e/support/cluster.hpp"
#include "tests/e2e/support/control_plane.hpp"

namespace quorate::e2e {
namespace {

constexpr const char* objects_of_shop = R"(
{apiVersion: v1, kind: Namespace, metadata: {name: NAME}}
---
{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: NAME}, stringData: {password: a}}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: NAME}
spec: {type: NodePort, clusterIP: 10.96.0.80, ports: [{port: 80, nodePort: 30080}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: NAME}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: none}]}
)";

class Tenant : public ControlPlane {
  public:
    Tenant(const Cluster& cluster, const std::filesystem::path& dir, const std::string& name)
        : ControlPlane((std::filesystem::create_directory(dir), dir)), dir_(dir) {
        const Ran added = cluster.command(
            {"client", "add", name, "--prefix", "/" + name + "/", "--to", dir / "client"});
        if (added.status != 0) throw std::runtime_error(added.err);
        start_api_server({"--etcd-servers=" + cluster.client_url(0), "--etcd-prefix=/" + name,
                          "--etcd-compaction-interval=0",
                          "--etcd-cafile=" + (dir / "client" / "ca.crt").string(),
                          "--etcd-certfile=" + (dir / "client" / "tls.crt").string(),
                          "--etcd-keyfile=" + (dir / "client" / "tls.key").string()});
    }

    void run_controllers() {
        start_controllers("deployment,replicaset,serviceaccount,namespace,garbagecollector");
    }
    std::string must(const Cluster::Words& words) const {
        const Ran ran = kubectl(words);
        EXPECT_EQ(ran.status, 0) << ran.err;
        return ran.out;
    }
    // Each has the same cluster IP and node port.
    void open_shop(const std::string& name) const {
        std::string text = objects_of_shop;
        for (std::size_t at; (at = text.find("NAME")) != text.npos;)
            text.replace(at, 4, name);
        std::ofstream(dir_ / "shop.yaml") << "# The objects of the test." << text;
        must({"apply", "--filename", dir_ / "shop.yaml"});
        EXPECT_TRUE(has_pods(name, 2));
    }
    bool has_pods(const std::string& space, int count) const {
        return eventually([&] {
            return std::ranges::count(must({"get", "pods", "-n", space, "-o", "name"}), '\n') ==
                   count;
        });
    }
    std::string objects() const {
        return must({"get",
                     "namespaces,deployments,replicasets,pods,secrets,services,serviceaccounts",
                     "--all-namespaces", "--no-headers",
                     "--output=custom-columns=:.kind,:.metadata.name,:.metadata.uid,"
                     ":.metadata.deletionTimestamp,:.spec.clusterIP,:.spec.replicas,:.data"});
    }

  private:
    std::filesystem::path dir_;
};

// Creates ConfigMaps through an API server, and repeats no request.
class ObjectWriter {
  public:
    explicit ObjectWriter(const Tenant& tenant) : tenant_(tenant) {}

    void expect_no_failure_and_no_loss() {
        thread_.request_stop();
        thread_.join();
        EXPECT_EQ(failed_, 0);
        EXPECT_GT(created_, 0);
        const std::string names =
            tenant_.must({"get", "configmaps", "--selector=by=writer", "-o", "name"});
        EXPECT_EQ(std::ranges::count(names, '\n'), created_);
    }

  private:
    void write(const std::stop_token& stop) {
        http::Request request = tenant_.request("/api/v1/namespaces/default/configmaps");
        request.method = "POST";
        while (!stop.stop_requested()) {
            request.body = R"({"metadata": {"labels": {"by": "writer"}, "name": "w)" +
                           std::to_string(created_ + failed_) + "\"}}";
            const auto answer = http::fetch(request, seconds(60));
            ++(answer && answer->status == 201 ? created_ : failed_);
        }
    }

    const Tenant& tenant_;
    int created_ = 0;
    int failed_ = 0;
    std::jthread thread_{[this](const std::stop_token& stop) { write(stop); }};
};

struct LongTenants : testing::Test {
    static constexpr int quota_mib = 48;

    void SetUp() override {
        if (ControlPlane::programs().empty())
            GTEST_SKIP() << "no Kubernetes: run tools/kube-versions ci, and set QUORATE_KUBE_DIR "
                            "to tools/kube-versions --dir";
        std::filesystem::create_directory(store);
        cluster.emplace(Cluster::Options{
            .replicas = 1,
            .set = {"backup_store=" + store, "quota=" + std::to_string(quota_mib) + "MiB"}});
        const Ran enabled = cluster->command({"auth", "enable"});
        ASSERT_EQ(enabled.status, 0) << enabled.err;
        for (const char* name : {"t1", "t10", "t2"})
            tenants.emplace_back(*cluster, dir / name, name);
    }
    Ran plan(Cluster::Words words) const {
        words.insert(words.begin(), {"restore", "plan", "--output", "json"});
        return cluster->command(words);
    }
    Ran apply(const Ran& planned) const {
        if (planned.status != 0) return planned;
        const std::string token = nlohmann::json::parse(planned.out).at("plan_id");
        return cluster->command({"restore", "apply", "--approve", token});
    }

    const test::TempDir dir;
    const std::string store = dir / "store";
    std::optional<Cluster> cluster;
    std::deque<Tenant> tenants;
};

TEST_F(LongTenants, OneGoesBackInTimeWhileTheOthersWrite) {
    Tenant& tenant = tenants[0];
    tenant.run_controllers();
    tenant.open_shop("prod");
    const std::string before = tenant.objects();
    const Revision then = cluster->put("/mark", "");
    ObjectWriter second(tenants[1]), third(tenants[2]);

    tenant.must({"delete", "namespace", "prod"});
    tenant.open_shop("later");
    tenant.must({"create", "secret", "generic", "later"});
    tenant.controllers().kill();
    const Ran applied =
        apply(plan({"--prefix", "/t1/", "--exact", "--revision", std::to_string(then.value)}));
    ASSERT_EQ(applied.status, 0) << applied.out << applied.err;

    // The API server has run all the time. The controllers must accept the state, and go on.
    tenant.run_controllers();
    tenant.must({"create", "namespace", "probe"});
    tenant.must({"delete", "namespace", "probe"});
    EXPECT_EQ(tenant.objects(), before) << applied.out;
    tenant.must({"scale", "deployment", "web", "--namespace=prod", "--replicas=3"});
    EXPECT_TRUE(tenant.has_pods("prod", 3));
    second.expect_no_failure_and_no_loss();
    third.expect_no_failure_and_no_loss();
}

TEST_F(LongTenants, OneGetsANamespaceBackWhoseNameAndAddressesAnotherHasToo) {
    for (Tenant* tenant : {&tenants[0], &tenants[1]}) {
        tenant->run_controllers();
        tenant->open_shop("prod");
    }
    const std::string before = tenants[0].objects(), of_other = tenants[1].objects();
    ObjectWriter third(tenants[2]);
    tenants[0].must({"delete", "namespace", "prod"});

    const Ran unclear = plan({"--kube-namespace", "prod"});
    EXPECT_EQ(unclear.status, 2);
    EXPECT_NE(unclear.err.find("/t1/, /t10/, /t2/"), std::string::npos) << unclear.err;
    const Ran applied = apply(plan({"--kube-namespace", "prod", "--kube-prefix", "/t1"}));
    ASSERT_EQ(applied.status, 0) << applied.out << applied.err;
    EXPECT_EQ(tenants[0].objects(), before) << applied.out;
    EXPECT_EQ(tenants[1].objects(), of_other);
    third.expect_no_failure_and_no_loss();
}

// None of the API servers compacts.
TEST_F(LongTenants, WriteTenTimesTheQuotaAndNoWriteIsRefused) {
    for (const Tenant& tenant : tenants)
        tenant.must({"create", "configmap", "large"});
    for (std::size_t write = 0; write < 10 * quota_mib * 4; ++write) {
        http::Request request =
            tenants[write % 3].request("/api/v1/namespaces/default/configmaps/large");
        request.method = "PUT";
        request.body = R"({"metadata": {"name": "large"}, "data": {"a": ")" +
                       std::to_string(write) + std::string(256 << 10, 'x') + "\"}}";
        const auto answer = http::fetch(request, seconds(60));
        ASSERT_TRUE(answer) << write;
        ASSERT_EQ(answer->status, 200U) << write << ": " << answer->body;
    }
}

}  // namespace
}  // namespace quorate::e2e
