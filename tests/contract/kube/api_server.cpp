#include "tests/contract/kube/api_server.hpp"

#include <fstream>
#include <stdexcept>

#include "adapters/pki/pki.hpp"
#include "tests/support/environment.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::kube::test {

std::filesystem::path ApiServer::program() {
    const std::string dir = quorate::test::variable("QUORATE_KUBE_DIR");
    if (dir.empty()) return {};
    for (const auto& part : std::filesystem::directory_iterator(dir))
        if (std::filesystem::exists(part.path() / "kube-apiserver"))
            return part.path() / "kube-apiserver";
    return {};
}

ApiServer::ApiServer(std::vector<std::string> etcd_flags)
    : etcd_({etcd_flags.empty() ? 1 : 0, etcd::test::Wire::plain, {}}),
      etcd_flags_(std::move(etcd_flags)) {
    if (etcd_flags_.empty()) etcd_flags_ = {"--etcd-servers=" + etcd_.at(0).endpoint().client_url};
    if (const auto made = pki::ensure_pki(dir_ / "pki", {"localhost", "127.0.0.1"}); !made)
        throw std::runtime_error(made.error().what);
    std::ofstream(dir_ / "tokens.csv") << "admin-token,admin,1,\"system:masters\"\n"
                                       << "unprivileged-token,unprivileged,2\n";
    for (const char* user : {"admin", "unprivileged"})
        std::ofstream(dir_ / user) << user << "-token\n";
    server_ = "https://127.0.0.1:" + std::to_string(quorate::test::free_port());
    start();
}

void ApiServer::start() {
    const auto pki = dir_ / "pki";
    std::vector<std::string> command{
        program(),
        "--bind-address=127.0.0.1",
        "--advertise-address=192.0.2.1",  // RFC 5737: never reached
        "--endpoint-reconciler-type=none",
        "--secure-port=" + server_.substr(server_.rfind(':') + 1),
        "--tls-cert-file=" + (pki / "peer.crt").string(),
        "--tls-private-key-file=" + (pki / "peer.key").string(),
        "--client-ca-file=" + (pki / "ca.crt").string(),
        "--token-auth-file=" + (dir_ / "tokens.csv").string(),
        "--authorization-mode=RBAC",
        "--service-cluster-ip-range=10.96.0.0/16",
        "--service-account-issuer=https://kubernetes.default.svc",
        "--service-account-key-file=" + (pki / "peer.crt").string(),
        "--service-account-signing-key-file=" + (pki / "peer.key").string()};
    command.insert(command.end(), etcd_flags_.begin(), etcd_flags_.end());
    Process::start(command, dir_ / "apiserver.log");
    const auto asked = client();
    const auto ready_or_ended = [&] {
        // Its namespaces are created a moment after the first answer.
        const Resource first{"v1", "configmaps", "default", "first"};
        const Json object = {{"apiVersion", "v1"},
                             {"kind", "ConfigMap"},
                             {"metadata", {{"name", first.name}, {"namespace", first.space}}}};
        const auto answer = asked->create(first, object, seconds(1));
        return ended() || (answer && (answer->ok() || answer->status == 409));
    };
    if (!quorate::test::eventually(ready_or_ended) || pid() == 0)
        throw std::runtime_error("kube-apiserver does not get ready:\n" +
                                 quorate::test::text_of(dir_ / "apiserver.log", 4'000));
}

Access ApiServer::access(const std::string& user) const {
    return {server_, dir_ / "pki" / "ca.crt", dir_ / user, {}, {}, "default"};
}

std::shared_ptr<const Client> ApiServer::client(const std::string& user) const {
    auto made = Client::create(access(user));
    if (!made) throw std::runtime_error(made.error().where + ": " + made.error().what);
    return std::move(*made);
}

ApiServer& shared_server() {
    static ApiServer server;
    return server;
}

std::string fresh_name() {
    static int count = 0;
    return "t" + std::to_string(++count);
}

}  // namespace quorate::kube::test
