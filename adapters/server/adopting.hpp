// Makes the machine of a running member a server, and writes to the record that the member changes
// hands. Nothing here stops or starts etcd.
#pragma once

#include <memory>
#include <vector>

#include "adapters/config/owners_etcd.hpp"
#include "adapters/kubeadm/shared_settings.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/peers/token.hpp"

namespace quorate::servers {

// Its doors are on the hosts of the other members. Refused: a name or an address cannot be used.
Result<ServerOptions> adopters_options(const std::vector<ReplicaAddress>& members, Ordinal self,
                                       std::uint16_t port_base);

// Other machines can try these ports while the result exists. Refused: one is in use.
using HeldPorts = std::vector<std::shared_ptr<FileDescriptor>>;
Result<HeldPorts> hold_ports_of_agents(const ServerOptions& options);

// Refused: a machine neither accepts nor rejects the connection, so that is not known. Blocks.
Result<bool> another_door_is_open(const ServerOptions& options);

// The first server. `record`: from adopted_record().
Result<void> found_by_adoption(const machine::Layout& layout, const ServerOptions& options,
                               const std::vector<ReplicaAddress>& members, ClusterRecord record,
                               consensus::SetClaim first,
                               std::optional<kubeadm::SharedSettings> of_kubeadm);

// Has the servers make the change: through the one of this directory if it runs, or else through
// the door of another, with `token`. Fills the directory if that lists a new server. The change
// gets its id and its name here. Unavailable: it may work later.
Result<void> ask_for_handover(const machine::Layout& layout, const ServerOptions& options,
                              const Token& token, consensus::SetClaim change);

// What this server has last accepted, also while it does not run; nullopt: nothing.
std::optional<consensus::Proposal> accepted_proposal(const machine::Layout& layout);

// Before the agent starts: notes the owner's start, and links the volume to the owner's data.
Result<void> prepare_adopted_volume(const machine::Layout& layout, const agent::OwnersEtcd& etcd);

}  // namespace quorate::servers
