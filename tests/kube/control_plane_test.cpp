// Quorate with etcd and a real kube-apiserver in each pod: a small virtual cluster with kubectl as
// its client.
#include <signal.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <set>
#include <thread>

#include "tests/kube/support/lifecycle.hpp"
#include "tests/support/environment.hpp"

namespace quorate::kube_e2e {
namespace fs = std::filesystem;
namespace {

constexpr const char* token = "a-token-of-this-test-alone";

struct VirtualCluster : Lifecycle {
    static constexpr int replicas = 3;  // the maximum

    void install_virtual_cluster(int count = replicas) {
        import_image(
            "localhost/quorate-with-apiserver:test",
            {"--with", variable("QUORATE_KUBE_HOME") + "/programs/kubernetes/kube-apiserver"});
        const Words command{"kube-apiserver",
                            "--etcd-servers=https://127.0.0.1:2379",
                            "--etcd-cafile=/data/pki/etcd/ca.crt",
                            "--etcd-certfile=/data/pki/etcd/client.crt",
                            "--etcd-keyfile=/data/pki/etcd/client.key",
                            "--advertise-address=$(POD_IP)",
                            "--secure-port=8443",
                            "--cert-dir=/tmp/apiserver",
                            "--service-cluster-ip-range=10.111.0.0/24",
                            "--service-account-issuer=https://virtual.local",
                            "--service-account-key-file=/etc/api/accounts.key",
                            "--service-account-signing-key-file=/etc/api/accounts.key",
                            "--token-auth-file=/etc/api/tokens.csv",
                            "--authorization-mode=RBAC"};
        const std::string persistence = "controlPlane.statefulSet.persistence.";
        Words set{"quorate.image.repository=quorate-with-apiserver",
                  "quorate.image.tag=test",
                  "quorate.controlPlane.env[0].name=FOR_IT",
                  "quorate.controlPlane.env[0].value=yes",
                  "controlPlane.statefulSet.env[0].name=NOT_FOR_IT",
                  "controlPlane.statefulSet.env[0].value=hidden",
                  "quorate.controlPlane.ports[0].name=api",
                  "quorate.controlPlane.ports[0].port=8443",
                  persistence + "addVolumes[0].name=api",
                  persistence + "addVolumes[0].secret.secretName=api",
                  "quorate.controlPlane.volumeMounts[0].name=api",
                  "quorate.controlPlane.volumeMounts[0].mountPath=/etc/api"};
        for (std::size_t i = 0; i < command.size(); ++i)
            set.push_back("quorate.controlPlane.command[" + std::to_string(i) + "]=" + command[i]);
        install({.replicas = count, .set = set});
        const Ran key = run({"openssl", "genrsa", "2048"});
        ASSERT_EQ(key.status, 0) << key.err;
        // The pods wait for this Secret.
        cluster().must_kubectl(
            {"create", "secret", "generic", "api", "--from-literal=accounts.key=" + key.out,
             "--from-literal=tokens.csv=" + (std::string(token) + ",admin,admin,system:masters")});
        cluster().await_steady(count);
        for (int i = 0; i < count; ++i)
            await_serving(i);
    }

    pid_t api_server_of(int ordinal) {
        return cluster().process_in(ordinal, "kube-apiserver", "control-plane");
    }
    // Runs kubectl as a user of the virtual cluster would, through one of its replicas.
    Ran virtual_kubectl(int ordinal, Words words) {
        const std::string host = "q-" + std::to_string(ordinal) + ".q-headless." +
                                 cluster().space() + ".svc.cluster.local";
        words.insert(words.begin(), {"--kubeconfig=/dev/null", "--server=https://" + host + ":8443",
                                     "--insecure-skip-tls-verify", "--request-timeout=10s",
                                     std::string("--token=") + token});
        return kube_e2e::kubectl(words);
    }
    void await_serving(int ordinal) {
        cluster().await("the API server of replica " + std::to_string(ordinal), [&] {
            return virtual_kubectl(ordinal, {"get", "--raw", "/readyz"}).out == "ok";
        });
    }
};

// Creates objects one after another, through any replica that answers.
class Creator {
  public:
    explicit Creator(VirtualCluster& cluster) : cluster_(cluster), thread_([this] { create(); }) {}
    ~Creator() { stop(); }

    void stop() {
        done_ = true;
        if (thread_.joinable()) thread_.join();
    }
    std::vector<std::string> acknowledged() const {
        const std::lock_guard guard(mutex_);
        return acknowledged_;
    }
    bool goes_on() const {
        const std::size_t before = acknowledged().size();
        return eventually([&] { return acknowledged().size() > before + 2; });
    }

  private:
    void create() {
        for (int i = 0; !done_; ++i) {
            const std::string name = "item-" + std::to_string(i);
            const Ran ran = cluster_.virtual_kubectl(i % VirtualCluster::replicas,
                                                     {"create", "configmap", name});
            if (ran.status != 0) continue;
            const std::lock_guard guard(mutex_);
            acknowledged_.push_back(name);
        }
    }

    VirtualCluster& cluster_;
    std::atomic<bool> done_ = false;
    mutable std::mutex mutex_;
    std::vector<std::string> acknowledged_;
    std::thread thread_;
};

// The control plane gets only those variables and files of the pod that are meant for it.
TEST_F(VirtualCluster, SeesOfThePodWhatIsMeantForIt) {
    install_virtual_cluster(1);
    const fs::path process = "/proc/" + std::to_string(api_server_of(0));
    const std::string environment = text_of(process / "environ");
    for (const char* variable :
         {"QUORATE_ETCD_ENDPOINT=https://127.0.0.1:2379", "QUORATE_ETCD_CA=/data/pki/etcd/ca.crt",
          "QUORATE_ETCD_CERT=/data/pki/etcd/client.crt",
          "QUORATE_ETCD_KEY=/data/pki/etcd/client.key", "POD_NAME=q-0", "FOR_IT=yes"})
        EXPECT_NE(environment.find(variable), std::string::npos) << variable;
    EXPECT_EQ(environment.find("NOT_FOR_IT"), std::string::npos);
    EXPECT_NE(text_of(process / "status").find("Uid:\t65533\t65533"), std::string::npos);
    EXPECT_FALSE(fs::exists(process / "root/var/run/secrets/kubernetes.io/serviceaccount"));
    EXPECT_FALSE(fs::exists(process / "root/run/quorate/cluster"));
    std::set<fs::path> files;
    for (const auto& entry : fs::recursive_directory_iterator(process / "root/data"))
        if (!entry.is_directory()) files.insert(entry.path().filename());
    EXPECT_EQ(files, (std::set<fs::path>{"ca.crt", "client.crt", "client.key", "socket"}));
    cluster().must_kubectl(
        {"wait", "--for=condition=quorate/ControlPlane", "pod/q-0", "--timeout=180s"});
    const Json reported = cluster().status(0).at("self").at("control_plane");
    EXPECT_EQ(reported.at("running"), true) << reported;
    EXPECT_EQ(reported.at("pid").is_number(), true) << reported;
}

TEST_F(VirtualCluster, LosesNothingWhileAPodIsDeletedAndWhileAnApiServerIsKilled) {
    install_virtual_cluster();
    Creator creator(*this);
    ASSERT_TRUE(creator.goes_on()) << cluster().picture();

    const Words ids = cluster().member_ids(replicas);
    const int leader = cluster().leader(replicas);
    const std::string uid = cluster().pod_uid(leader);
    FollowedLog log(cluster(), leader);
    cluster().delete_pod(leader);
    const std::string end = log.until_end();
    const std::size_t stopped = end.find("control plane: stopped, exit status 0");
    EXPECT_NE(stopped, std::string::npos) << end;
    EXPECT_LT(stopped, end.find("etcd has stopped")) << end;
    EXPECT_NE(end.find("exit: asked to stop"), std::string::npos) << end;
    cluster().await("another pod", [&] {
        const std::string now = cluster().pod_uid(leader);
        return !now.empty() && now != uid;
    });
    EXPECT_TRUE(creator.goes_on()) << cluster().picture();
    cluster().await_steady(replicas);
    await_serving(leader);

    const pid_t etcd = cluster().process_in(0, "etcd");
    const pid_t api_server = api_server_of(0);
    ASSERT_GT(etcd, 0);
    ASSERT_GT(api_server, 0);
    ASSERT_EQ(::kill(api_server, SIGKILL), 0);
    cluster().await("another API server in the pod", [&] {
        const pid_t now = api_server_of(0);
        return now != 0 && now != api_server;
    });
    await_serving(0);
    EXPECT_EQ(cluster().process_in(0, "etcd"), etcd) << "its restart does not touch etcd";
    EXPECT_EQ(cluster().restarts(0), 0);
    EXPECT_NE(cluster().logs(0).find("control plane: exited unexpectedly, signal 9"),
              std::string::npos);
    EXPECT_TRUE(creator.goes_on()) << cluster().picture();
    creator.stop();

    EXPECT_EQ(cluster().member_ids(replicas), ids);
    for (int i = 0; i < replicas; ++i) {
        const Ran listed = virtual_kubectl(i, {"get", "configmaps", "--output", "name"});
        ASSERT_EQ(listed.status, 0) << listed.err;
        for (const std::string& name : creator.acknowledged())
            EXPECT_NE(listed.out.find("configmap/" + name + "\n"), std::string::npos)
                << name << " through replica " << i;
    }
    expect_epoch_one();
}

}  // namespace
}  // namespace quorate::kube_e2e
