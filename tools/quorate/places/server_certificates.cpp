// ServerRemote::ca_store(): the CA is among the files that the servers share.
#include "adapters/pki/clients.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/places/machine/starting_config.hpp"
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

  private:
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
};

}  // namespace

Result<std::unique_ptr<CaStore>> ServerRemote::ca_store(const std::string&) {
    QUORATE_TRY(check_owner());
    return std::make_unique<CaDirectory>(*this);
}

}  // namespace quorate::cli
