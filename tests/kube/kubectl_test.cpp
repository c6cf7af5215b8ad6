// `kubectl quorate` on a running cluster, as a person calls it: kubectl finds the program in PATH
// by its other name, and all requests go through the API server.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <future>

#include "tests/kube/support/lifecycle.hpp"
#include "tests/support/environment.hpp"

namespace quorate::kube_e2e {
namespace fs = std::filesystem;
namespace {

constexpr int refused = 5;
constexpr int unreachable = 3;
constexpr int usage = 2;

struct Kubectl : Lifecycle {
    Kubectl() { fs::create_symlink(quorate_binary(), directory / "kubectl-quorate"); }

    Ran quorate(Words words) {
        words.insert(words.begin(),
                     {"env", "PATH=" + directory.path().string() + ":" + variable("PATH"),
                      "kubectl", "quorate"});
        words.insert(words.end(), {"--namespace", cluster().space()});
        return run(words);
    }
    std::string must_quorate(Words words) {
        const Ran ran = quorate(std::move(words));
        EXPECT_EQ(ran.status, 0) << ran.out << ran.err << cluster().picture();
        return ran.out;
    }
    Json status() {
        return Json::parse(quorate({"status", "q", "--output", "json"}).out, nullptr, false);
    }
    // Waits until all replicas answer and the cluster is as desired.
    void await_status_steady() {
        cluster().await("kubectl quorate status to say steady", [&] {
            const Json now = status();
            return now.is_object() && now["status"]["phase"] == "steady";
        });
    }
    // Waits until the output contains `part`; `said` gets the whole output.
    void await_output(const Words& words, const std::string& part, std::string& said) {
        cluster().await(part, [&] {
            said = quorate(words).out;
            return said.find(part) != std::string::npos;
        });
    }
    // The word after `flag` in the output.
    static std::string word_after(const std::string& text, const std::string& flag) {
        const std::size_t at = text.find(flag + " ");
        if (at == std::string::npos) return "";
        const std::size_t from = at + flag.size() + 1;
        return text.substr(from, text.find_first_of(" \n", from) - from);
    }
    std::string etcdctl(int ordinal, Words words) {
        return cluster().etcdctl(ordinal, std::move(words));
    }
    Json statefulset() {
        return Json::parse(cluster().must_kubectl({"get", "statefulset", "q", "--output", "json"}));
    }

    TempDir directory;
};

bool has(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

TEST_F(Kubectl, StatusExplainAndMembersDescribeALiveCluster) {
    form();
    await_status_steady();
    cluster().await("healthy in the view of all namespaces", [&] {
        const Json view = Json::parse(
            run({cluster().plugin({}).front(), "status", "--all-namespaces", "--output=json"}).out,
            nullptr, false);
        return view.is_object() && std::ranges::any_of(view["clusters"], [&](const Json& one) {
                   return one["namespace"] == cluster().space() && one["state"] == "healthy";
               });
    });
    // On a slow machine an answer may be missing, so each output is awaited.
    std::string table;
    await_output({"status"}, "healthy: 3 of 3 serve, one may fail", table);
    EXPECT_TRUE(has(table, "NAME  READY  ROLE")) << table;
    const Json picture = status();
    for (int i = 0; i < 3; ++i)
        EXPECT_EQ(picture["status"]["members"].at(static_cast<std::size_t>(i))["member_id"],
                  cluster().member_id(i));
    await_output({"status", "sts/q", "--output", "yaml"}, "phase: \"steady\"", table);
    EXPECT_TRUE(has(must_quorate({"status", "q", "--output", "wide"}), "RESTARTS"));

    const std::string members = must_quorate({"members"});
    for (int i = 0; i < 3; ++i)
        EXPECT_TRUE(has(members, cluster().member_id(i))) << members;
    EXPECT_FALSE(has(members, "but not in")) << members;

    std::string printed;
    await_output({"explain", "--last", "50"}, "healthy: 3 of 3", printed);
    for (const char* replica : {"pod q-0 event", "pod q-1 event", "pod q-2 event"})
        EXPECT_TRUE(has(printed, replica)) << printed;

    // Only the last two lines of the log.
    const std::string log = must_quorate({"log", "--replica", "q-2", "--last", "2"});
    EXPECT_EQ(std::count(log.begin(), log.end(), '\n'), 2) << log;
    EXPECT_EQ(log.rfind("{\"level\":", 0), 0U) << log;
    const Ran whose = quorate({"log"});
    EXPECT_EQ(whose.status, 2) << whose.err;
    EXPECT_TRUE(has(whose.err, "--replica: is required")) << whose.err;

    EXPECT_EQ(must_quorate({"set-aside", "list"}), "nothing is set aside\n");

    // The plugin uses the verbs of a pod, which also show the whole cluster.
    cluster().await("a pod's own status to say healthy", [&] {
        return has(cluster()
                       .kubectl({"exec", "q-1", "--container=quorate", "--", "quorate", "status"})
                       .out,
                   "healthy: 3 of 3 serve");
    });

    // Kubernetes keeps the claim for as long as its pod exists.
    cluster().must_kubectl({"delete", "persistentvolumeclaim", "data-q-2", "--wait=false"});
    await_output({"status"}, "its PersistentVolumeClaim is being deleted", table);
    EXPECT_TRUE(has(table, "steady: 3 of 3 serve, one may fail; a restart may fail")) << table;
    EXPECT_TRUE(has(table, ": kubectl delete pod q-2 --namespace " + cluster().space())) << table;
    EXPECT_TRUE(has(cluster().must_kubectl(
                        {"exec", "q-1", "--container=quorate", "--", "quorate", "explain", "-v"}),
                    "pod q-1 event"));

    if (cluster().is_in_vcluster()) return;  // its pods need neither of the next two objects
    // A pod that runs keeps the files of a ConfigMap that is deleted.
    cluster().must_kubectl({"delete", "configmap", "q-config"});
    await_output({"status"}, "the ConfigMap q-config is missing, and a new pod needs it", table);
    cluster().must_kubectl({"delete", "service", "q"});
    await_output({"status"}, "the Service q is missing, and clients need it", table);
    cluster().must_kubectl({"create", "quota", "limits", "--hard", "limits.cpu=20"});
    await_output({"status"}, "Kubernetes would refuse a new pod", table);
}

TEST_F(Kubectl, AMissingRightToExecIsNamed) {
    form({.replicas = 1});
    cluster().must_kubectl(
        {"create", "role", "looks", "--verb=get,list", "--resource=statefulsets.apps,pods"});
    cluster().must_kubectl({"create", "rolebinding", "looks", "--role=looks", "--user=eve"});
    const Ran looks = quorate({"status", "q", "--as", "eve"});
    EXPECT_EQ(looks.status, unreachable) << looks.out << looks.err;
    EXPECT_TRUE(has(looks.out,
                    "q-0 does not answer: User \"eve\" cannot create resource "
                    "\"pods/exec\""))
        << looks.out;
    const Ran nothing = quorate({"status", "q", "--as", "mallory"});
    EXPECT_EQ(nothing.status, refused) << nothing.err;
    EXPECT_TRUE(has(nothing.err, "cannot list resource \"statefulsets\"")) << nothing.err;
    const Ran not_found = quorate({"status", "other"});
    EXPECT_EQ(not_found.status, usage) << not_found.err;
    EXPECT_TRUE(has(not_found.err, "available: q")) << not_found.err;
}

TEST_F(Kubectl, APodThatIsMissingIsNamedAndTheOthersAnswer) {
    form();
    // No node fits, so the next pod stays Pending.
    cluster().must_kubectl(
        {"patch", "statefulset", "q", "--patch",
         R"({"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null},"template":{"spec":{)"
         R"("nodeSelector":{"kubernetes.io/hostname":"nowhere"}}}}})"});
    cluster().delete_pod(2);
    Json now;
    cluster().await("two answers and a pod that is Pending", [&] {
        now = status();
        return now.is_object() && now["pods"][2]["phase"] == "Pending" &&
               now["pods"][0]["answers"] == true && now["pods"][1]["answers"] == true;
    });
    EXPECT_EQ(now["pods"][2]["answers"], false) << now;
    EXPECT_TRUE(has(now["pods"][2]["silent_because"], "the pod is Pending")) << now;
    cluster().must_kubectl({"patch", "statefulset", "q", "--type", "json", "--patch",
                            R"([{"op":"remove","path":"/spec/template/spec/nodeSelector"}])"});
    cluster().delete_pod(2);
    cluster().await_steady(3);
}

// The plan comes later than one call of kubectl may last.
TEST_F(Kubectl, ALostMajorityIsRecoveredByPlanAndToken) {
    install(
        {.set = {"quorate.settings.quorum_lost_after=40s", "quorate.settings.survivors_wait=2s"}});
    cluster().await_steady(3);
    etcdctl(0, {"put", "kept", "by the survivor"});
    const Ran nothing_lost = quorate({"recover", "plan", "q"});
    EXPECT_EQ(nothing_lost.status, refused);
    EXPECT_TRUE(has(nothing_lost.err, "quorum is not lost; there is nothing to recover"));
    EXPECT_FALSE(has(nothing_lost.err, ".sock")) << nothing_lost.err;

    cluster().must_kubectl({"delete", "pvc", "data-q-1", "data-q-2", "--wait=false"});
    cluster().must_kubectl(
        {"delete", "pod", "q-1", "q-2", "--force", "--grace-period=0", "--wait=false"});
    Ran plan;
    cluster().await("a plan", [&] {
        plan = quorate({"recover", "plan", "q"});
        EXPECT_FALSE(has(plan.err, "no agent answers")) << plan.err;
        return plan.status == 0 && has(plan.out, "volumes lost: pods q-1, q-2");
    });
    EXPECT_TRUE(has(plan.out, "kubectl quorate recover apply q")) << plan.out;
    const Ran members = quorate({"members", "q"});
    EXPECT_EQ(members.status, unreachable);
    EXPECT_TRUE(has(members.out, cluster().member_id(0))) << members.out;
    EXPECT_TRUE(has(members.err, "so quorum may be lost; see kubectl quorate status q"))
        << members.err;
    const std::string explained = quorate({"explain", "q"}).out;
    EXPECT_TRUE(has(explained, "kubectl quorate recover plan q")) << explained;
    EXPECT_EQ(quorate({"recover", "apply", "q", "--approve", "0123456789ab"}).status, refused);
    must_quorate({"recover", "apply", "q", "--approve", word_after(plan.out, "--approve")});
    cluster().await_steady(3);
    EXPECT_EQ(cluster().record().epoch, Epoch{2});
    EXPECT_TRUE(has(etcdctl(2, {"get", "kept"}), "by the survivor"));
    await_status_steady();
}

// Replica 0 is one of the lost replicas.
TEST_F(Kubectl, ALostMajorityWithReplicaZeroIsRebuiltFromTheLast) {
    install(
        {.set = {"quorate.settings.quorum_lost_after=5s", "quorate.settings.survivors_wait=2s"}});
    cluster().await_steady(3);
    etcdctl(2, {"put", "kept", "by the last"});
    cluster().must_kubectl({"delete", "pvc", "data-q-0", "data-q-1", "--wait=false"});
    cluster().must_kubectl(
        {"delete", "pod", "q-0", "q-1", "--force", "--grace-period=0", "--wait=false"});
    Ran plan;
    cluster().await("a plan", [&] {
        plan = quorate({"recover", "plan", "q"});
        return plan.status == 0 && has(plan.out, "volumes lost: pods q-0, q-1");
    });
    must_quorate({"recover", "apply", "q", "--approve", word_after(plan.out, "--approve")});
    cluster().await_steady(3);
    EXPECT_EQ(cluster().record().epoch, Epoch{2});
    EXPECT_TRUE(has(etcdctl(0, {"get", "kept"}), "by the last"));
}

TEST_F(Kubectl, ExportedJournalsReplayBitForBitWhileAgentsWrite) {
    form();
    must_quorate({"journal", "export", "q", "--to", directory.path()});
    for (int i = 0; i < 3; ++i) {
        const Ran replayed = run({directory / "kubectl-quorate", "replay", "--quiet",
                                  directory / ("q-" + std::to_string(i) + ".journal")});
        EXPECT_EQ(replayed.status, 0) << replayed.err;
        EXPECT_TRUE(has(replayed.out, "q-" + std::to_string(i) + ": ")) << replayed.out;
        EXPECT_TRUE(has(replayed.out, "events agree")) << replayed.out;
    }
    must_quorate({"report", "q", "--to", directory / "incident.html"});
    EXPECT_TRUE(fs::exists(directory / "incident.html"));
    for (const auto& entry : fs::directory_iterator(directory.path()))
        EXPECT_FALSE(has(entry.path().filename(), ".part")) << entry.path();
    expect_writes_go_on();
}

TEST_F(Kubectl, ThePolicyIsSwitchedBothWaysWhileEveryPodRunsOn) {
    form({.policy = "OrderedReady"});
    const Words ids = cluster().member_ids(3);
    std::vector<std::pair<std::string, int>> pods;
    for (int i = 0; i < 3; ++i)
        pods.emplace_back(cluster().pod_uid(i), cluster().restarts(i));
    for (const auto& [word, policy] : {std::pair<std::string, std::string>{"parallel", "Parallel"},
                                       {"ordered", "OrderedReady"}}) {
        const Json before = statefulset();
        EXPECT_EQ(quorate({"policy", word, "q", "--approve", "0123456789ab"}).status, refused);
        const std::string plan = must_quorate({"policy", word, "q"});
        EXPECT_EQ(statefulset()["metadata"]["uid"], before["metadata"]["uid"])
            << "a plan changes nothing";
        const std::string done =
            must_quorate({"policy", word, "q", "--approve", word_after(plan, "--approve")});
        EXPECT_TRUE(has(done, "all 3 pods kept running without a restart")) << done;
        const Json after = statefulset();
        EXPECT_NE(after["metadata"]["uid"], before["metadata"]["uid"]);
        Json spec = before["spec"];
        spec["podManagementPolicy"] = policy;
        EXPECT_EQ(after["spec"], spec);
        EXPECT_EQ(after["metadata"]["labels"], before["metadata"]["labels"]);
        EXPECT_EQ(after["metadata"]["annotations"], before["metadata"]["annotations"]);
        cluster().await_steady(3);
        for (int i = 0; i < 3; ++i) {
            const auto& [uid, restarts] = pods.at(static_cast<std::size_t>(i));
            EXPECT_EQ(cluster().pod_uid(i), uid);
            EXPECT_EQ(cluster().restarts(i), restarts);
        }
        expect_writes_go_on();
    }
    EXPECT_EQ(cluster().member_ids(3), ids);
    expect_epoch_one();
    // The controller uses the new object, so its pods can be scaled as before.
    cluster().scale(1);
    cluster().await_steady(1);
}

// Claims that would be deleted with their StatefulSet belong to the new one afterwards.
TEST_F(Kubectl, ThePolicyIsSwitchedAndClaimsThatWouldBeDeletedStay) {
    form({.replicas = 1,
          .policy = "OrderedReady",
          .set = {"controlPlane.statefulSet.persistence.volumeClaim.retentionPolicy=Delete"}});
    const Words ids = cluster().member_ids(1);
    const Json claim = cluster().claim(0);
    const auto owner = [this] {
        return cluster().claim(0).value("/metadata/ownerReferences/0/uid"_json_pointer, "");
    };
    ASSERT_EQ(statefulset()["metadata"]["uid"], owner());
    const std::string plan = must_quorate({"policy", "parallel", "q"});
    must_quorate({"policy", "parallel", "q", "--approve", word_after(plan, "--approve")});
    cluster().await("the claim's new owner",
                    [&] { return statefulset()["metadata"]["uid"] == owner(); });
    EXPECT_EQ(cluster().claim(0)["metadata"]["uid"], claim["metadata"]["uid"]);
    cluster().await_steady(1);
    EXPECT_EQ(cluster().member_ids(1), ids);
    expect_writes_go_on();
}

TEST_F(Kubectl, VolumesAndTheQuotaGrowWhileAClientWrites) {
    form();
    const Words ids = cluster().member_ids(3);
    must_quorate({"resize", "--storage", "10Gi"});
    cluster().await_steady(3);
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(cluster().claim(i)["status"]["capacity"]["storage"], "10Gi");
        // The volumes are directories, so this needs a disk of 8.5 GiB.
        const std::string said = etcdctl(i, {"endpoint", "status", "--write-out=json"});
        EXPECT_TRUE(has(said, "\"dbSizeQuota\":4294967296")) << said;
    }
    // The chart of vCluster needs the new size in its values.
    if (!cluster().is_in_vcluster()) {
        const Json spec = statefulset()["spec"];
        cluster().upgrade({});
        EXPECT_EQ(statefulset()["spec"], spec);
    }
    EXPECT_EQ(cluster().member_ids(3), ids);
    expect_writes_go_on();
}

TEST_F(Kubectl, StatusNamesADeletedCaSecretAndItsStepLetsAPodStartAgain) {
    form();
    const Words read{"get", "secret", "q-etcd-certs", "--output", "jsonpath={.data}"};
    const std::string ca = cluster().must_kubectl(read);
    std::string said;
    await_output({"status"}, "healthy: 3 of 3 serve", said);

    cluster().must_kubectl({"delete", "secret", "q-etcd-certs"});
    await_output({"status"}, "a start needs the Secret q-etcd-certs", said);
    EXPECT_FALSE(has(said, "healthy")) << said;
    const Words step{"kubectl",      "create",      "secret",         "generic",
                     "q-etcd-certs", "--namespace", cluster().space()};
    ASSERT_TRUE(has(said, "kubectl create secret generic q-etcd-certs --namespace " + step.back()))
        << said;
    ASSERT_EQ(run(step).status, 0);

    cluster().await("the former CA in the Secret",
                    [&] { return cluster().kubectl(read).out == ca; });
    const std::string former_pod = cluster().pod_uid(1);
    cluster().delete_pod(1);
    cluster().await("another pod", [&] {
        const std::string now = cluster().pod_uid(1);
        return !now.empty() && now != former_pod;
    });
    await_output({"status"}, "healthy: 3 of 3 serve", said);
}

TEST_F(Kubectl, AClientPodWritesWithTheSecretThatTheAgentsCreate) {
    form({.replicas = 1, .set = {"quorate.clients={vcluster}"}});
    // vCluster's own Service leads to its API server.
    const std::string service = cluster().is_in_vcluster() ? "q-headless" : "q";
    const Json container = {
        {"name", "client"},
        {"image", cluster().image_of(0)},
        {"command",
         {"etcdctl", "--endpoints=" + service + ":2379", "--cacert=/tls/ca.crt",
          "--cert=/tls/tls.crt", "--key=/tls/tls.key", "put", "from", "a client"}},
        {"volumeMounts", {{{"name", "tls"}, {"mountPath", "/tls"}}}}};
    const Json volume = {{"name", "tls"}, {"secret", {{"secretName", "q-client-vcluster"}}}};
    const Json pod = {
        {"spec", {{"containers", Json::array({container})}, {"volumes", Json::array({volume})}}}};
    cluster().must_kubectl(
        {"run", "client", "--image=replaced", "--restart=OnFailure", "--overrides=" + pod.dump()});
    cluster().await("the client's key", [&] {
        return has(etcdctl(0, {"get", "from"}), "a client");
    });
    cluster().must_kubectl({"delete", "pod", "client"});

    const std::string uid = cluster().pod_uid(0);
    const Ran unknown = quorate({"client", "add", "later", "--for", "gateway"});
    EXPECT_TRUE(has(unknown.err, R"(--set-json 'quorate.gatewayClients=["later"]')"))
        << unknown.err;
    cluster().upgrade({"quorate.gatewayClients={later}"});
    cluster().await("the Secret of a client that was added later", [&] {
        return object({"v1", "secrets", cluster().space(), "q-client-later"}).contains("data");
    });
    // vCluster replaces its pods for every change of its values.
    if (cluster().is_in_vcluster())
        cluster().await_steady(1);
    else
        EXPECT_EQ(cluster().pod_uid(0), uid);

    const std::string refusal = quorate({"auth", "enable"}).err;
    EXPECT_TRUE(has(refusal, "client later: has no etcd user")) << refusal;
    EXPECT_TRUE(has(quorate({"client", "add", "vcluster", "--all-keys"}).out,
                    "Mount Secret q-client-vcluster"));
    const TempDir dir;
    std::ofstream(dir / "password") << "s3cret\n";
    EXPECT_EQ(quorate({"client", "add", "later", "--for", "gateway", "--all-keys",
                       "--password-file", dir / "password"})
                  .status,
              0);
    EXPECT_EQ(quorate({"client", "add", "vcluster", "--prefix", "/v/"}).status, 0);
    EXPECT_TRUE(has(etcdctl(0, {"user", "list"}), "later\nquorate client\nroot\nvcluster"));
    EXPECT_TRUE(has(etcdctl(0, {"auth", "status"}), "Status: true"));

    EXPECT_EQ(quorate({"client", "remove", "vcluster"}).status, 0);
    EXPECT_EQ(quorate({"client", "add", "vcluster", "--all-keys"}).status, 0);
    EXPECT_TRUE(etcdctl(0, {"user", "list"}).ends_with("root\nvcluster.2\n"));
    const Json secret = object({"v1", "secrets", cluster().space(), "q-client-vcluster"});
    EXPECT_EQ(secret["metadata"]["annotations"]["quorate/etcd-user"], "vcluster.2");
}

TEST_F(Kubectl, StatusLeadsPastAQuotaAndAMissingImage) {
    install({.replicas = 0, .set = {"quorate.image.repository=typo"}});
    cluster().must_kubectl({"create", "quota", "limits", "--hard=limits.cpu=8,limits.memory=32Gi"});
    cluster().upgrade({"controlPlane.statefulSet.highAvailability.replicas=1"});
    std::string said;
    await_output({"status"}, "must specify limits.cpu", said);
    cluster().upgrade({"controlPlane.statefulSet.resources.limits.cpu=1"});
    await_output({"status"}, "cannot be pulled", said);
    cluster().upgrade({"quorate.image.repository=quorate"});
    await_status_steady();
}

// With cgroup v2 the kernel kills the whole container and Kubernetes reports it; with v1 it kills
// only etcd and the agent reports it.
TEST_F(Kubectl, StatusNamesTheMemoryLimitThatKillsEtcd) {
    const std::string limit = "controlPlane.statefulSet.resources.limits.memory=";
    install({.replicas = 1,
             .set = {limit + "128Mi", "controlPlane.statefulSet.resources.requests.memory=64Mi"}});
    cluster().await_steady(1);
    const Words ids = cluster().member_ids(1);
    const std::string value(1 << 20, 'x');
    std::string said;
    cluster().await("status to name the limit", [&] {
        const auto client = cluster().client(0);
        for (int i = 0; i < 30; ++i)
            if (client->put("large", value, seconds(5)).index() != 0) break;
        said = quorate({"status"}).out;
        return has(said, limit + "256Mi");
    });
    EXPECT_FALSE(has(said, "recover plan")) << said;
    const Ran typed = test::run({"sh", "-c", said.substr(said.rfind("): kubectl ") + 3)});
    ASSERT_EQ(typed.status, 0) << said << typed.err;
    await_status_steady();
    EXPECT_EQ(cluster().member_ids(1), ids);
}

TEST_F(Kubectl, TheAuthorityIsReplacedPodByPodWhileAClientWrites) {
    form();
    const Words ids = cluster().member_ids(3);
    const std::string prepared = must_quorate({"certificates", "rotate", "q", "--ca"});
    EXPECT_TRUE(has(prepared, "--ca --finish")) << prepared;
    expect_writes_go_on();  // the writer's certificate is of the former authority

    write_with_a_new_certificate(3);
    if (cluster().is_in_vcluster()) {
        cluster().must_kubectl({"rollout", "restart", "statefulset/q"});
        cluster().must_kubectl({"rollout", "status", "statefulset/q", "--timeout=10m"});
        cluster().await_steady(3);
    }
    must_quorate({"certificates", "rotate", "q", "--ca", "--finish"});
    EXPECT_TRUE(has(must_quorate({"certificates", "rotate", "q"}), "nothing restarts"));
    EXPECT_EQ(cluster().member_ids(3), ids) << "no member was replaced";
    expect_epoch_one();
    expect_writes_go_on();
}

TEST_F(Kubectl, ALockOutEndsWhatAStolenVolumeGives) {
    form();
    const Words ids = cluster().member_ids(3);
    const auto trusted_authorities = [&] {
        return text_of(cluster().volume(0) / "pki/etcd/ca.crt");
    };
    const std::string stolen = trusted_authorities();
    ASSERT_NE(stolen, "");
    must_quorate({"lock-out", "q"});
    EXPECT_EQ(trusted_authorities().find(stolen), std::string::npos);
    const std::size_t before = writer().acknowledged();
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids) << "no member was replaced";
    EXPECT_EQ(writer().acknowledged(), before) << "the writer's certificate is of the stolen CA";
    cluster().forget_certificates();
    writer().use(cluster().clients(3));
    expect_writes_go_on();
}

TEST_F(Kubectl, AClusterGoesBackToASnapshotAlsoWithoutItsClaims) {
    form();
    writer().stop();
    etcdctl(0, {"put", "/registry/pods/ns/a", "then"});
    const std::string store = directory / "store";
    fs::create_directory(store);
    must_quorate({"backup", "create", store, "q"});
    etcdctl(0, {"put", "/registry/pods/ns/a", "now"});
    etcdctl(0, {"put", "/registry/secrets/ns/b", "now"});

    const std::string plan =
        must_quorate({"restore", "plan", store, "--accept-loss=signature", "q"});
    EXPECT_TRUE(has(plan, "pods            0                0            1")) << plan;
    EXPECT_TRUE(has(plan, "secrets         1                0            0")) << plan;
    const Words apply{"restore",   "apply",
                      store,       "--accept-loss=signature",
                      "--approve", word_after(plan, "--approve"),
                      "q"};
    EXPECT_TRUE(has(must_quorate(apply), "restored"));
    EXPECT_EQ(etcdctl(2, {"get", "--print-value-only", "/registry/pods/ns/a"}), "then\n");
    EXPECT_EQ(etcdctl(2, {"get", "/registry/secrets/ns/b"}), "");
    EXPECT_EQ(cluster().record().epoch, Epoch{2});
    EXPECT_FALSE(cluster().set_aside(0).empty()) << "today's data";
    EXPECT_TRUE(has(must_quorate(apply), "carried out already"));

    cluster().scale(0);
    cluster().await_no_pods();
    for (const int replica : {0, 1, 2})
        cluster().must_kubectl({"delete", "pvc", "data-q-" + std::to_string(replica)});
    cluster().scale(3);
    cluster().await("the agent of replica 0", [&] { return !cluster().status(0).is_null(); });
    const std::string again =
        must_quorate({"restore", "plan", store, "--accept-loss=signature", "q"});
    EXPECT_TRUE(has(again, "no member is serving")) << again;
    must_quorate({"restore", "apply", store, "--accept-loss=signature", "--approve",
                  word_after(again, "--approve"), "q"});
    EXPECT_EQ(etcdctl(1, {"get", "--print-value-only", "/registry/pods/ns/a"}), "then\n");
    EXPECT_EQ(cluster().record().epoch, Epoch{3});
}

// Another program keeps setting the replica count, as the self-heal of Argo CD does.
TEST_F(Kubectl, ARestoreEndsWithoutItsCommandWhileTheReplicaCountIsSetBack) {
    Cluster::Options options;
    options.policy = "OrderedReady";
    form(options);
    writer().stop();
    etcdctl(0, {"put", "a", "then"});
    const std::string store = directory / "store";
    fs::create_directory(store);
    must_quorate({"backup", "create", store, "q"});
    etcdctl(0, {"put", "a", "now"});
    const std::string token = word_after(
        must_quorate({"restore", "plan", store, "--accept-loss=signature", "q"}), "--approve");
    const std::string pod = cluster().pod_uid(0);
    const Ran left = quorate({"restore", "apply", store, "--accept-loss=signature", "--approve",
                              token, "--timeout", "1ms", "q"});
    // On a slow machine the restore is done before the command's first look.
    EXPECT_TRUE(has(left.err, "the agents go on") || has(left.out + left.err, ": done"))
        << left.out << left.err;
    cluster().await("the next epoch", [&] {
        cluster().scale(3);
        return cluster().record().epoch == Epoch{2};
    });
    cluster().await_steady(3);
    EXPECT_EQ(etcdctl(2, {"get", "--print-value-only", "a"}), "then\n");
    EXPECT_EQ(cluster().pod_uid(0), pod) << "only etcd was restarted";

    // A restore that has ended never acts again.
    etcdctl(0, {"put", "a", "later"});
    cluster().delete_pod(0);
    cluster().await("a new pod", [&] { return cluster().pod_uid(0) != pod; });
    cluster().await_steady(3);
    EXPECT_EQ(etcdctl(0, {"get", "--print-value-only", "a"}), "later\n");
}

TEST_F(Kubectl, PauseStopsAllReplicasAndResumeStartsAsMany) {
    form();
    const Words ids = cluster().member_ids(3);
    must_quorate({"pause", "q"});
    cluster().await_no_pods();
    EXPECT_TRUE(has(must_quorate({"status", "q"}), "paused: members and data are kept"));
    EXPECT_EQ(cluster().record().replicas.size(), 3U) << "no member was removed";
    // As if another tool had scaled it to zero.
    cluster().must_kubectl({"annotate", "statefulset", "q", "quorate/replicas-before-pause-"});
    must_quorate({"resume", "q"});
    must_quorate({"wait", "q", "--for", "steady", "--replicas", "3", "--timeout", "170s"});
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    expect_epoch_one();
    expect_writes_go_on();
}

}  // namespace
}  // namespace quorate::kube_e2e
