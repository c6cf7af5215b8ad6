// Merges the answers of all agents into one status of the cluster. What an agent reports about
// itself wins over what others saw from outside. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <vector>

#include "core/base/ids.hpp"
#include "core/model/record.hpp"

namespace quorate::cli {

// `backup.next_step` of a status in Kubernetes while there is no backup.
inline constexpr const char* backup_step_in_pods =
    "to turn it on, set quorate.backup in the Helm values";

// The content of the cluster's files, which does not depend on which agents answer.
struct Known {
    std::optional<std::uint32_t> desired = {};
    std::optional<Ordinal> authority = {};
    std::optional<ClusterRecord> record = {};
    std::vector<Ordinal> agents = {};  // replicas whose agent has a pid file
};

// The replica that holds authority, from the agents' answers, for when the lease cannot be read. An
// agent knows at once when it takes or releases authority itself. Of another replica it knows only
// the state at the time when it last wanted authority itself, so this counts only while that
// replica's agent does not answer. nullopt: no replica holds it, as far as the agents know.
std::optional<Ordinal> authority_in(const std::vector<nlohmann::json>& answers);

// `answers`: the Status of every agent that answered (adapters/status/status.hpp).
nlohmann::json merge(const Known& known, const std::vector<nlohmann::json>& answers);

// For one of a status's members. Without TLS, the authentication of etcd 3.6 denies the agent even
// the member's status: then it is not ready, but serves clients that log in.
bool serves_clients(const nlohmann::json& member);
// The same, and its authentication accepts the agents and this program.
bool serves_quorate(const nlohmann::json& member);
// A test write to its etcd's disk has not ended in time.
bool disk_stalls(const nlohmann::json& member);

// The cluster of this status serves, and may stop doing so without this replica's running etcd,
// whether that is ready or not. False with fewer than three voters, where any restart does that.
bool quorum_depends_on(const nlohmann::json& status, Ordinal replica);

}  // namespace quorate::cli
