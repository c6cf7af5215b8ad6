// The paths and addresses of the replicas of a cluster on one machine.
#pragma once

#include <cstdint>
#include <vector>
#include "adapters/config/paths.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/places/machine/setup.hpp"

namespace quorate::machine {

agent::Paths paths_of(const Layout& layout, Ordinal self);

// As they are advertised, by ordinal.
std::vector<ReplicaAddress> members_of(std::uint16_t port_base, bool tls);

agent::Network network_of(const Layout& layout, Ordinal self, const Setup& setup);

}  // namespace quorate::machine
