// The cluster in a directory of `quorate up`: all of its replicas are on this machine.
#pragma once

#include "tools/quorate/remote/local.hpp"

namespace quorate::cli {

class MachineRemote : public LocalRemote {
  public:
    using LocalRemote::LocalRemote;

    virtual std::vector<AgentStatus> ask_agents();  // those that answer
    virtual Result<void> change_shared_files(const machine::FileChange& change) const {
        return change(layout());
    }

    questions::ReplicaFiles files_of(Ordinal replica) const override;
    std::filesystem::path migration_folder() const override;
    std::string command_to_check_store(const std::string& store) const override;

    std::string name() const override;
    agent::Prompt prompt() const override;
    std::vector<Replica> replicas() const override;
    Result<void> check_owner() const override;
    std::optional<std::filesystem::path> own_folder() const override;
    Result<ClusterStatus> status() override;
    Result<ServingMember> member(MemberChoice choice) override;
    Result<std::unique_ptr<CaStore>> ca_store(const std::string& verb) override;
    Result<std::unique_ptr<Clients>> clients(const std::string& verb) override;
    Result<std::unique_ptr<Restores>> restores(const std::string& verb) const override;
};

// Of `quorate up` or of a server, whichever has this directory.
std::unique_ptr<MachineRemote> machine_remote(const machine::Layout& layout);

}  // namespace quorate::cli
