// Makes an agent's report on itself and on its cluster (agent_status.hpp) from the core's state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/seed/former_data.hpp"
#include "adapters/status/agent_status.hpp"
#include "adapters/status/explained.hpp"
#include "core/findings.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

// Input that is not part of the core's state.
struct StatusExtras {
    std::int32_t etcd_pid = 0;
    std::map<std::uint32_t, MemberStatus> latest = {};     // newest answers, by ordinal
    std::optional<Ordinal> authority = {};                 // the replica that holds the lease
    std::optional<ControlPlaneReport> control_plane = {};  // nullopt: none is configured
    std::vector<std::string> etcd_trusts = {};             // Outbox::etcd_trusts
    NextStep certificate = {};                             // Certificates::warning
    std::optional<Explained> last_decision = {};
    FormerData former_data = {};
    BackupReport backup = {};
    std::vector<Finding> problems = {};
    std::optional<Span> sync_time = {};  // Health::sync_time
    bool is_stuck = false;               // the agent is; the state is from its last step
    bool disk_stalls = false;            // a write to etcd's disk has not ended in time
    Bytes quota = {};                    // quota_in_force
    std::uint32_t snapshot_count = 0;
    std::optional<std::uint32_t> size_reached = {};  // the desired size last reached in this epoch
    ReplicaEvidence evidence = {};
    std::string build = {};  // AgentReport::build
    std::optional<TiebreakReport> tiebreak = {};
    std::vector<RoundTrip> round_trips = {};
};

// nullopt: before its first event the agent knows nothing, not even its addresses.
std::optional<AgentStatus> status_of(const State& state, const StatusExtras& extras);

// Deletes these folders of former data, and returns the others, newest first.
Result<std::vector<KeptFolder>> kept_after_purge(const disk::Volume& volume,
                                                 const std::vector<std::filesystem::path>& purged);

}  // namespace quorate::agent
