// client.env: the addresses and certificates of the cluster, as shell variables for etcdctl.
#pragma once

#include <cstdint>
#include <optional>

#include "adapters/base/result.hpp"
#include "adapters/etcd/tls.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/places/machine/setup.hpp"

namespace quorate::machine {

// Changes nothing for 0 replicas: a paused cluster gets its former addresses back.
Result<void> write_client_env(const Layout& layout, const Setup& setup, std::uint32_t replicas);
// `urls`: with commas between them.
Result<void> write_client_env(const Layout& layout, const std::optional<etcd::Tls>& tls,
                              const std::string& urls);

// The cluster's own client certificate.
etcd::Tls client_keys_of(const Layout& layout);

struct Addresses {
    bool tls = true;
    std::uint16_t port_base = 0;
    std::uint32_t replicas = 0;
};

// For an `up` when cluster/setup.json is lost, since members keep their ports for ever: from
// client.env, or else from the databases of the volumes. nullopt: neither has them.
std::optional<Addresses> former_addresses(const Layout& layout);

}  // namespace quorate::machine
