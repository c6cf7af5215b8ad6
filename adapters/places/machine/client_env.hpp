// client.env: the addresses and certificates of the cluster, as shell variables for etcdctl.
#pragma once

#include <optional>

#include "adapters/base/result.hpp"
#include "adapters/etcd/tls.hpp"
#include "adapters/machine/layout.hpp"

namespace quorate::machine {

// `urls`: with commas between them.
Result<void> write_client_env(const Layout& layout, const std::optional<etcd::Tls>& tls,
                              const std::string& urls);

// The cluster's own client certificate.
etcd::Tls client_keys_of(const Layout& layout);

}  // namespace quorate::machine
