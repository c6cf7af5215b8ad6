// What an adoption of the etcd on this machine would do, or why it is refused. It only reads.
#pragma once

#include "adapters/kubeadm/shared_settings.hpp"
#include "core/rules/checkup/adoptable.hpp"
#include "tools/quorate/systemd/etcd_unit.hpp"

namespace quorate::cli {

struct AdoptionPlan {
    agent::OwnersEtcd etcd;
    SystemUser user;
    checkup::RunningEtcd cluster;
    std::vector<ReplicaAddress> members;  // of `cluster`, in the same order: by name
    Ordinal self;
    std::string token;
    bool has_agents = false;  // a server of Quorate answers on the machine of another member
    std::optional<kubeadm::SharedSettings> of_kubeadm = {};  // only for a static pod
};

// The checks that a new member needs as well. Each refusal has its next step.
Result<void> check_user_can_read(const agent::OwnersAccess& access);
Result<void> check_server_directory(const machine::Layout& layout);
Result<void> check_wal_directory(const agent::OwnersEtcd& etcd);

// In the files of a member that runs this release, so also while --enable-v2 is off. nullopt: they
// cannot be counted.
std::optional<std::uint64_t> v2_keys_on_disk(const agent::OwnersEtcd& etcd, Version running);

// Goes on as the user of the unit. `port_base`: as for `quorate server`. Refused: one line with the
// cause and the next step.
Result<AdoptionPlan> plan_adoption(const EtcdUnit& unit, const agent::OwnersAccess& access,
                                   const machine::Layout& layout, std::uint16_t port_base);

// `apply`: the command that carries it out.
void print_adoption_plan(const AdoptionPlan& plan, const machine::Layout& layout,
                         const std::string& apply, const std::string& format);

}  // namespace quorate::cli
