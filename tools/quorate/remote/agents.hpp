// Queries the agents of a directory over their sockets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "adapters/questions/ask_status.hpp"
#include "adapters/status/status_json.hpp"
#include "core/base/limits.hpp"

namespace quorate::cli {

using agent::AgentStatus;
using agent::ClusterStatus;
using agent::MemberReport;

using agent::ask_deadline;
using agent::ask_status;
using agent::reachable;

// The status of the whole cluster on this machine, merged from all answers.
ClusterStatus cluster_status(const machine::Layout& layout);

// The same from other answers, with what the directory says of the backup and of its disks.
ClusterStatus cluster_status(const machine::Layout& layout, const agent::Known& known,
                             const std::vector<AgentStatus>& answers);

// Whether the etcd of this member trusts other CAs than these fingerprints. False when no etcd
// runs, or when it does not use TLS.
bool trusts_others(const MemberReport& self, const std::vector<std::string>& trusted);

}  // namespace quorate::cli
