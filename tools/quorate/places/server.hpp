// The cluster of the server that has this directory. The replica of that server is reached by its
// socket and its files, and each other one through the door of its server.
#pragma once

#include <map>

#include "adapters/server/peers/calls.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/setup/shared_config.hpp"
#include "tools/quorate/places/local.hpp"

namespace quorate::cli {

// Under `quorate up`, the servers whose directories are gone, if the others are no majority; else
// empty. The others notice that only after some seconds of silence.
std::vector<Ordinal> majority_without_directory(const machine::Layout& layout,
                                                const consensus::ServerView& view);

class ServerRemote final : public LocalRemote {
  public:
    explicit ServerRemote(const machine::Layout& layout);

    bool is_here(Ordinal replica) const override { return replica == local_.self.replica; }
    questions::ReplicaFiles files_of(Ordinal replica) const override;
    std::filesystem::path migration_folder() const override { return layout().cluster(); }
    std::string command_to_check_store(const std::string& store) const override;
    std::vector<AgentStatus> ask_agents();  // those that answer
    // Needs a majority of the servers. Under `quorate up` they may be stopped.
    Result<void> change_config(const machine::ConfigChange& change) const;
    machine::ChangeConfig config_changer() const;  // must not outlive this object

    std::string name() const override { return layout().home(); }
    agent::Prompt prompt() const override;
    Result<void> check_owner() const override;
    std::optional<std::filesystem::path> own_folder() const override { return layout().root(); }
    Result<ServingMember> member(MemberChoice choice) override;
    Result<std::unique_ptr<CaStore>> ca_store(const std::string& verb) override;
    Result<std::unique_ptr<Clients>> clients(const std::string& verb) override;
    Result<std::unique_ptr<Restores>> restores(const std::string& verb) const override;
    std::string title() const override;
    // While this server does not run, only those on this machine.
    std::vector<Replica> replicas() const override;
    std::string how_to_reach_others() const override;
    Result<ClusterStatus> status() override;
    Result<void> check_may_rebuild() const override;
    std::vector<std::string> servers_to_give_up() override;
    Result<bool> give_up(const std::vector<std::string>& names) override;
    Result<std::unique_ptr<questions::Line>> line_to(Ordinal replica) const override;

    // Calls the other servers, and says why the servers in `lost` must not be given up, with the
    // next step.
    std::optional<std::string> refusal_of_give_up(const std::vector<Ordinal>& lost,
                                                  const consensus::ServerView& view);

    // For a change of the list of servers that has failed.
    std::unexpected<Failure> not_changed(const std::string& subject, Failure failure) const;

    // To the server of another replica. Several threads may call, each for its own replica.
    Result<std::string> post(Ordinal replica, std::string_view path, std::string body,
                             Span deadline,
                             std::size_t answer_max = servers::packet_size_max) const;

  private:
    // `recover` gives the missing servers up itself (core/facts/acknowledged.hpp).
    bool takes_over_by_plan() const;
    void add_former_addresses(ClusterStatus& status) const;
    bool name_failing_agent(Finding& problem, const consensus::ServerView& view) const;
    // The servers whose certificates were not trusted at the last call.
    std::map<Ordinal, peer::Doubt> doubts() const;

    const servers::LocalServer local_;
    std::map<Ordinal, std::unique_ptr<servers::DoorClient>> doors_;
};

}  // namespace quorate::cli
