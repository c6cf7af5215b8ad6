// Fetches the metrics of this replica's etcd, so that one scrape gets those and the agent's.
#pragma once

#include "adapters/config/agent_config.hpp"
#include "adapters/http/server.hpp"

namespace quorate::agent {

// The first process of a pod waits a second for the agent's whole page, and takes at most 1 MiB.
inline constexpr Span etcd_metrics_deadline = milliseconds(600);
inline constexpr std::size_t etcd_metrics_bytes_max = 900 << 10;

// Blocks. Unless the answer is a page of metrics, the result has the status 503 and no body: one
// foreign line would make Prometheus drop the agent's metrics too.
http::Page fetch_etcd_metrics(const Network& network, std::optional<etcd::Tls> tls);

}  // namespace quorate::agent
