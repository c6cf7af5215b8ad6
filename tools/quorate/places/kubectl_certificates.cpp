// KubectlRemote::ca_store(): each pod has its own certificates, and the CA is in a Secret.
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/backup_secrets.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/pki/signing_key.hpp"
#include "tools/quorate/places/by_kubectl.hpp"
#include "tools/quorate/remote/certificates.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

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
        for (const kubectl::PodReply& reply : cluster_.ask_agents())
            agents.push_back(QUORATE_TRY(reply.status).self);
        return agents;
    }
    std::string for_clients() const override {
        return "clients now need the following from Secret " + name_ +
               ":\n"
               "  ca.crt   both CAs\n"
               "  a certificate signed with ca.key; certificates from the old CA stop working at "
               "the next step\n"
               "the Secrets for quorate.clients are updated within a minute; after that, "
               "restart the pods that mount them\n" +
               (cluster_.is_in_vcluster()
                    ? "vCluster is a client too; " + restart_of_vcluster() + "\n"
                    : "");
    }
    // vCluster reads ca.crt when it starts. Both times are from the API server's clock.
    Result<void> check_clients() const override {
        if (!cluster_.is_in_vcluster()) return {};
        const auto secret = QUORATE_TRY(cluster_.get({"secret", name_, "--show-managed-fields"}));
        std::string changed;
        for (const auto& writer : field(secret, "/metadata/managedFields"))
            if (!field(writer, "/fieldsV1/f:data").is_null())
                changed = std::max(changed, text_field(writer, "/time"));
        for (const kubectl::Pod& pod : cluster_.pods())
            if (pod.object.is_object() &&
                text_field(pod.object, "/metadata/creationTimestamp") < changed)
                return refused(
                    "is older than the new CA, and vCluster there would be cut off; nothing was "
                    "changed. First " +
                        restart_of_vcluster(),
                    "pod " + pod.name);
        return {};
    }

    // A volume gives no access to Secrets, so the new key is safe before the CA is replaced.
    Result<void> begin_lock_out(const std::vector<std::string>&,
                                const Operation& rollout) override {
        if (!needs_restarts())
            return failure_of(FailureCause::refusal, "the cluster is paused; resume it first");
        QUORATE_TRY(replace_signing_key());
        auto begun = request_operation(remote_, rollout);
        if (!begun)
            begun.error().what += "; a key for backups, if there is one, is already replaced";
        return begun;
    }
    std::string left_after_lock_out() const override {
        return "- Restart the pods that mount the Secrets of quorate.clients. Give other clients "
               "new certificates from Secret " +
               name_ + ".\n" +
               (cluster_.is_in_vcluster()
                    ? "- vCluster is cut off until you " + restart_of_vcluster() + "\n"
                    : "") +
               "- If etcd's authentication is on, check its users and change their passwords.\n"
               "- If there is a backup, keep its new public key, which " +
               remote_.command("status") + " then shows, for --signed-by.\n";
    }

  private:
    Result<void> replace_signing_key() const {
        const std::string name = kube::backup_key_secret_of({cluster_.name(), ""}).name;
        nlohmann::json secret = json_in(QUORATE_TRY(
            cluster_.kubectl({"get", "secret", name, "--ignore-not-found", "--output", "json"})));
        if (kube::signing_key_in(secret).empty()) {
            if (QUORATE_TRY(remote_.status()).backup.signing_key.empty()) return {};
            return failure_of(
                FailureCause::refusal,
                "nothing was changed: Secret " + name +
                    " has no key. If it is missing, run kubectl create secret generic " + name +
                    cluster_.spoken().flags + "; the agents fill it within a minute");
        }
        secret["data"] = kube::data_of(
            QUORATE_TRY(pki::next_signing_key(kube::signing_key_in(secret), clock::wall())));
        QUORATE_TRY(cluster_.kubectl({"replace", "--filename", "-"}, json_line(secret)));
        return {};
    }
    std::string restart_of_vcluster() const {
        const std::string what = " statefulset/" + cluster_.name() + cluster_.spoken().flags;
        return "restart it: kubectl rollout restart" + what + " && kubectl rollout status" + what;
    }

    Remote& remote_;
    const kubectl::Cluster& cluster_;
    const std::string name_;
    nlohmann::json secret_;  // with its resourceVersion, so that a later change is a conflict
};

}  // namespace

Result<std::unique_ptr<CaStore>> KubectlRemote::ca_store(const std::string&) {
    return std::make_unique<CaSecret>(*this, cluster_);
}

}  // namespace quorate::cli
