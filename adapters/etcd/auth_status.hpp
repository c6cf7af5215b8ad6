// Asks a member whether its users have changed, in the way that its release allows. Internal header
// of adapters/etcd; Client::auth_status states the contract.
#pragma once

#include "adapters/etcd/client.hpp"
#include "adapters/etcd/link.hpp"

namespace quorate::etcd {

Answer<AuthStatus> ask_auth_status(Link& link, const AuthStatus& last, Span deadline);

}  // namespace quorate::etcd
