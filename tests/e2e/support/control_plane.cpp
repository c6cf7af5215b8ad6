#include "tests/e2e/support/control_plane.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "tests/support/environment.hpp"

namespace quorate::e2e {

namespace fs = std::filesystem;
using Json = nlohmann::json;

fs::path ControlPlane::programs() {
    std::error_code error;
    fs::path newest;
    for (const auto& entry : fs::directory_iterator(variable("QUORATE_KUBE_DIR"), error))
        if (fs::exists(entry.path() / "kube-apiserver")) newest = std::max(newest, entry.path());
    return newest;
}

ControlPlane::ControlPlane(fs::path dir) : dir_(std::move(dir)) {
    std::ofstream(dir_ / "tokens.csv") << "secret,admin,1,system:masters\n";
    const Json cluster = {{"server", "https://127.0.0.1:" + std::to_string(port_)},
                          {"insecure-skip-tls-verify", true}};
    const Json config = {
        {"apiVersion", "v1"},
        {"kind", "Config"},
        {"current-context", "a"},
        {"contexts", {{{"name", "a"}, {"context", {{"cluster", "a"}, {"user", "a"}}}}}},
        {"clusters", {{{"name", "a"}, {"cluster", cluster}}}},
        {"users", {{{"name", "a"}, {"user", {{"token", "secret"}}}}}}};
    std::ofstream(dir_ / "kubeconfig") << config;
    run({"openssl", "genrsa", "-out", dir_ / "accounts.key", "2048"});
}

void ControlPlane::start_api_server(const std::vector<std::string>& store) {
    server_.kill();
    const std::string key = dir_ / "accounts.key";
    std::vector<std::string> command{programs() / "kube-apiserver",
                                     "--bind-address=127.0.0.1",
                                     "--secure-port=" + std::to_string(port_),
                                     "--cert-dir=" + (dir_ / "serving").string(),
                                     "--token-auth-file=" + (dir_ / "tokens.csv").string(),
                                     "--authorization-mode=RBAC",
                                     "--service-cluster-ip-range=10.96.0.0/16",
                                     "--service-account-issuer=https://kubernetes.default.svc",
                                     "--service-account-key-file=" + key,
                                     "--service-account-signing-key-file=" + key};
    command.insert(command.end(), store.begin(), store.end());
    server_.start(command, dir_ / "apiserver.log");
    const auto is_ready = [&] {
        const auto answer = http::fetch(request("/readyz"), seconds(30));
        return answer && answer->status == 200;
    };
    if (!eventually(is_ready))
        throw std::runtime_error("the API server does not get ready: " +
                                 text_of(dir_ / "apiserver.log", 3'000));
}

void ControlPlane::start_api_server(const Cluster& cluster, std::vector<std::string> more) {
    const fs::path pki = cluster.layout().pki();
    std::string servers;
    for (const auto& [replica, entry] : cluster.record().replicas)
        servers +=
            (servers.empty() ? "" : ",") + cluster.client_url(static_cast<int>(replica.value));
    more.insert(more.end(),
                {"--etcd-servers=" + servers, "--etcd-cafile=" + (pki / "ca.crt").string(),
                 "--etcd-certfile=" + (pki / "client.crt").string(),
                 "--etcd-keyfile=" + (pki / "client.key").string()});
    start_api_server(more);
}

void ControlPlane::start_controllers(const std::string& names, Election election) {
    controllers_.start({programs() / "kube-controller-manager",
                        election == Election::on ? "--leader-elect=true" : "--leader-elect=false",
                        "--bind-address=127.0.0.1", "--secure-port=" + std::to_string(free_port()),
                        "--cert-dir=" + (dir_ / "controllers").string(),
                        "--kubeconfig=" + (dir_ / "kubeconfig").string(), "--controllers=" + names},
                       dir_ / "controllers.log");
}

http::Request ControlPlane::request(const std::string& path) const {
    return {.url = "https://127.0.0.1:" + std::to_string(port_) + path,
            .headers = {"Authorization: Bearer secret", "Content-Type: application/json"},
            .ca = dir_ / "serving" / "apiserver.crt"};
}

Ran ControlPlane::kubectl(std::vector<std::string> words) const {
    words.insert(words.begin(), {programs() / "kubectl", "--kubeconfig", dir_ / "kubeconfig"});
    return run(words);
}

void ControlPlane::await_pods(std::size_t count) const {
    EXPECT_TRUE(eventually([&] {
        const Ran listed = kubectl({"get", "pods", "--output", "name"});
        return std::count(listed.out.begin(), listed.out.end(), '\n') ==
               static_cast<std::ptrdiff_t>(count);
    })) << count
        << " pods: " << kubectl({"get", "pods,replicasets,events"}).out;
}

}  // namespace quorate::e2e
