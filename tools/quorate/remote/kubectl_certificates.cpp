// KubectlRemote::certificates() and ca_store(): each pod has its own certificates, and the CA is in
// a Secret.
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/pki.hpp"
#include "tools/quorate/remote/by_kubectl.hpp"
#include "tools/quorate/remote/certificates.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

// Reads the output of `quorate certificates list --output json`.
Result<CertificateFolder> certificate_folder_in(const kubectl::PodReply& reply) {
    const nlohmann::json json = json_in(QUORATE_TRY(reply.output));
    if (!json.contains("certificates"))
        return refused("its response has an unknown format", reply.pod.name);
    CertificateFolder folder{text_field(json, "/directory"), text_field(json, "/authority"), {}};
    for (const nlohmann::json& one : field(json, "/certificates"))
        folder.certificates.push_back({text_field(one, "/file"), text_field(one, "/purpose"),
                                       text_field(one, "/subject"), text_field(one, "/fingerprint"),
                                       text_field(one, "/signed_by"), text_field(one, "/ends")});
    return folder;
}

class KubectlCertificates final : public Certificates {
  public:
    explicit KubectlCertificates(const kubectl::Cluster& cluster) : cluster_(cluster) {}

    Result<CertificateListing> list() const override {
        std::vector<Reply<CertificateFolder>> folders;
        for (const kubectl::PodReply& reply :
             cluster_.exec_everywhere({"quorate", "certificates", "list", "--output", "json"}))
            folders.push_back({{reply.pod.ordinal, reply.pod.name}, certificate_folder_in(reply)});
        return CertificateListing(std::move(folders));
    }

    Result<std::string> renew() const override {
        for (const auto& reply : cluster_.exec_everywhere({"quorate", "certificates", "rotate"}))
            QUORATE_TRY(reply.output);
        return "every pod has new certificates; new connections use them, and nothing restarts\n";
    }

  private:
    const kubectl::Cluster& cluster_;
};

class CaSecret final : public CaStore {
  public:
    CaSecret(Remote& remote, const kubectl::Cluster& cluster)
        : remote_(remote), cluster_(cluster), name_(cluster.name() + "-etcd-certs") {}

    Result<pki::Ca> read() override {
        secret_ = QUORATE_TRY(cluster_.get({"secret", name_}));
        return kube::ca_in(secret_, "secret " + name_);
    }
    Result<void> advance(pki::RolloutPoint point, OperationId rollout) override {
        const pki::Ca ca = QUORATE_TRY(read());
        const pki::Ca next = QUORATE_TRY(pki::ca_at(point, rollout, ca));
        if (next == ca) return {};
        secret_["data"] = kube::data_of(next);
        QUORATE_TRY(cluster_.kubectl({"replace", "--filename", "-"}, json_line(secret_)));
        return {};
    }
    bool needs_restarts() const override { return !cluster_.pods().empty(); }
    Result<void> restart_replicas(const Operation& rollout, Span timeout) override {
        return run_operation(remote_, rollout, timeout);
    }
    Result<agent::MemberReports> ask_agents() const override {
        agent::MemberReports agents;
        for (const auto& reply : cluster_.exec_everywhere({"quorate", "status", "--own"})) {
            const std::string text = QUORATE_TRY(reply.output);
            for (const AgentStatus& answer : agent::statuses_in(text))
                agents.push_back(answer.self);
        }
        return agents;
    }
    std::string for_clients() const override {
        return "clients now need the following from Secret " + name_ +
               ":\n"
               "  ca.crt   both CAs\n"
               "  a certificate signed with ca.key; certificates from the old CA stop working at "
               "the next step\n"
               "the Secrets for quorate.clients are updated within a minute; after that, "
               "restart the pods that mount them\n";
    }

  private:
    Remote& remote_;
    const kubectl::Cluster& cluster_;
    const std::string name_;
    nlohmann::json secret_;  // with its resourceVersion, so that a later change is a conflict
};

}  // namespace

std::unique_ptr<Certificates> KubectlRemote::certificates() const {
    return std::make_unique<KubectlCertificates>(cluster_);
}

Result<std::unique_ptr<CaStore>> KubectlRemote::ca_store(const std::string&) {
    return std::make_unique<CaSecret>(*this, cluster_);
}

}  // namespace quorate::cli
