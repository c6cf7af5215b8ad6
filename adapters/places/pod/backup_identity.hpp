// The identity (adapters/pki/identity.hpp) of a cluster in Kubernetes: the CA, and the Secrets that
// quorate.backup.secrets names.
#pragma once

#include <string>
#include <vector>

#include "adapters/base/warn.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/pki/identity.hpp"

namespace quorate::pod {

// Refused: one of `secrets` does not exist.
Result<std::string> identity_of_pods(const kube::Client& client, const kube::Names& names,
                                     const std::vector<std::string>& secrets);

// Creates the Secret of the CA, and those of `secrets` that the identity holds. One that exists is
// kept, since programs may use it already; `warn` gets a line if it differs. All pods may call this
// at once.
Result<void> create_secrets_of(const pki::ClusterIdentity& identity, const kube::Client& client,
                               const kube::Names& names, const std::vector<std::string>& secrets,
                               const Warn& warn);

}  // namespace quorate::pod
