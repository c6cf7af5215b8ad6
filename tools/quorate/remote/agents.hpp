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

// Merges the answers with what the directory says of the backup.
ClusterStatus cluster_status(const machine::Layout& layout, const agent::Prompt& prompt,
                             const agent::Known& known, const std::vector<AgentStatus>& answers);

// Gives the problem of a silent agent on this machine its cause. False: the disk is not that.
bool name_failing_disk(Finding& problem, const machine::Layout& layout);

// Whether the etcd of this member trusts other CAs than these fingerprints. False when no etcd
// runs, or when it does not use TLS.
bool trusts_others(const MemberReport& self, const std::vector<std::string>& trusted);

}  // namespace quorate::cli
