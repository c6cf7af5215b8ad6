// Queries the agents of a directory over their sockets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/api/client.hpp"
#include "adapters/places/machine/layout.hpp"
#include "adapters/status/status_json.hpp"
#include "core/base/limits.hpp"

namespace quorate::cli {

using agent::AgentStatus;
using agent::ClusterStatus;
using agent::MemberReport;

inline constexpr Span ask_deadline = seconds(2);
inline constexpr Span request_deadline = agent::request_patience + seconds(5);

// The status of every agent that has a socket here and answers. A replica that does not run causes
// no delay.
std::vector<AgentStatus> ask_status(const machine::Layout& layout, Span deadline = ask_deadline);

// The status of the whole cluster, merged from all answers. In a pod, the other agents answer on
// their page /status.
ClusterStatus cluster_status(const machine::Layout& layout);

// Whether the etcd of this member trusts other CAs than these fingerprints. False when no etcd
// runs, or when it does not use TLS.
bool trusts_others(const MemberReport& self, const std::vector<std::string>& trusted);

// Under the policy `ordered`: whether the next replica may be started, since this one is ready or
// only waits for its peers. `status`: the answer of its agent.
bool next_may_start(const std::string& status);

// Replicas that have a socket.
std::vector<Ordinal> reachable(const machine::Layout& layout);

}  // namespace quorate::cli
