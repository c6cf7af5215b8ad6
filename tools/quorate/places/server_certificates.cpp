// ServerRemote::ca_store(): the CA is among the files that the servers share.
#include <set>

#include "adapters/pki/clients.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/server/setup/starting_config.hpp"
#include "adapters/server/shared_files.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/places/server_rollout.hpp"
#include "tools/quorate/remote/certificates.hpp"

namespace quorate::cli {
namespace {

class CaDirectory final : public CaStore {
  public:
    explicit CaDirectory(ServerRemote& remote) : remote_(remote), layout_(remote.layout()) {}

    Result<pki::Ca> read() override {
        const auto found = QUORATE_TRY(pki::read_ca(layout_.pki()));
        if (!found)
            return refused("has no ca.crt and ca.key; start the server, which writes them again",
                           layout_.pki());
        return *found;
    }
    Result<void> advance(pki::RolloutPoint point, OperationId rollout) override {
        QUORATE_TRY(machine::advance_ca(remote_.config_changer(), point, rollout));
        update_clients();
        return {};
    }
    bool needs_restarts() const override {
        return !runs_no_replica(layout_) && kept_setup(layout_).value_or(machine::Setup()).tls;
    }
    Result<void> restart_replicas(const Operation& rollout, Span timeout) override {
        Result<void> done = roll_out(remote_, {rollout.id, rollout.title}, timeout);
        if (!done) done = printed_now(done.error());
        update_clients();
        return done;
    }
    Result<agent::MemberReports> ask_agents() const override {
        agent::MemberReports agents;
        for (const AgentStatus& answer : remote_.ask_agents())
            agents.push_back(answer.self);
        return agents;
    }
    std::string for_clients() const override { return files_for_clients(layout_.pki()); }

    Result<void> begin_lock_out(const std::vector<std::string>& names,
                                const Operation& rollout) override {
        if (!names.empty() && layout_.is_of_up())
            return bad_input("all servers of quorate up are on this machine; use --secrets");
        if (is_paused(layout_))
            return failure_of(FailureCause::refusal, "the cluster is paused; resume it first");
        const auto view = QUORATE_TRY(from_cluster(servers::ask_view(layout_)));
        if (!view.is_confirmed || !view.missing.empty())
            return refusal("no majority of the servers answers; see " + remote_.command("status"));
        const auto untrusted = QUORATE_TRY(ids_of(names, view));
        QUORATE_TRY(replace_file(own_lock_out_file(), std::to_string(rollout.id.value)));
        auto begun = servers::begin_lock_out(servers::through_server(layout_), untrusted, rollout);
        if (!begun && begun.error().kind != FailureKind::unknown)
            return refusal(begun.error().what);
        if (!begun)
            begun.error().what += "; it may still begin, so see " + remote_.command("status");
        if (begun && view.state->desired.size() < untrusted.size() + 3)
            warn("with fewer than 3 servers, the cluster does not serve while one restarts");
        note_staying(view, untrusted);
        return from_cluster(std::move(begun));
    }
    bool is_own_lock_out(OperationId rollout) const override {
        const std::string noted =
            read_file(own_lock_out_file()).value_or(std::nullopt).value_or("");
        const OperationId own{std::strtoull(noted.c_str(), nullptr, 10)};
        return own != OperationId{} && (rollout == own || rollout == pki::second_rollout_of(own));
    }
    std::string left_after_lock_out() const override {
        note_staying(servers::ask_view(layout_).value_or(consensus::ServerView()), {});
        std::string text = "- These servers get the new secrets:";
        for (const auto& [which, server] : staying_)
            text += " " + server + (which == staying_.rbegin()->first ? "." : ",");
        text +=
            " If one is not yours, lock it out next, also if it has left again.\n- Check that " +
            remote_.command("set") + " shows your settings.\n" + check_of_backup() +
            "- A thief that has already acted as one of these servers can outlast a lock-out. If "
            "one may have reached them, restore on new machines; see docs/security.md.\n"
            "- Reinstall the system of each removed machine before it has a network again, also of "
            "one that was only off: it still trusts the thief.\n";
        if (present(layout_.adopted_members()))
            text +=
                "- etcd has your own certificates, which Quorate does not change. Until you "
                "replace their CA and the passwords, that machine can read and write all data.\n";
        else
            text +=
                "- Restart every client that reads its files only at startup, such as "
                "kube-apiserver. Give new files from " +
                layout_.pki().string() + " to clients that have copies.\n";
        text +=
            "- If etcd's authentication is on, check its users and change their passwords.\n"
            "- Where you keep the token for new machines, put the new one from " +
            layout_.token().string() + ".\n";
        if (present(machine::backup_settings_file(layout_)))
            text += "- Revoke the credentials of the backup's store, and give new ones with " +
                    remote_.command("backup enable") + ". Keep the new public key, which " +
                    remote_.command("status") + " then shows, for --signed-by.\n";
        if (present(machine::backup_settings_file(layout_, agent::BackupSlot::second)))
            text += "- Revoke those of the second store too, and give new ones with " +
                    remote_.command("backup enable --second") + ".\n";
        if (const auto tiebreak = agent::TiebreakFiles{layout_.root()}.read();
            tiebreak && !tiebreak->id.empty())
            text += "- Revoke the credentials of the tie-breaker's bucket, check that " +
                    shown_safely(tiebreak->store) + " is yours, and give new credentials with " +
                    remote_.command("set") + " tiebreak=STORE.\n";
        return text;
    }

  private:
    std::filesystem::path own_lock_out_file() const { return layout_.cluster() / "lock-out"; }

    // A thief may have written this text, with codes that hide it on a terminal.
    static std::string shown_safely(std::string text) {
        std::ranges::replace_if(
            text, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
        return text;
    }

    // With an endpoint, a proxy or a recipient of its own, a thief would get all later backups.
    std::string check_of_backup() const {
        return check_of_store(agent::BackupSlot::first, "backup") +
               check_of_store(agent::BackupSlot::second, "second backup");
    }

    std::string check_of_store(agent::BackupSlot slot, const std::string& which) const {
        const auto settings =
            agent::read_backup_settings(machine::backup_settings_file(layout_, slot))
                .value_or(std::nullopt);
        if (!settings) return {};
        std::string text =
            "- Check that all of this is yours: the " + which + " goes to " + settings->store;
        for (const std::string& recipient : settings->encrypt_to)
            text += ", encrypted to " + recipient;
        for (const auto& [name, value] : settings->environment)
            text += ", " + name + "=" + value;
        for (const auto& [name, value] :
             agent::read_credentials(machine::backup_credentials_directory(layout_, slot))
                 .value_or(agent::Variables()))
            text += ", the secret " + name;
        return shown_safely(text) + ".\n";
    }

    static std::unexpected<Failure> refusal(const std::string& why) {
        return failure_of(FailureCause::refusal, "nothing was changed: " + why);
    }

    Result<std::vector<consensus::ServerId>> ids_of(const std::vector<std::string>& names,
                                                    const consensus::ServerView& view) const {
        std::set<consensus::ServerId> ids;
        for (const std::string& name : names) {
            const auto server = server_named(*view.state, name);
            if (!server)
                return bad_input(
                    "there is no server " + name + ", but " +
                    servers::names_of_servers(*view.state, view.state->desired.ordinals()) +
                    "; only if the untrusted machine is none of these, run " +
                    remote_.command("lock-out", " --secrets"));
            if (*server == view.self)
                return bad_input("this is server " + name +
                                 "; run the command on a server that you trust");
            ids.insert(server->id);
        }
        return std::vector(ids.begin(), ids.end());
    }

    // The thief may have joined with the token. When it has the new secrets, it leaves the list.
    void note_staying(const consensus::ServerView& view,
                      const std::vector<consensus::ServerId>& untrusted) const {
        if (!view.state) return;
        for (const auto& [replica, server] : view.state->servers)
            if (!server.is_untrusted && std::ranges::count(untrusted, server.id) == 0) {
                const std::string* address = view.addresses.find(replica);
                staying_[{replica, server.key}] =
                    shown_safely(server.name + (address == nullptr ? "" : " at " + *address));
            }
    }

    // The agents would do this a moment later, but a script restarts its clients at once. The last
    // step of a rotation is refused while it fails.
    void update_clients() const {
        if (auto renewed =
                pki::renew_clients(layout_.of_replica(Ordinal{0}).pki(), pki::Reissue::when_needed);
            !renewed)
            warn(renewed.error().where + ": " + renewed.error().what);
    }

    ServerRemote& remote_;
    const machine::Layout& layout_;
    // As listed before and after a lock-out has begun. A thief may have taken the name of another.
    mutable std::map<std::pair<Ordinal, consensus::ServerKey>, std::string> staying_;
};

}  // namespace

Result<std::unique_ptr<CaStore>> ServerRemote::ca_store(const std::string&) {
    QUORATE_TRY(check_owner());
    return std::make_unique<CaDirectory>(*this);
}

}  // namespace quorate::cli
