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

// The same with the cluster's own client certificate. A file that servers share
// names the certificate of its last writer by a link. So a shell that has loaded it follows too.
Result<void> write_own_client_env(const Layout& layout, bool has_tls, const std::string& urls,
                                  bool is_shared);

}  // namespace quorate::machine
