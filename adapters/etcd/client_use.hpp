// What a member's metrics show of the programs that have used it since it started. etcd counts
// requests by the version that their client names (docs/etcd-facts.md#users).
#pragma once

#include "adapters/base/result.hpp"
#include "adapters/etcd/v2_keys.hpp"

namespace quorate::etcd {

// Quorate names this as its version, so that its own requests can be left out.
inline constexpr const char* own_api_version = "quorate";

struct ClientUse {
    // Of a client that names no version. All that come through the HTTP gateway are among them.
    bool has_unnamed_requests = false;
    // A watch is open, and another program than Quorate has opened a stream.
    bool may_have_foreign_watch = false;
};

// Unavailable: the member does not serve these metrics on its client port.
Result<ClientUse> read_client_use(const ClientPort& port, Span deadline);

}  // namespace quorate::etcd
