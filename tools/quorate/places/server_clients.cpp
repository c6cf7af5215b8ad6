// ServerRemote::clients(): the files of each client are in a directory on this machine.
#include <unistd.h>

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/questions/questions.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/status/merge.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/clients/clients.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/places/server_rollout.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

class ClientDirectories final : public Clients {
  public:
    explicit ClientDirectories(ServerRemote& remote)
        : remote_(remote), layout_(remote.layout().of_replica(Ordinal{0})) {}

    Result<std::vector<ClientRow>> list() const override {
        const auto clients = QUORATE_TRY(pki::named_clients(layout_.pki()));
        std::vector<ClientRow> rows;
        for (const pki::NamedClient& client : clients)
            rows.push_back({client, client.directory});
        return rows;
    }

    Result<Holdings> holdings(const std::vector<std::string>& unasked) const override {
        // Under `up`, the directory of server 0 may be gone for a moment.
        Holdings all{.here = layout_.is_of_up()
                                 ? "0"
                                 : QUORATE_TRY(servers::read_local_server(layout_)).options.name};
        if (const auto ca = pki::read_ca(layout_.pki()).value_or(std::nullopt))
            all.cas = pki::fingerprints_in(ca->certificates);
        const auto own = QUORATE_TRY(pki::files_of_clients(layout_.pki()));
        for (const pki::ClientFiles& files : own)
            all.renewed.push_back({files, all.here});
        all.servers = {all.here};
        if (layout_.is_of_up()) return all;
        const auto view = servers::ask_view(layout_).value_or(consensus::ServerView());
        all.lists_all_servers = view.state.has_value();
        std::vector<Replica> asked;
        for (const Replica& replica : remote_.replicas()) {
            if (replica.host == all.here) continue;
            all.servers.push_back(replica.host);
            // A question to a server that is off would hold the command up until its deadline.
            if (std::ranges::count(view.answering, replica.ordinal) == 0 ||
                std::ranges::count(unasked, replica.host) > 0)
                all.silent.push_back(replica.host);
            else
                asked.push_back(replica);
        }
        for (const auto& [replica, answer] :
             ask_each(remote_, asked, questions::RenewedClients{})) {
            if (!answer) all.silent.push_back(replica.host);
            for (const pki::ClientFiles& files :
                 answer.value_or(questions::RenewedClients::Answer()))
                if (pki::is_client_name(pki::client_of_user(files.user)))
                    all.renewed.push_back({files, replica.host});
        }
        return all;
    }

    bool etcd_may_know_some() const override {
        const auto has_some = [](const auto& rows) { return !rows || !rows->empty(); };
        if (has_some(list()) || has_some(unlisted())) return true;
        const auto own = servers::read_local_server(remote_.layout());
        return !own ||
               remote_.ask(own->self.replica, questions::UsersVersion{}) != std::uint64_t{0};
    }

    // A directory that --to has named is not known any more.
    Result<std::vector<ClientRow>> unlisted() const override {
        const std::vector<ClientRow> listed = QUORATE_TRY(list());
        const auto names = QUORATE_TRY(names_in(usual_place()));
        std::vector<ClientRow> rows;
        for (const std::string& name : names)
            if (const auto directory = usual_place() / name;
                std::ranges::count(listed, name, &ClientRow::name) == 0 &&
                present(directory / "tls.crt"))
                rows.push_back({{name, false, directory}, directory});
        return rows;
    }

    Result<ClientAccess> add(pki::NamedClient client, const std::string& group) override {
        const std::string name = pki::client_of_user(client.name);
        const std::vector<ClientRow> rows = QUORATE_TRY(list());
        const auto before = std::ranges::find(rows, name, &ClientRow::name);
        if (client.directory.empty())
            client.directory =
                before == rows.end() ? usual_place() / name : before->client.directory;
        QUORATE_TRY(check_service_can_write(layout_, client.directory));
        if (const auto parent = client.directory.parent_path();
            is_installed(layout_) && !present(client.directory) && present(parent) &&
            ::access(parent.c_str(), W_OK) != 0)
            return refused("the service cannot create it; first run sudo install -d -o quorate " +
                               (group.empty() ? "" : "-g " + as_word(group) + " -m 2750 ") +
                               as_word(client.directory),
                           client.directory);
        ClientAccess access{client.directory, {}, {}};
        const ClusterStatus status = QUORATE_TRY(remote_.status());
        for (const MemberReport& member : status.members)
            if (!member.client_url.empty() && desired_of(status).includes(member.ordinal))
                access.endpoints.push_back(member.client_url);
        if (!layout_.is_of_up()) {
            const servers::ServerOptions own =
                QUORATE_TRY(servers::read_local_server(layout_)).options;
            access.own_endpoint =
                servers::url_of(own.bind.empty() ? "127.0.0.1" : own.bind, own.port_base);
            access.notes.emplace_back(
                "These files are on this server only. On each other server that runs the client, "
                "repeat the command. For any other machine, use --to NAME.tar.");
        }
        // The client was removed on another server, so etcd refuses this certificate anyway.
        if (before != rows.end() && before->user() != client.name) QUORATE_TRY(remove(*before));
        const auto state_of_files = [&] {
            return std::pair(read_file(client.directory / "tls.crt").value_or(std::nullopt),
                             read_file(client.directory / "ca.crt").value_or(std::nullopt));
        };
        const auto files_before = state_of_files();
        QUORATE_TRY(pki::add_client(layout_.pki(), client, group));
        access.has_changed = before == rows.end() || state_of_files() != files_before;
        return access;
    }

    Result<std::string> remove(const ClientRow& row) override {
        QUORATE_TRY(pki::remove_client(layout_.pki(), row.client.name));
        return "its files stay in " + row.kept_in + ", and are no longer renewed";
    }

    Result<std::string> reach(Ordinal, const std::string& url) override { return url; }

    Result<void> restart_members(const std::string& title, Span timeout) override {
        return roll_out(remote_, {new_operation_id(), title}, timeout);
    }

  private:
    std::filesystem::path usual_place() const { return layout_.home() / "clients"; }

    ServerRemote& remote_;
    const machine::Layout layout_;  // under `up`, server 0 keeps all clients
};

}  // namespace

Result<std::unique_ptr<Clients>> ServerRemote::clients(const std::string&) {
    QUORATE_TRY(check_owner());
    if (present(layout().adopted_members()))
        return refused(
            "is an adopted cluster, whose certificates and users stay its owner's; "
            "manage them as before",
            name());
    if (!QUORATE_TRY(machine::kept_setup(layout())).tls)
        return refused("runs without TLS, so neither clients nor agents have certificates", name());
    return std::make_unique<ClientDirectories>(*this);
}

}  // namespace quorate::cli
