// A watch that is kept open only to delay the end of etcd. After SIGTERM etcd closes its client
// port, and then keeps voting until all watches have ended, for at most 7 s
// (docs/etcd-facts.md#stop).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "adapters/etcd/tls.hpp"
#include "core/base/instant.hpp"

namespace quorate::etcd {

// Blocks until etcd ends the watch, or for `limit`. Calls `on_open` once when etcd has answered,
// and never if the watch could not be opened.
void hold_watch(const std::string& client_url, const std::optional<Tls>& tls, Span limit,
                const std::function<void()>& on_open);

}  // namespace quorate::etcd
