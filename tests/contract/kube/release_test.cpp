// The chart, installed by Helm on a real API server with the real controllers for StatefulSets,
// claims and quotas. There are no nodes: a test writes the status that a kubelet would.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "adapters/base/base64.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/client_secret.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/quantity.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/kube/vcluster.hpp"
#include "tests/contract/kube/api_server.hpp"
#include "tests/support/environment.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::kube {
namespace {

namespace fs = std::filesystem;
using quorate::test::eventually;
using quorate::test::Ran;
using quorate::test::variable;
using test::ApiServer;
using test::shared_server;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using Words = std::vector<std::string>;

const std::string set = "controlPlane.statefulSet.";
const std::string claim_size = set + "persistence.volumeClaim.size=";

// An API server answers requests long before it reports that it is ready.
void await_readiness(const Access& access) {
    const Words probe{ApiServer::program().parent_path() / "kubectl",
                      "get",
                      "--raw=/readyz",
                      "--token=admin-token",
                      "--server",
                      access.server,
                      "--certificate-authority",
                      access.ca};
    if (!eventually([&] { return quorate::test::run(probe).status == 0; }))
        throw std::runtime_error("kube-apiserver does not get ready");
}

struct Controllers {
    Controllers() {
        const Access access = shared_server().access();
        std::ofstream(dir / "config") << "apiVersion: v1\nkind: Config\ncurrent-context: c\n"
                                      << "contexts: [{name: c, context: {cluster: k, user: u}}]\n"
                                      << "users: [{name: u, user: {token: admin-token}}]\n"
                                      << "clusters: [{name: k, cluster: {server: '" << access.server
                                      << "', certificate-authority: " << access.ca << "}}]\n";
        fs::create_symlink(quorate::test::quorate_binary(), dir / "kubectl-quorate");
        await_readiness(access);  // the controller manager waits only ten seconds, and then exits
        manager.start(
            {ApiServer::program().parent_path() / "kube-controller-manager", "--kubeconfig",
             dir / "config", "--secure-port=0", "--leader-elect=false",
             "--pvclaimbinder-sync-period=1s",
             "--controllers=statefulset,garbagecollector,resourcequota,persistentvolume-binder"},
            dir / "log");
    }
    quorate::test::TempDir dir;
    quorate::test::Process manager;
};

class Release : public testing::Test {
  protected:
    void SetUp() override {
        if (ApiServer::program().empty()) GTEST_SKIP() << test::no_api_server;
        must({"kubectl", "create", "namespace", space});
    }

    Ran run(Words words) const {
        static const Controllers controllers;
        words.insert(words.begin(), {"env", "KUBECONFIG=" + (controllers.dir / "config").string(),
                                     "KUBECACHEDIR=" + (controllers.dir / "cache").string(),
                                     "PATH=" + controllers.dir.path().string() + ":" +
                                         ApiServer::program().parent_path().string() + ":" +
                                         variable("QUORATE_KUBE_DIR") + "/" + helm_part});
        words.insert(words.end(), {"--namespace", space});
        return quorate::test::run(words);
    }
    std::string must(const Words& words) const {
        const Ran ran = run(words);
        if (ran.status != 0) throw std::runtime_error(ran.out + ran.err);
        return ran.out;
    }
    Words helm(const std::string& values) const {
        return {"helm", "upgrade", "--install", "q", chart, "--reuse-values", "--set", values};
    }
    void create(const std::string& yaml) const {
        std::ofstream(dir / "object.yaml") << "---\n" << yaml;
        must({"kubectl", "create", "--validate=false", "--filename", dir / "object.yaml"});
    }
    void set_status(const std::string& name, const std::string& yaml) const {
        must({"kubectl", "patch", name, "--subresource=status", "--type=merge", "--patch",
              "status: " + yaml});
    }
    Json object(const std::string& kind, const std::string& name) const {
        const Resource resource{kind == "statefulsets" ? "apps/v1" : "v1", kind, space, name};
        const auto answer = shared_server().client()->get(resource, Read::quorum, test::patience);
        return answer && answer->ok() ? answer->body : Json();
    }
    void await(const std::string& kind, const std::string& name, const char* path,
               const Json& value) const {
        if (!eventually([&] { return field(object(kind, name), path) == value; }))
            throw std::runtime_error(path + (" of " + object(kind, name).dump()));
    }
    std::string status() const { return run({"kubectl-quorate", "status"}).out; }
    std::string status_with(const std::string& part) const {
        std::string out;
        EXPECT_TRUE(eventually([&] { return (out = status()).find(part) != std::string::npos; }))
            << out;
        return out;
    }

    // A folder of tools/kube-versions. Helm 4 applies on the server, and Helm 3 does not.
    std::string helm_part = variable("QUORATE_HELM").empty() ? "helm4" : variable("QUORATE_HELM");
    const std::string space = test::fresh_name();
    const std::string chart = variable("QUORATE_ROOT") + "/deploy/chart";
    quorate::test::TempDir dir;
};

// --- The peers of the chart etcd
// ------------------------------------------------------------------

struct EtcdPeers : Release {
    Ran install(const std::string& values = "") const {
        return run({"helm", "upgrade", "--install", "q", variable("QUORATE_ROOT") + "/deploy/etcd",
                    "--set", "fullnameOverride=q,auth.rbac.create=false" + values});
    }
    bool have_tls() const {
        return object("statefulsets", "q").at("spec").dump().find("https://0.0.0.0:2380") !=
               std::string::npos;
    }
    void expect_kept(bool tls) const {
        EXPECT_EQ(install().status, 0);
        EXPECT_EQ(have_tls(), tls) << "after an upgrade";
        await("persistentvolumeclaims", "data-q-0", "/kind", "PersistentVolumeClaim");
        must({"helm", "uninstall", "q", "--wait"});
        EXPECT_EQ(install().status, 0);
        EXPECT_EQ(have_tls(), tls) << "over the claims of the former release";
    }
};

TEST_F(EtcdPeers, OfANewClusterGetTlsAndKeepIt) {
    ASSERT_EQ(install().status, 0);
    EXPECT_TRUE(have_tls());
    expect_kept(true);
}

TEST_F(EtcdPeers, OfAPlainClusterStayPlain) {
    ASSERT_EQ(install(",quorate.peerTls=false").status, 0);
    EXPECT_THAT(install(",quorate.peerTls=true").err, HasSubstr("it cannot change"));
    expect_kept(false);
}

// --- The agents' rights --------------------------------------------------------------------------

struct AgentsRights : Release {
    // Returns when the API server knows the Role.
    void install(const std::string& values) const {
        must(helm(values));
        must({"kubectl", "create", "rolebinding", "test", "--role=q", "--user=unprivileged"});
        ASSERT_TRUE(eventually([&] {
            return as_agent({"get", "secret/q-etcd-certs"}).status == 0;
        }));
    }
    Ran as_agent(Words words) const {
        words.insert(words.begin(), {"kubectl", "--as=system:serviceaccount:" + space + ":q"});
        return run(words);
    }
    Ran create_token(const std::string& name) const {
        std::ofstream(dir / "token.yaml")
            << "{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token, "
               "metadata: "
            << "{name: " << name << ", annotations: {kubernetes.io/service-account.name: admin}}}";
        return as_agent(
            {"create", "--dry-run=server", "--validate=false", "--filename", dir / "token.yaml"});
    }
    Result<CaPlace> ensure(const char* volume) const {
        return ensure_ca(*shared_server().client("unprivileged"), {"q", space}, dir / volume);
    }
    Json ca() const { return object("secrets", "q-etcd-certs")["data"]; }
};

TEST_F(AgentsRights, GiveNoTokenOfAnotherAccount) {
    install("quorate.clients={shop}");
    must({"kubectl", "delete", "secret/q-etcd-certs"});
    EXPECT_THAT(create_token("q-etcd-certs").err, HasSubstr("forbidden"));
}

TEST_F(AgentsRights, LetThemFillASecretThatNoUpgradeEmpties) {
    install("quorate.clients={shop}");
    ASSERT_TRUE(eventually([&] { return ensure("volume") == CaPlace::in_secret; }));
    must({"kubectl", "wait", "--for=jsonpath={.data}", "secret/q-etcd-certs"});  // as in NOTES.txt
    const Json filled = ca();
    must(helm("quorate.clients={other}"));
    must({"helm", "uninstall", "q"});
    must(helm("quorate.clients={shop}"));
    EXPECT_EQ(ca(), filled);

    must({"kubectl", "delete", "secret/q-etcd-certs"});
    ASSERT_TRUE(eventually([&] { return ensure("volume") == CaPlace::only_on_volumes; }));
    must({"kubectl", "create", "secret", "generic", "q-etcd-certs"});
    EXPECT_EQ(ensure("volume"), CaPlace::in_secret);
    must(helm("quorate.clients={other}"));
    EXPECT_EQ(ca(), filled);
}

TEST_F(AgentsRights, LetThemCreateOnlyTheirOwnObjects) {
    install("quorate.clients={shop}");
    must({"kubectl", "create", "role", "more", "--verb=create", "--resource=secrets"});
    must({"kubectl", "create", "rolebinding", "more", "--role=more",
          "--serviceaccount=" + space + ":q"});
    must({"kubectl", "delete", "secret/q-etcd-certs"});
    EXPECT_TRUE(eventually([&] {
        return create_token("q-etcd-certs").err.find("and no token") != std::string::npos;
    }));
    for (const Words& other :
         {Words{"create", "secret", "generic", "other"}, Words{"create", "configmap", "other"}})
        EXPECT_THAT(as_agent(other).err, HasSubstr("only their own objects"));
    EXPECT_EQ(as_agent({"create", "secret", "generic", "q-etcd-certs"}).err, "");
    EXPECT_EQ(as_agent({"create", "configmap", "q-record"}).err, "");
    must({"kubectl", "create", "secret", "generic", "other"});
}

TEST_F(AgentsRights, LetThemSetNeitherTheLabelsOfOthersNorAnOwner) {
    install("quorate.clients={shop}");
    const auto replace_with = [&](const char* path, const Json& value) {
        Json secret = object("secrets", "q-etcd-certs");
        secret[Json::json_pointer(path)] = value;
        std::ofstream(dir / "secret.json") << secret;
        return as_agent({"replace", "--dry-run=server", "--validate=false", "--filename",
                         dir / "secret.json"})
            .err;
    };
    EXPECT_TRUE(eventually([&] {
        return replace_with("/metadata/labels/owner", "helm").find("own labels") !=
               std::string::npos;
    }));
    const Json owner = {{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", "gone"}, {"uid", "1"}};
    EXPECT_THAT(replace_with("/metadata/ownerReferences", Json::array({owner})),
                HasSubstr("an owner"));
    EXPECT_THAT(replace_with("/immutable", true), HasSubstr("immutable"));
    EXPECT_THAT(replace_with("/metadata/finalizers", Json::array({"a.b/c"})),
                HasSubstr("finalizer"));
    EXPECT_EQ(replace_with("/data/key", "AAAA"), "");

    await("pods", "q-0", "/metadata/name", "q-0");
    const auto patch_status = [&](const std::string& patch) {
        return as_agent(
                   {"patch", "pod/q-0", "--subresource=status", "--type=merge", "--patch", patch})
            .err;
    };
    must({"kubectl", "create", "role", "more", "--verb=get", "--resource=pods,pods/status"});
    must({"kubectl", "create", "rolebinding", "more", "--role=more",
          "--serviceaccount=" + space + ":q"});
    EXPECT_TRUE(
        eventually([&] { return patch_status(R"({"status": {"message": "x"}})").empty(); }));
    EXPECT_THAT(patch_status(R"({"status": {"podIP": "10.0.0.9"}})"), HasSubstr("address"));
    EXPECT_THAT(patch_status(R"({"metadata": {"labels": {"release": null}}})"),
                HasSubstr("own labels"));
    EXPECT_THAT(patch_status(R"({"metadata": {"annotations": {"a.b/c": "d"}}})"),
                HasSubstr("annotations"));
}

// --- Client Secrets ------------------------------------------------------------------------------

struct ClientSecret : Release {
    Result<void> ensure(const pki::Ca& by, Span later = {},
                        const std::string& user = "admin") const {
        return ensure_client_secret(*shared_server().client(user), {"q", space}, "vcluster", by,
                                    clock::wall() + later, test::patience, "vcluster");
    }
    Json secret() const { return object("secrets", "q-client-vcluster"); }
    Json data_after(const pki::Ca& by, Span later = {}, const std::string& user = "admin") const {
        const auto done = ensure(by, later, user);
        EXPECT_TRUE(done) << done.error().what;
        return secret()["data"];
    }
    void mount(const Json& data) const {
        for (const auto& [name, text] : data.items())
            std::ofstream(dir / name) << from_base64(text.get<std::string>()).value();
    }

    const pki::Ca authority = pki::make_ca().value();
};

TEST_F(ClientSecret, IsFilledAndRenewedWithTheChartsRoleWhichOpensNoOtherSecret) {
    must(helm("quorate.clients={vcluster}"));
    must({"kubectl", "create", "rolebinding", "test", "--role=q", "--user=unprivileged"});
    ASSERT_TRUE(eventually([&] { return ensure(authority, {}, "unprivileged").has_value(); }));
    const Json first = secret()["data"];
    EXPECT_EQ(first.size(), 3U);
    EXPECT_EQ(data_after(authority, hours(24) * 240, "unprivileged"), first);
    EXPECT_NE(data_after(authority, hours(24) * 245, "unprivileged")["tls.key"], first["tls.key"]);
    for (const Words& right : {Words{"get", "secret/q-client-other"}, Words{"list", "secrets"},
                               Words{"delete", "secret/q-etcd-certs"}})
        EXPECT_EQ(run({"kubectl", "auth", "can-i", right[0], right[1], "--as=unprivileged"}).out,
                  "no\n");
}

TEST_F(ClientSecret, IsRepairedButAForeignOneIsLeftAlone) {
    ASSERT_TRUE(ensure(authority));
    for (const std::string file : {"ca.crt", "tls.crt", "tls.key"}) {
        must({"kubectl", "patch", "secret/q-client-vcluster", "--patch",
              "data: {" + file + ": AAAA}"});
        EXPECT_NE(data_after(authority)[file], "AAAA");
    }
    must({"kubectl", "label", "secret/q-client-vcluster", "quorate/agents-",
          "app.kubernetes.io/managed-by-"});
    const Json foreign = secret();
    EXPECT_FALSE(ensure(authority, hours(24) * 300));
    EXPECT_EQ(secret(), foreign);
}

TEST_F(ClientSecret, NamesALaterUserOfItsOwnClientAndOfNoOther) {
    const Json first = data_after(authority)["tls.crt"];
    const auto after_annotation = [&](const std::string& user) {
        must({"kubectl", "annotate", "--overwrite", "secret/q-client-vcluster",
              "quorate/etcd-user=" + user});
        return data_after(authority)["tls.crt"];
    };
    EXPECT_EQ(after_annotation("root"), first);
    EXPECT_NE(after_annotation("vcluster.2"), first);
}

TEST_F(ClientSecret, FollowsTheAuthorityAndNeverStepsBack) {
    const Json first = data_after(authority);
    const auto both = pki::trust_next(authority).value();
    const Json trusting = data_after(both);
    EXPECT_EQ(trusting["tls.crt"], first["tls.crt"]) << "not every member trusts the next one yet";
    EXPECT_EQ(trusting["ca.crt"], to_base64(both.certificates));
    const Json reissued = data_after(pki::sign_by_next(both).value());
    EXPECT_NE(reissued["tls.crt"], first["tls.crt"]);
    EXPECT_EQ(data_after(both), reissued);
    EXPECT_NE(data_after(pki::make_ca().value()), reissued) << "a new cluster of this name";
}

TEST_F(ClientSecret, ServesAnApiServerThatPicksUpARenewalWithoutARestart) {
    etcd::test::Cluster store({1, etcd::test::Wire::tls, {}});
    const auto both = pki::trust_next(*pki::read_ca(store.dir() / "pki").value()).value();
    mount(data_after(both));
    const ApiServer guest({"--etcd-servers=" + store.at(0).endpoint().client_url,
                           "--etcd-cafile=" + (dir / "ca.crt").string(),
                           "--etcd-certfile=" + (dir / "tls.crt").string(),
                           "--etcd-keyfile=" + (dir / "tls.key").string()});
    // An API server may exit when it loses etcd before its post-start hooks have finished.
    const Access access = guest.access();
    await_readiness(access);

    // From here on etcd refuses the first certificate.
    const auto next = pki::sign_by_next(both).value();
    mount(data_after(next));
    store.at(0).kill();
    ASSERT_TRUE(pki::write_ca(store.dir() / "pki", pki::forget_former(next).value()));
    store.start(0);
    EXPECT_TRUE(eventually([&] {
        const auto answer =
            guest.client()->get({"v1", "configmaps", "default", "first"}, Read::quorum, seconds(5));
        return answer && answer->ok();
    })) << store.at(0).log()
        << quorate::test::text_of(access.ca.parent_path().parent_path() / "apiserver.log", 4'000);
}

TEST(VirtualCluster, HasItsOwnNameInItsStoresAndNowhereElse) {
    const Json file{{"QUORATE_BEGIN_FROM", "s3://b/{cluster}"},
                    {"QUORATE_BEGIN_BEFORE_DELETE", "{cluster}"}};
    Json statefulset{{"metadata", {{"name", "vc"}, {"namespace", "team"}}}};
    statefulset["spec"]["template"]["metadata"]["annotations"]["quorate/file.a"] = file.dump();
    EXPECT_EQ(Json::parse(config_files_in_vcluster(statefulset)["a"]),
              Json({{"QUORATE_BEGIN_FROM", "s3://b/team/vc"},
                    {"QUORATE_BEGIN_BEFORE_DELETE", "{cluster}"}}));
}

// --- Resize --------------------------------------------------------------------------------------

TEST(Quantity, IsReadAsKubernetesWritesIt) {
    for (const char* same : {"1.5Gi", "1536Mi", "1610612736", "1610612.736k", "1610612736000m"})
        EXPECT_EQ(parse_quantity(same), Bytes{1'610'612'736}) << same;
    for (const char* bad : {"", "Gi", "20GB", "20GiB", "20 Gi", "1K", "0", "-1Gi", "nan", "99Ei"})
        EXPECT_FALSE(parse_quantity(bad)) << bad;
}

TEST_F(Release, IsResizedOnlyWhenItCanBeAndHelmKeepsTheNewSize) {
    create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: disk}, provisioner: "
        "example.com/disk}");
    create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}, spec: {storageClassName: "
        "disk, "
        "capacity: {storage: 5Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /none}}}");
    must(helm(set + "persistence.volumeClaim.storageClass=disk"));
    await("persistentvolumeclaims", "data-q-0", "/status/phase", "Bound");
    must(helm(set + "highAvailability.replicas=0"));  // no pod could become ready here
    await("statefulsets", "q", "/status/replicas", 0);
    const Json uid = object("statefulsets", "q")["metadata"]["uid"];
    const auto resize = [&](const char* size, const char* wait = "3m") {
        return run({"kubectl-quorate", "resize", "--storage", size, "--timeout", wait});
    };
    EXPECT_THAT(run(helm(claim_size + "20Gi")).err,
                HasSubstr("kubectl quorate resize q --namespace " + space + " --storage 20Gi"));
    EXPECT_THAT(resize("20GB").err, HasSubstr("is not a size"));
    EXPECT_THAT(resize("5G").err, HasSubstr("cannot shrink"));
    EXPECT_THAT(resize("20Gi").err, HasSubstr("allowVolumeExpansion: true"));

    must({"kubectl", "patch", "storageclass/disk", "--patch", "allowVolumeExpansion: true"});
    EXPECT_THAT(resize("20Gi", "1ms").err, HasSubstr("describe persistentvolumeclaim data-q-0"));
    await("persistentvolumeclaims", "data-q-0", "/spec/resources/requests/storage", "20Gi");
    EXPECT_EQ(object("statefulsets", "q")["metadata"]["uid"], uid);

    set_status("pvc/data-q-0", "{capacity: {storage: 20Gi}}");
    const Ran done = resize("20Gi");
    ASSERT_EQ(done.status, 0) << done.out << done.err;
    const Json spec = object("statefulsets", "q")["spec"];
    EXPECT_THAT(spec.dump(), AllOf(HasSubstr("20Gi"), Not(HasSubstr("5Gi"))));
    EXPECT_THAT(done.out,
                HasSubstr("helm upgrade q CHART --namespace " + space + " --reuse-values\n"));
    must({"helm", "upgrade", "q", chart, "--namespace", space, "--reuse-values"});
    must(helm("quorate.image.tag=none"));
    must({"helm", "rollback", "q", "--no-hooks"});
    EXPECT_THAT(must(helm(claim_size + "5Gi")), HasSubstr("they stay at 20Gi"));
    EXPECT_EQ(object("statefulsets", "q")["spec"], spec);
    must(helm(claim_size + "20Gi"));
    EXPECT_EQ(object("statefulsets", "q")["spec"], spec);
}

// --- Helm after the plugin -----------------------------------------------------------------------

struct AfterThePlugin : Release, testing::WithParamInterface<const char*> {
    AfterThePlugin() { helm_part = GetParam(); }
    Json spec() const { return object("statefulsets", "q")["spec"]; }
    const std::string replicas = set + "highAvailability.replicas=";
};
INSTANTIATE_TEST_SUITE_P(Both, AfterThePlugin, testing::Values("helm", "helm4"));

TEST_P(AfterThePlugin, HelmScalesWhatWasPausedAndResumed) {
    must(helm(replicas + "3"));
    must({"kubectl-quorate", "pause"});
    must({"kubectl-quorate", "resume"});
    must(helm(replicas + "5"));
    must({"kubectl-quorate", "pause"});
    must({"helm", "rollback", "q"});
    EXPECT_EQ(spec()["replicas"], 3);
}

TEST_P(AfterThePlugin, HelmChangesAndRemovesFieldsOfAReplacedStatefulSet) {
    const std::string policy = set + "scheduling.podManagementPolicy=";
    must(helm(replicas + "0," + policy + "OrderedReady," + set + "pods.labels.old=a"));
    await("statefulsets", "q", "/status/observedGeneration", 1);
    const std::string plan = must({"kubectl-quorate", "policy", "parallel"});
    must({"kubectl-quorate", "policy", "parallel", "--approve", plan.substr(plan.size() - 13, 12)});
    must({"helm", "upgrade", "q", chart, "--set", replicas + "0,quorate.image.tag=first"});
    EXPECT_FALSE(spec()["template"]["metadata"]["labels"].contains("old"));
    must(helm("quorate.image.tag=second"));
    must({"helm", "rollback", "q"});
    EXPECT_THAT(spec().dump(), HasSubstr("quorate:first"));
}

// --- Scaling -------------------------------------------------------------------------------------

TEST_F(Release, IsScaledOnlyByAnExplicitReplicaCount) {
    const std::string replicas = set + "highAvailability.replicas=";
    const std::string unrelated = "quorate.clients={shop}";
    const Words without_reuse{"helm", "upgrade", "--install", "q", chart, "--set", unrelated};
    must(without_reuse);
    await("statefulsets", "q", "/spec/replicas", 1);
    for (const int count : {3, 0}) {
        const std::string value = replicas + std::to_string(count);
        must(helm(value));
        EXPECT_THAT(run(without_reuse).err, AllOf(HasSubstr("--reuse-values"), HasSubstr(value)));
        must(helm(unrelated));
        await("statefulsets", "q", "/spec/replicas", count);
    }
    must(helm(replicas + "1"));
    must(without_reuse);
    await("statefulsets", "q", "/spec/replicas", 1);
}

// No chart can take a field back from kubectl. The manual names this option.
TEST_F(Release, ThatKubectlHasScaledIsScaledByHelm4WithForceConflicts) {
    helm_part = "helm4";
    const std::string replicas = set + "highAvailability.replicas=";
    must(helm(replicas + "3"));
    must({"kubectl", "scale", "statefulset/q", "--replicas=5"});
    must(helm(replicas + "5"));
    Words back = helm(replicas + "3");
    EXPECT_THAT(run(back).err, HasSubstr(".spec.replicas"));
    back.emplace_back("--force-conflicts");
    must(back);
    must(helm(replicas + "5"));
}

TEST_F(Release, ThatIsScaledToOneNewPodSaysThatWritesStop) {
    must(helm(set + "highAvailability.replicas=3"));
    await("pods", "q-0", "/metadata/name", "q-0");
    must({"kubectl", "patch", "pod/q-0", "--patch", "metadata: {finalizers: [test/slow-end]}"});
    EXPECT_THAT(must(helm(set + "highAvailability.replicas=1,quorate.image.tag=next")),
                HasSubstr("writes stop"));
    status_with("writes stop while a pod is replaced");
}

TEST_F(Release, KeepsAChosenEtcdUntilAnotherIsNamed) {
    const Words install{"helm", "upgrade", "--install", "q", chart, "--reset-values"};
    const auto with_etcd = [&](const std::string& release) {
        Words words = install;
        words.insert(words.end(), {"--set-string", "quorate.etcd=" + release});
        return words;
    };
    must(with_etcd("3.7"));
    EXPECT_THAT(run(install).err, HasSubstr(R"(add quorate: {etcd: "3.7"})"));
    must(with_etcd("3.6"));
}

// --- Causes --------------------------------------------------------------------------------------

TEST_F(Release, ThatAQuotaRefusesGetsItsPodFromThePrintedCommand) {
    must({"kubectl", "create", "quota", "limits", "--hard=limits.cpu=8,limits.memory=32Gi"});
    await("resourcequotas", "limits", "/status/used/limits.cpu", "0");
    must(helm("quorate.controlPlane.command={kube-apiserver}"));
    EXPECT_THAT(status_with("must specify"), HasSubstr(set + "resources.limits.cpu=1"));
    const std::string printed = status();
    must({"/bin/sh", "-c", printed.substr(printed.rfind("): kubectl ") + 3)});
    await("pods", "q-0", "/status/phase", "Pending");
    EXPECT_THAT(status(), Not(HasSubstr("must specify")));
}

// The command would change only some containers, and the quota would refuse the new pods too.
TEST_F(Release, ThatAQuotaRefusesGetsNoCommandIfItsPodsHaveAnUnknownContainer) {
    must({"kubectl", "create", "quota", "limits", "--hard=limits.cpu=8"});
    await("resourcequotas", "limits", "/status/used/limits.cpu", "0");
    must(helm("quorate.controlPlane.command={kube-apiserver}"));
    must({"kubectl", "patch", "statefulset/q", "--patch",
          "spec: {template: {spec: {containers: [{name: mesh, image: x/y}]}}}"});
    EXPECT_THAT(status_with("mesh"), Not(HasSubstr("set resources")));
}

TEST_F(Release, StatusNamesAProxyThatIsNoNativeSidecar) {
    must(helm(set + "highAvailability.replicas=0"));
    must(
        {"kubectl", "patch", "statefulset/q", "--patch",
         "spec: {replicas: 3, template: {spec: {containers: [{name: istio-proxy, image: x/y}]}}}"});
    status_with("istio-proxy is not a native sidecar");
}

TEST_F(Release, StatusNamesAContainerThatFailsBesideEtcdAndTheDrainsThatItBlocks) {
    must(helm(set + "highAvailability.replicas=3"));
    create("{apiVersion: v1, kind: Node, metadata: {name: " + space + "}}");
    const std::string serves = "{name: quorate, ready: true}";
    for (const std::string pod : {"q-0", "q-1", "q-2"}) {
        await("pods", pod, "/metadata/name", pod);
        create("{apiVersion: v1, kind: Binding, metadata: {name: " + pod +
               "}, target: {name: " + space + "}}");
        set_status("pod/" + pod, "{containerStatuses: [" + serves + "]}");
    }
    set_status("pod/q-2",
               "{conditions: [{type: Ready, status: 'False', lastTransitionTime: "
               "'2020-01-01T00:00:00Z'}], containerStatuses: [" +
                   serves +
                   ", {name: syncer, restartCount: 2, state: {running: {}}, lastState: "
                   "{terminated: {exitCode: 1, finishedAt: '" +
                   micro_time(clock::wall()) + "'}}}]}");
    EXPECT_THAT(status(), AllOf(HasSubstr("the container syncer keeps exiting with code 1"),
                                HasSubstr("PodDisruptionBudget blocks drains")));
}

TEST_F(Release, StatusNamesEachObstacleBetweenAClaimAndARunningPod) {
    must(helm(set + "persistence.volumeClaim.storageClass=typo"));
    EXPECT_THAT(status_with("\"typo\" not found"),
                HasSubstr("the PersistentVolumeClaim data-q-0 has no volume"));

    set_status(
        "pod/q-0",
        "{conditions: [{type: PodScheduled, status: 'False', message: 3 Insufficient memory}]}");
    EXPECT_THAT(status(),
                AllOf(HasSubstr("no node can run the pod"), HasSubstr("resources.requests")));

    create("{apiVersion: v1, kind: Node, metadata: {name: n1}}");
    create("{apiVersion: v1, kind: Binding, metadata: {name: q-0}, target: {name: n1}}");
    const auto with_container = [&](const std::string& state) {
        set_status("pod/q-0", "{containerStatuses: [{name: quorate, image: x/y, " + state + "}]}");
        return status();
    };
    EXPECT_THAT(with_container("state: {waiting: {reason: ImagePullBackOff}}"),
                AllOf(HasSubstr("the image x/y cannot be pulled"), HasSubstr("quorate.image"),
                      Not(HasSubstr("rollback"))));
    const std::string crashes = "state: {waiting: {reason: CrashLoopBackOff}}, ";
    const std::string killed =
        "lastState: {terminated: {reason: OOMKilled, finishedAt: '2020-01-01T00:00:00Z'}}";
    EXPECT_THAT(with_container(crashes + "lastState: {terminated: {exitCode: 2}}"),
                AllOf(HasSubstr("exiting with code 2"), HasSubstr("--previous")));
    const std::string again =
        "restartCount: 2, state: {running: {}}, lastState: {terminated: "
        "{exitCode: 2, message: 'quorate: no right'}}, started: ";
    EXPECT_THAT(with_container(again + "false"), HasSubstr("exiting with code 2: no right"));
    EXPECT_THAT(with_container(again + "true"), Not(HasSubstr("exiting")));
    EXPECT_THAT(with_container("state: {running: {}}, " + killed), Not(HasSubstr("memory")));
    EXPECT_THAT(
        with_container(crashes + killed),
        AllOf(HasSubstr("its limit is 4Gi"), HasSubstr(set + "resources.limits.memory=8192Mi")));

    set_status("node/n1", "{conditions: [{type: Ready, status: Unknown}]}");
    EXPECT_THAT(status(), HasSubstr("the node n1 does not answer"));
}

}  // namespace
}  // namespace quorate::kube
