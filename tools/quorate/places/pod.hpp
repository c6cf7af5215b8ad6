// The cluster as a command inside one of its pods sees it: the socket of this pod's agent, the
// files on this pod's volume, and the status pages of the other agents. What concerns all replicas
// is refused, since it needs kubectl and a person's rights.
#pragma once

#include "tools/quorate/places/local.hpp"

namespace quorate::cli {

class PodRemote final : public LocalRemote {
  public:
    explicit PodRemote(machine::Layout layout);

    questions::ReplicaFiles files_of(Ordinal replica) const override;
    std::filesystem::path migration_folder() const override;
    std::string command_to_check_store(const std::string& store) const override;

    std::string name() const override { return "this pod"; }
    agent::Prompt prompt() const override;
    std::vector<Replica> replicas() const override;
    std::filesystem::path data_of(Ordinal replica) const override;
    std::string how_to_reach_others() const override { return "use kubectl quorate"; }
    Result<ClusterStatus> status() override;
    Result<ServingMember> member(MemberChoice choice) override;
    Result<std::unique_ptr<CaStore>> ca_store(const std::string& verb) override;
    Result<std::unique_ptr<Clients>> clients(const std::string& verb) override;
    Result<std::unique_ptr<Restores>> restores(const std::string& verb) const override;
};

}  // namespace quorate::cli
