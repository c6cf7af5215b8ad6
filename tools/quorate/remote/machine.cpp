#include "tools/quorate/remote/machine.hpp"

#include "adapters/base/files.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/places/machine/generations.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/certificates.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/remote/server.hpp"
#include "tools/quorate/rollout/request.hpp"

namespace quorate::cli {
namespace {

class CaDirectory final : public CaStore {
  public:
    explicit CaDirectory(MachineRemote& remote) : remote_(remote), layout_(remote.layout()) {}

    Result<pki::Ca> read() override {
        const auto found = QUORATE_TRY(pki::read_ca(layout_.pki()));
        if (!found)
            return refused("has no ca.crt and ca.key; quorate up creates them", layout_.pki());
        return *found;
    }
    Result<void> advance(pki::RolloutPoint point, OperationId rollout) override {
        QUORATE_TRY(remote_.change_shared_files([&](const machine::Layout& files) {
            return pki::advance_ca(point, rollout, files.pki());
        }));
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

  private:
    // The agents would do this a moment later, but a script restarts its clients at once. The last
    // step of a rotation is refused while it fails.
    void update_clients() const {
        if (auto renewed = pki::renew_clients(layout_.pki(), pki::Reissue::when_needed); !renewed)
            warn(renewed.error().where + ": " + renewed.error().what);
    }

    MachineRemote& remote_;
    const machine::Layout& layout_;
};

}  // namespace

questions::ReplicaFiles MachineRemote::files_of(Ordinal replica) const {
    const auto etcd = [home = layout(), replica]() -> Result<std::string> {
        const machine::Setup setup = QUORATE_TRY(kept_setup(home));
        return etcd_of(setup, replica).string();
    };
    return {.replica = replica,
            .volume = {layout().replica(replica)},
            .journal = layout().journal(replica),
            .etcd_log = layout().etcd_log(replica),
            .pki = layout().pki(),
            .agent_socket = layout().socket(replica),
            .workplace = layout().root(),
            // Replica 0 gets the data of a migration.
            .migration = replica == Ordinal{0} ? migration_folder() : "",
            .etcd = etcd};
}

std::filesystem::path MachineRemote::migration_folder() const { return layout().cluster(); }

std::string MachineRemote::command_to_check_store(const std::string& store) const {
    return "quorate snapshot check " + as_word(store) + in_dir(layout());
}

std::vector<AgentStatus> MachineRemote::ask_agents() { return ask_status(layout()); }

std::string MachineRemote::name() const { return layout().root(); }

agent::Prompt MachineRemote::prompt() const {
    agent::Prompt prompt = agent::prompt_on_machine(layout().root());
    if (layout().root() == home_at(default_dir()).root()) prompt.flags.clear();
    return prompt;
}

std::vector<Replica> MachineRemote::replicas() const {
    std::vector<Replica> found;
    for (Ordinal i{0}; i.value < limits::replicas_max; ++i.value)
        if (present(layout().replica(i)) || present(layout().socket(i)))
            found.push_back({i, "replica " + std::to_string(i.value)});
    return found;
}

Result<void> MachineRemote::check_owner() const { return must_own(layout()); }

std::optional<std::filesystem::path> MachineRemote::own_folder() const { return layout().root(); }

Result<ClusterStatus> MachineRemote::status() { return cluster_status(layout()); }

Result<ServingMember> MachineRemote::member(MemberChoice choice) {
    const auto adopted = QUORATE_TRY(agent::read_owners_etcd(layout()));
    return ready_member(*this, choice, layout().pki(), cluster_name(layout()),
                        adopted ? std::optional(adopted->keys()) : std::nullopt);
}

Result<std::unique_ptr<CaStore>> MachineRemote::ca_store(const std::string&) {
    QUORATE_TRY(check_owner());
    return std::make_unique<CaDirectory>(*this);
}

std::unique_ptr<MachineRemote> machine_remote(const machine::Layout& layout) {
    if (is_server(layout)) return std::make_unique<ServerRemote>(layout);
    return std::make_unique<MachineRemote>(layout);
}

}  // namespace quorate::cli
