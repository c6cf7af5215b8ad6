// The chart as a GitOps tool applies it, in a namespace that denies all traffic by default and runs
// pods under a user id of its own. tests/kube/meson.build also runs this on IPv6 alone, and under
// another cluster domain.
#include <gmock/gmock.h>

#include <random>

#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

using testing::HasSubstr;

constexpr const char* default_deny = R"(
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: default-deny}
spec: {podSelector: {}, policyTypes: [Ingress, Egress]}
)";

std::string claim_named(const std::string& name) {
    return "---\napiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: " + name +
           "}\nspec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}\n";
}

struct StrictCluster : Lifecycle {
    void SetUp() override {
        Lifecycle::SetUp();
        if (!IsSkipped()) lab({"policies-on"});
    }
    void TearDown() override {
        Lifecycle::TearDown();
        if (!IsSkipped()) lab({"policies-off"});
    }

    // OpenShift gives a pod a user and a volume group from the range of its namespace, and group 0.
    Cluster::Options strict(Words set, const std::string& objects = "") const {
        const std::string context = "controlPlane.statefulSet.security.podSecurityContext.";
        // The test itself connects from the network of the API server.
        const bool is_ipv6 = api().access().server.find('[') != std::string::npos;
        set.insert(set.end(),
                   {"quorate.userIsAssigned=true", context + "runAsUser=" + user,
                    context + "fsGroup=" + user, context + "runAsGroup=0",
                    "controlPlane.statefulSet.persistence.volumeClaim.storageClass=strict",
                    "policies.networkPolicy.controlPlane.ingress[0].from[0].ipBlock.cidr=" +
                        std::string(is_ipv6 ? "fd00:200::/64" : "10.200.0.0/24")});
        return {.set = std::move(set),
                .labels = {"pod-security.kubernetes.io/enforce=restricted"},
                .objects = default_deny + objects,
                .is_only_rendered = true};
    }
    std::string status() { return run(cluster().plugin({"status"})).out; }
    std::string names_of(const std::string& kinds, const Words& how = {}) {
        Words words{"get", kinds, "--output", "name"};
        words.insert(words.end(), how.begin(), how.end());
        return cluster().must_kubectl(words);
    }

    const std::string user = std::to_string(1'000'000'000 + std::random_device()() % 100'000'000);
};

TEST_F(StrictCluster, FormsServesUnderEachNameAndHeals) {
    form(strict({}));
    const std::string service = "q." + cluster().space();
    for (const std::string& host :
         {service, service + ".svc", service + ".svc." + cluster_domain()})
        EXPECT_EQ(cluster().etcdctl(0, {"--endpoints=https://" + host + ":2379", "put", "a", "b"}),
                  "OK\n");
    const std::string id = cluster().member_id(1);
    cluster().delete_pod_and_claim(1);
    cluster().await_replaced(1, id);
    cluster().await_steady(3);
    expect_writes_go_on();
}

// With a rule for egress the chart allows only what it knows to be needed.
TEST_F(StrictCluster, RollsOutAndPrunesTheJobOfTheRolloutBefore) {
    Cluster::Options options =
        strict({"policies.networkPolicy.controlPlane.egress[0].ports[0].port=9000"});
    options.policy = "OrderedReady";
    form(options);
    const std::string job_before = names_of("jobs");
    cluster().upgrade({"quorate.settings.unresponsive_after=2m"});
    EXPECT_THAT(names_of("jobs"), testing::Not(HasSubstr(job_before)));
    cluster().must_kubectl({"wait", "--for=condition=Complete", "jobs", "--all", "--timeout=5m"});
    cluster().must_kubectl({"rollout", "status", "statefulset/q", "--timeout=5m"});
    cluster().await_steady(3);
    expect_writes_go_on();
}

TEST_F(StrictCluster, BacksUpToAClaimAndMarksWhatAgentsMakeAgainstPruning) {
    install(strict({"quorate.backup.continuous=true", "quorate.backup.store=file:///backup",
                    "quorate.backup.volumeClaim=backups", "quorate.clients={shop}"},
                   claim_named("backups")));
    cluster().await_steady(3);
    cluster().await("a current backup", [&] {
        const Json all =
            Json::parse(run(cluster().plugin({"status", "--output", "json"})).out, nullptr, false);
        return all.is_object() && all["status"]["backup"]["state"] == "current";
    });
    cluster().must_kubectl(
        {"wait", "--for=jsonpath={.data}", "secret/q-client-shop", "--timeout=5m"});
    const Json made = Json::parse(cluster().must_kubectl(
        {"get", "configmap/q-record", "secret/q-etcd-certs", "secret/q-backup-key",
         "secret/q-client-shop", "secret/q-client-quorate-backup", "--output", "json"}));
    for (const Json& object : made["items"])
        EXPECT_THAT(
            object.value("/metadata/annotations/argocd.argoproj.io~1sync-options"_json_pointer, ""),
            HasSubstr("Prune=false"))
            << object["metadata"]["name"];
    cluster().must_kubectl({"delete", "deployment", "q-backup"});  // no pod may be left at the end
}

TEST_F(StrictCluster, FoundsNothingBesideTheDataOfADeployedEtcdUntilThatIsAbandoned) {
    Cluster::Options options = strict({}, claim_named("data-q-etcd-0"));
    options.replicas = 1;
    install(options);
    cluster().await("status to name the choice", [&] {
        return status().find("quorate.deployedEtcd.abandoned: true") != std::string::npos;
    });
    EXPECT_FALSE(cluster().has_record());
    cluster().upgrade({"quorate.deployedEtcd.abandoned=true"});
    cluster().await_steady(1);
}

}  // namespace
}  // namespace quorate::kube_e2e
