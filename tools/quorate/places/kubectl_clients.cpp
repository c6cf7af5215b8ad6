// KubectlRemote::clients(): the agents keep a Secret for each client that the chart's values name.
// Their Role names each of these Secrets, so only the release can add or remove one.
#include <algorithm>
#include <sstream>

#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/vcluster.hpp"
#include "tools/quorate/clients/clients.hpp"
#include "tools/quorate/places/by_kubectl.hpp"
#include "tools/quorate/remote/owners_pods.hpp"

namespace quorate::cli {
namespace {

constexpr const char* usual_mount = "/etc/quorate";

class ClientSecrets final : public Clients {
  public:
    explicit ClientSecrets(const kubectl::Cluster& cluster) : cluster_(cluster) {}

    Result<std::vector<ClientRow>> list() const override {
        std::vector<ClientRow> rows;
        for (const bool uses_gateway : {false, true}) {
            std::istringstream names(
                QUORATE_TRY(cluster_.config_file(uses_gateway ? "gateway-clients" : "clients")));
            for (std::string name; names >> name;)
                rows.push_back({{name, uses_gateway, usual_mount}, secret_of(name)});
        }
        return rows;
    }

    Result<ClientAccess> add(pki::NamedClient client, const std::string& group) override {
        if (!group.empty())
            return refused("is for a machine; in a pod, set securityContext.fsGroup", "--group");
        const std::vector<ClientRow> rows = QUORATE_TRY(list());
        const auto listed = std::ranges::find_if(
            rows, [&](const ClientRow& row) { return row.client.name == client.name; });
        if (listed == rows.end())
            return refused("the release has no client " + client.name + "; run " +
                               helm_command(rows, client, {client.name}) +
                               ", and then this command again",
                           cluster_.name());
        if (listed->client.uses_gateway != client.uses_gateway)
            return refused("client " + client.name + " is in " + value_of(listed->client) +
                               "; for this program, move it to " + value_of(client),
                           cluster_.name());
        const std::filesystem::path mount =
            client.directory.empty() ? usual_mount : client.directory;
        const std::string mounting =
            "Mount " + listed->kept_in + " at " + mount.string() + ", without subPath.";
        const std::string address = "." + cluster_.space() + ".svc:2379";
        // vCluster's own Service leads to its API server.
        if (cluster_.is_in_vcluster())
            return ClientAccess{
                mount, {"https://" + cluster_.name() + "-headless" + address}, {mounting}};
        return ClientAccess{mount,
                            {"https://" + cluster_.name() + address},
                            {mounting, "Give the client's pod the label " + cluster_.name() +
                                           "-client: \"true\"."}};
    }

    Result<std::string> remove(const ClientRow& row) override {
        return "to end the renewal of " + row.kept_in +
               ", run: " + helm_command(QUORATE_TRY(list()), row.client, {});
    }

  private:
    static std::string value_of(const pki::NamedClient& client) {
        return client.uses_gateway ? "quorate.gatewayClients" : "quorate.clients";
    }
    std::string secret_of(const std::string& name) const {
        return "Secret " + cluster_.name() + "-client-" + name;
    }
    // Sets the list of `client` to `names` and the other clients that are in it now.
    std::string helm_command(const std::vector<ClientRow>& rows, const pki::NamedClient& client,
                             std::vector<std::string> names) const {
        for (const ClientRow& row : rows)
            if (row.client.uses_gateway == client.uses_gateway && row.client.name != client.name)
                names.push_back(row.client.name);
        std::ranges::sort(names);
        const auto [line, afterwards] = kube::command_for_values(
            {cluster_.name(), cluster_.space()}, cluster_.is_in_vcluster());
        return line + " --set-json '" + value_of(client) + "=" + json_line(names) + "'" +
               afterwards;
    }

    const kubectl::Cluster& cluster_;
};

}  // namespace

Result<std::unique_ptr<Clients>> KubectlRemote::clients(const std::string&) {
    if (runs_owners_etcd(cluster_))
        return refused(
            "has its owner's certificates and users; change auth in its Helm values, "
            "or use etcdctl",
            cluster_.name());
    return std::make_unique<ClientSecrets>(cluster_);
}

}  // namespace quorate::cli
