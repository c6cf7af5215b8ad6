// Queries the agents of a directory over their sockets.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "adapters/api/client.hpp"
#include "adapters/places/machine/layout.hpp"
#include "core/base/limits.hpp"

namespace quorate::cli {

inline constexpr Span ask_deadline = seconds(2);

// The status of every agent that has a socket here and answers. A replica that does not run causes
// no delay.
std::vector<nlohmann::json> ask_status(const machine::Layout& layout, Span deadline = ask_deadline);

// In a pod: the status of the agents in the other pods, from their page /status. `own`: the answer
// of this pod's agent, which lists the other replicas.
std::vector<nlohmann::json> ask_pages(const nlohmann::json& own);

// The status of the whole cluster, merged from all answers (merge.hpp).
nlohmann::json cluster_status(const machine::Layout& layout);

// Whether the etcd of this agent trusts other authorities than these fingerprints. `self`: the
// agent's own part of its status. False when no etcd runs, or when it does not use TLS.
bool trusts_others(const nlohmann::json& self, std::vector<std::string> trusted);

// Under the policy `ordered`: whether the next replica may be started, since this one is ready or
// only waits for its peers.
bool next_may_start(const std::string& status);

// Replicas that have a socket.
std::vector<Ordinal> reachable(const machine::Layout& layout);

}  // namespace quorate::cli
