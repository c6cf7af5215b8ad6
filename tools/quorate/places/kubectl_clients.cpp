// KubectlRemote::clients(): the agents keep a Secret for each client that the chart's values name.
// Their Role names each of these Secrets, so only the release can add or remove one.
#include <algorithm>
#include <map>
#include <sstream>

#include "adapters/base/base64.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/client_secret.hpp"
#include "adapters/kube/vcluster.hpp"
#include "tools/quorate/clients/clients.hpp"
#include "tools/quorate/places/by_kubectl.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/remote/owners_pods.hpp"

namespace quorate::cli {
namespace {

constexpr const char* usual_mount = "/etc/quorate";

class ClientSecrets final : public Clients {
  public:
    ClientSecrets(Remote& remote, const kubectl::Cluster& cluster)
        : remote_(remote), cluster_(cluster) {}

    Result<std::vector<ClientRow>> list() const override {
        std::vector<ClientRow> rows;
        for (const bool uses_gateway : {false, true}) {
            std::istringstream names(
                QUORATE_TRY(cluster_.config_file(uses_gateway ? "gateway-clients" : "clients")));
            for (std::string name; names >> name;) {
                const std::string user = users().contains(name) ? users().at(name) : name;
                rows.push_back({{user, uses_gateway, usual_mount}, secret_of(name)});
            }
        }
        return rows;
    }

    Result<Holdings> holdings(const std::vector<std::string>&) const override {
        const std::vector<ClientRow> rows = QUORATE_TRY(list());
        Holdings all;
        for (const ClientRow& row : rows)
            all.renewed.push_back({{row.user(), row.client.uses_gateway, row.kept_in, "",
                                    certificates_[row.name()]}});
        return all;
    }

    bool etcd_may_know_some() const override {
        return !list().value_or(std::vector<ClientRow>()).empty() || !users().empty();
    }

    Result<std::vector<ClientRow>> unlisted() const override {
        std::vector<ClientRow> rows;
        if (users().empty()) return rows;
        const std::vector<ClientRow> listed = QUORATE_TRY(list());
        for (const auto& [name, user] : users())
            if (std::ranges::count(listed, name, &ClientRow::name) == 0)
                rows.push_back({{user, false, usual_mount}, secret_of(name)});
        return rows;
    }

    Result<ClientAccess> add(pki::NamedClient client, const std::string& group) override {
        if (!group.empty())
            return refused("is for a machine; in a pod, set securityContext.fsGroup", "--group");
        const std::vector<ClientRow> rows = QUORATE_TRY(list());
        const std::string name = pki::client_of_user(client.name);
        const auto listed = std::ranges::find(rows, name, &ClientRow::name);
        if (listed == rows.end())
            return refused("the release has no client " + name + "; run " +
                               helm_command(rows, client, {name}) + ", and then this command again",
                           cluster_.name());
        if (listed->client.uses_gateway != client.uses_gateway)
            return refused("client " + name + " is in " + value_of(listed->client) +
                               "; for this program, move it to " + value_of(client),
                           cluster_.name());
        const bool gets_new_user = listed->user() != client.name;
        if (gets_new_user)
            QUORATE_TRY(cluster_.kubectl({"annotate", "--overwrite", "secret", prefix() + name,
                                          kube::user_annotation + ("=" + client.name)}));
        const std::filesystem::path mount =
            client.directory.empty() ? usual_mount : client.directory;
        const std::string mounting =
            "Mount " + listed->kept_in + " at " + mount.string() + ", without subPath." +
            (gets_new_user && !client.uses_gateway ? " It gets the new certificate within a minute."
                                                   : "");
        const std::string address = "." + cluster_.space() + ".svc:2379";
        // vCluster's own Service leads to its API server.
        if (cluster_.is_in_vcluster())
            return ClientAccess{mount,
                                {"https://" + cluster_.name() + "-headless" + address},
                                {mounting},
                                "",
                                gets_new_user};
        return ClientAccess{
            mount,
            {"https://" + cluster_.name() + address},
            {mounting, "Give the client's pod the label " + cluster_.name() + "-client: \"true\"."},
            "",
            gets_new_user};
    }

    Result<std::string> remove(const ClientRow& row) override {
        return "to end the renewal of " + row.kept_in +
               ", run: " + helm_command(QUORATE_TRY(list()), row.client, {});
    }

    Result<std::string> reach(Ordinal replica, const std::string&) override {
        constexpr std::uint16_t port = 2379;
        forwards_.push_back(QUORATE_TRY(cluster_.forward(cluster_.pod(replica), port)));
        return "https://127.0.0.1:" + std::to_string(forwards_.back()->port());
    }

    Result<void> restart_members(const std::string& title, Span timeout) override {
        return run_operation(
            remote_, {new_operation_id(), {}, OperationStage::open, title, "", Rollout{}}, timeout);
    }

  private:
    // By the name of each client whose Secret the agents have filled. Empty also for a caller that
    // may not list Secrets, and so can still see the release's lists.
    const std::map<std::string, std::string>& users() const {
        if (users_) return *users_;
        users_.emplace();
        const nlohmann::json secrets =
            cluster_.get({"secrets", "--selector=quorate/agents=" + cluster_.name()})
                .value_or(nlohmann::json::object());
        for (const nlohmann::json& secret : secrets.value("items", nlohmann::json::array())) {
            const std::string whole = text_field(secret, "/metadata/name");
            // The backup's pod has a certificate with the agents' own name.
            if (!whole.starts_with(prefix()) || whole == prefix() + "quorate-backup") continue;
            const std::string name = whole.substr(prefix().size());
            users_->emplace(name, kube::user_in_secret(secret, name));
            const auto pem = [&](const char* path) {
                return from_base64(text_field(secret, path)).value_or("");
            };
            certificates_[name] =
                pki::describe_client_certificate(pem("/data/tls.crt"), pem("/data/ca.crt"));
        }
        return *users_;
    }
    std::string prefix() const { return cluster_.name() + "-client-"; }
    static std::string value_of(const pki::NamedClient& client) {
        return client.uses_gateway ? "quorate.gatewayClients" : "quorate.clients";
    }
    std::string secret_of(const std::string& name) const { return "Secret " + prefix() + name; }
    // Sets the list of `client` to `names` and the other clients that are in it now.
    std::string helm_command(const std::vector<ClientRow>& rows, const pki::NamedClient& client,
                             std::vector<std::string> names) const {
        for (const ClientRow& row : rows)
            if (row.client.uses_gateway == client.uses_gateway &&
                row.name() != pki::client_of_user(client.name))
                names.push_back(row.name());
        std::ranges::sort(names);
        const auto [line, afterwards] = kube::command_for_values(
            {cluster_.name(), cluster_.space()}, cluster_.is_in_vcluster());
        return line + " --set-json '" + value_of(client) + "=" + json_line(names) + "'" +
               afterwards;
    }

    Remote& remote_;
    const kubectl::Cluster& cluster_;
    mutable std::optional<std::map<std::string, std::string>> users_;
    mutable std::map<std::string, pki::ClientCertificate> certificates_;  // filled with users_
    std::vector<std::unique_ptr<kubectl::Forward>> forwards_;
};

}  // namespace

Result<std::unique_ptr<Clients>> KubectlRemote::clients(const std::string&) {
    if (runs_owners_etcd(cluster_))
        return refused(
            "has its owner's certificates and users; change auth in its Helm values, "
            "or use etcdctl",
            cluster_.name());
    return std::make_unique<ClientSecrets>(*this, cluster_);
}

}  // namespace quorate::cli
