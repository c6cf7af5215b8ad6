// The state of many clusters, judged from their StatefulSets and from the conditions of their pods
// alone. No agent is asked. Pure.
//
// A condition stays when its agent ends, so it counts only while the kubelet reports that agent's
// container as running, the node answers, and the agent renews it.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/status/health_conditions.hpp"

namespace quorate::cli::kubectl {

// What is kept of the API's objects: thousands of them would take much memory.
struct FleetSet {
    std::string space;
    std::string name;
    std::uint32_t replicas = 1;
    bool is_changing = false;    // Kubernetes has pods of it to replace, or deletes it
    std::string pod_label = {};  // app.kubernetes.io/name of its pods; empty: they have none
    bool has_lost_its_agent = false;
};
struct FleetPod {
    std::string node = {};
    std::string stale_because = {};  // empty: its conditions count
    bool is_ready = false;
    bool is_terminating = false;
    bool is_member = false;
    std::optional<Condition> problem = {};
    agent::ReplicaSummary summary = {};
};
using FleetPods = std::map<std::pair<std::string, std::string>, FleetPod>;  // by namespace and name

inline constexpr const char* fleet_label = "app.kubernetes.io/name";

// nullopt: its pods are not meant to have an agent.
std::optional<FleetSet> fleet_set_in(const nlohmann::json& statefulset);
FleetPod fleet_pod_in(const nlohmann::json& pod, Instant now);  // now: wall time

// A label selector that matches all pods of these. Empty: only one that matches every pod does.
std::string pod_selector_for(const std::vector<FleetSet>& sets);

enum class FleetState : std::uint8_t { healthy, paused, unknown, problem };

struct FleetRow {
    std::string space;
    std::string name;
    std::uint32_t desired = 0;
    std::uint32_t serving = 0;
    std::vector<std::string> etcd = {};  // the releases that run, as in the next one
    std::vector<std::string> quorate = {};
    std::optional<std::uint32_t> space_percent = {};
    std::optional<agent::BackupState> backup = {};  // nullopt: no agent reports
    FleetState state = FleetState::unknown;
    std::string cause = {};  // of a problem, or why the state is unknown
    // Pods that are ready, but have no current conditions. They may serve too.
    std::uint32_t serving_unknown = 0;
};
FleetRow judge_cluster(const FleetSet& set, const FleetPods& pods);

inline bool needs_a_look(const FleetRow& row) {
    return row.state == FleetState::unknown || row.state == FleetState::problem;
}

struct FleetView {
    bool only_problems = false;  // the last line still counts all clusters
    bool has_next_steps = false;
};
std::string render_fleet(const std::vector<FleetRow>& rows, FleetView view);
// docs/reference/kubectl.md lists the fields.
nlohmann::json fleet_json(const std::vector<FleetRow>& rows, FleetView view);

}  // namespace quorate::cli::kubectl
