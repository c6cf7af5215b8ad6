#include "tools/quorate/kubernetes/fleet.hpp"

#include <algorithm>
#include <set>

#include "adapters/base/word_for.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/conditions.hpp"
#include "adapters/kube/stuck_pods.hpp"
#include "core/base/limits.hpp"
#include "core/rules/quorum.hpp"
#include "tools/quorate/kubernetes/pod_rollout.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/target.hpp"

namespace quorate::cli::kubectl {
namespace {

// Any account that may patch the status of a pod can write its conditions.
constexpr std::size_t fleet_cause_bytes_max = 2'048;

// For retries of a write, and for clocks that differ.
constexpr Span renewal_margin = minutes(5);

// The agent runs in a container, or in an init container that stays (a native sidecar).
const Json* agent_among(const Json& containers, const Json& init_containers) {
    for (const Json* list : {&containers, &init_containers})
        for (const Json& one : *list)
            if (text_field(one, "/name") == "quorate") return &one;
    return nullptr;
}

bool has_true_condition(const Json& pod, const std::string& type) {
    return std::ranges::any_of(field(pod, "/status/conditions"), [&](const Json& one) {
        return text_field(one, "/type") == type && text_field(one, "/status") == "True";
    });
}

std::string why_stale(const Json& pod, Instant now) {
    const Json* agent = agent_among(field(pod, "/status/containerStatuses"),
                                    field(pod, "/status/initContainerStatuses"));
    const std::string phase = text_field(pod, "/status/phase");
    // A pod is pending for as long as an init container after the sidecar runs.
    if (agent == nullptr || !field(*agent, "/state/running").is_object() ||
        (phase != "Running" && phase != "Pending")) {
        const std::string reason = agent ? text_field(*agent, "/state/waiting/reason") : "";
        return "has no agent that runs" + (reason.empty() ? "" : " (" + reason + ")");
    }
    // Of a node that does not answer, the controller changes only this condition of each pod
    // [pkg/controller/util/node MarkPodsNotReady].
    if (!kube::is_ready(pod) && has_true_condition(pod, "ContainersReady") &&
        field(pod, "/spec/readinessGates").empty())
        return "is on the node " + text_field(pod, "/spec/nodeName") + ", which does not answer";
    const std::optional<Instant> written = kube::conditions_written_at(pod);
    if (!written) return "has no conditions of its agent yet";
    if (*written > now + renewal_margin) return "has a clock that is ahead of this machine's";
    if (const Span age = now - *written; age > kube::condition_renewal + renewal_margin)
        return "has an agent that has not written to the API server for " +
               std::to_string(age.us / minutes(1).us) + " minutes";
    return "";
}

struct FleetReplica {
    std::string name;
    bool is_desired = false;
    const FleetPod* pod = nullptr;  // null: there is none
    bool reports() const { return pod != nullptr && pod->stale_because.empty(); }
};

// Names of pods are unique in a namespace, so no other pod can be this replica's.
std::vector<FleetReplica> fleet_replicas_of(const FleetSet& set, const FleetPods& pods) {
    std::vector<FleetReplica> replicas;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        FleetReplica replica{set.name + "-" + std::to_string(i), i < set.replicas};
        if (const auto found = pods.find({set.space, replica.name}); found != pods.end())
            replica.pod = &found->second;
        if (replica.is_desired || replica.pod != nullptr) replicas.push_back(std::move(replica));
    }
    return replicas;
}

void add_summaries(FleetRow& row, const std::vector<FleetReplica>& replicas) {
    std::set<std::string> etcd, quorate;
    for (const FleetReplica& one : replicas) {
        if (one.is_desired && one.pod != nullptr && one.pod->is_ready && !one.reports())
            ++row.serving_unknown;
        if (!one.reports()) continue;
        const agent::ReplicaSummary& summary = one.pod->summary;
        if (one.is_desired && one.pod->is_member) ++row.serving;
        if (!summary.etcd.empty()) etcd.insert(summary.etcd);
        if (!summary.quorate.empty()) quorate.insert(summary.quorate);
        row.space_percent = std::max(row.space_percent, summary.space_percent);
        row.backup = std::max(row.backup, std::optional(summary.backup));
    }
    row.etcd.assign(etcd.begin(), etcd.end());
    row.quorate.assign(quorate.begin(), quorate.end());
}

// Empty: no agent reports one.
std::string gravest_problem(const std::vector<FleetReplica>& replicas) {
    const Condition* gravest = nullptr;
    for (const FleetReplica& one : replicas) {
        if (!one.reports() || !one.pod->problem) continue;
        const Condition& problem = *one.pod->problem;
        if (problem.status == Condition::Status::yes &&
            (gravest == nullptr || agent::topic_in(problem) > agent::topic_in(*gravest)))
            gravest = &problem;
    }
    if (gravest == nullptr) return "";
    return gravest->message.empty() ? "an agent reports a problem" : gravest->message;
}

// The check `nodes` of the claims, which no single agent can make.
std::string shared_node(const FleetSet& set, const std::vector<FleetReplica>& replicas) {
    std::map<std::string, std::size_t> on_node;
    const std::size_t spare = set.replicas - quorate::quorum(set.replicas);
    for (const FleetReplica& one : replicas)
        if (spare > 0 && !one.pod->node.empty() && ++on_node[one.pod->node] > spare)
            return "so many pods run on the node " + one.pod->node +
                   " that the quorum fails with it";
    return "";
}

// Empty: there is evidence from each replica. Facts of Kubernetes come before an agent's words.
std::string missing_evidence(const FleetSet& set, const std::vector<FleetReplica>& replicas) {
    if (set.replicas > limits::replicas_max) return "it has more replicas than Quorate runs";
    for (const FleetReplica& one : replicas) {
        if (one.pod == nullptr) return "pod " + one.name + " does not exist";
        if (!one.is_desired || one.pod->is_terminating) return "pod " + one.name + " is to end";
        if (!one.reports()) return "pod " + one.name + " " + one.pod->stale_because;
    }
    for (const FleetReplica& one : replicas) {
        const std::optional<Condition>& problem = one.pod->problem;
        if (!problem) return "pod " + one.name + " has no condition quorate/Problem";
        if (problem->status != Condition::Status::no)
            return problem->message.empty() ? "an agent has no evidence" : problem->message;
    }
    for (const FleetReplica& one : replicas)
        if (!one.pod->is_ready || !one.pod->is_member) return "pod " + one.name + " is not ready";
    return set.is_changing && set.replicas > 0 ? "Kubernetes has pods to replace" : "";
}

std::string fleet_cause(std::string text, const FleetSet& set) {
    text.resize(std::min(text.size(), fleet_cause_bytes_max));
    std::ranges::replace_if(
        text, [](unsigned char one) { return one < ' '; }, ' ');
    return with_names(text, names_of_pods(set.name));
}

std::string releases_cell(const std::vector<std::string>& releases) {
    std::string text;
    for (const std::string& one : releases)
        text += (text.empty() ? "" : ",") + one;
    return text.empty() ? "-" : text;
}

std::string state_cell(const FleetRow& row, FleetView view) {
    if (row.cause.empty()) return word_for(row.state);
    // As agent::one_line_of() joins the parts.
    const std::size_t end = view.has_next_steps ? row.cause.npos : row.cause.find("; Quorate: ");
    return word_for(row.state) + ": " + row.cause.substr(0, end);
}

std::ptrdiff_t count_of(FleetState state, const std::vector<FleetRow>& rows) {
    return std::ranges::count(rows, state, &FleetRow::state);
}

std::string fleet_totals(const std::vector<FleetRow>& rows) {
    std::string text = std::to_string(rows.size()) +
                       (rows.size() == 1 ? " cluster: " : " clusters: ") +
                       std::to_string(count_of(FleetState::healthy, rows)) + " healthy";
    for (const auto& [state, words] :
         {std::pair(FleetState::paused, " paused"), std::pair(FleetState::unknown, " unknown"),
          std::pair(FleetState::problem, " with a problem")})
        if (const auto count = count_of(state, rows); count > 0)
            text += ", " + std::to_string(count) + words;
    return text + "\n";
}

}  // namespace

std::optional<FleetSet> fleet_set_in(const Json& statefulset) {
    if (agent_among(field(statefulset, "/spec/template/spec/containers"),
                    field(statefulset, "/spec/template/spec/initContainers")) == nullptr &&
        !has_lost_its_agent(statefulset))
        return std::nullopt;
    FleetSet set{text_field(statefulset, "/metadata/namespace"),
                 text_field(statefulset, "/metadata/name")};
    if (field(statefulset, "/spec/replicas").is_number_integer())
        set.replicas = static_cast<std::uint32_t>(
            std::clamp<std::int64_t>(number_field(statefulset, "/spec/replicas"), 0, INT32_MAX));
    set.is_changing = has_pods_of_former_template(statefulset, set.replicas) ||
                      !field(statefulset, "/metadata/deletionTimestamp").is_null();
    set.has_lost_its_agent = has_lost_its_agent(statefulset);
    set.pod_label =
        text_field(statefulset, "/spec/template/metadata/labels/app.kubernetes.io~1name");
    return set;
}

FleetPod fleet_pod_in(const Json& pod, Instant now) {
    FleetPod found{.node = text_field(pod, "/spec/nodeName"),
                   .stale_because = why_stale(pod, now),
                   .is_ready = kube::is_ready(pod),
                   .is_terminating = !field(pod, "/metadata/deletionTimestamp").is_null()};
    for (Condition& one : kube::conditions_in(pod)) {
        one.message.resize(std::min(one.message.size(), fleet_cause_bytes_max));
        if (one.type == "Member") found.is_member = one.status == Condition::Status::yes;
        if (one.type == agent::summary_condition_type) found.summary = agent::summary_in(one);
        if (one.type == agent::problem_condition_type) found.problem = std::move(one);
    }
    return found;
}

// The pods of an adopted StatefulSet keep the labels of its former chart.
std::string pod_selector_for(const std::vector<FleetSet>& sets) {
    std::set<std::string> labels;
    for (const FleetSet& one : sets)
        labels.insert(one.pod_label);
    if (labels.empty() || labels.contains("")) return "";
    return std::string(fleet_label) + " in (" + releases_cell({labels.begin(), labels.end()}) + ")";
}

FleetRow judge_cluster(const FleetSet& set, const FleetPods& pods) {
    const std::vector<FleetReplica> replicas = fleet_replicas_of(set, pods);
    FleetRow row{set.space, set.name, set.replicas};
    add_summaries(row, replicas);
    const auto is = [&](FleetState state, const std::string& cause) {
        row.state = state;
        row.cause = cause.empty() ? "" : fleet_cause(cause, set);
        return row;
    };
    if (set.has_lost_its_agent) return is(FleetState::problem, lost_agent_cause);
    if (const std::string problem = gravest_problem(replicas); !problem.empty())
        return is(FleetState::problem, problem);
    if (const std::string missing = missing_evidence(set, replicas); !missing.empty())
        return is(FleetState::unknown, missing);
    if (set.replicas == 0) return is(FleetState::paused, "");
    const std::string shared = shared_node(set, replicas);
    return is(shared.empty() ? FleetState::healthy : FleetState::problem, shared);
}

std::string render_fleet(const std::vector<FleetRow>& rows, FleetView view) {
    std::vector<std::vector<std::string>> table = {
        {"NAMESPACE", "NAME", "SERVE", "ETCD", "QUORATE", "SPACE", "BACKUP", "STATE"}};
    for (const FleetRow& row : rows)
        if (!view.only_problems || needs_a_look(row))
            table.push_back({row.space, row.name,
                             (row.serving_unknown > 0 ? "?" : std::to_string(row.serving)) + "/" +
                                 std::to_string(row.desired),
                             releases_cell(row.etcd), releases_cell(row.quorate),
                             row.space_percent ? std::to_string(*row.space_percent) + "%" : "-",
                             row.backup ? word_for(*row.backup) : "-", state_cell(row, view)});
    return (table.size() > 1 ? render_table(table) : "") + fleet_totals(rows);
}

Json fleet_json(const std::vector<FleetRow>& rows, FleetView view) {
    Json clusters = Json::array();
    for (const FleetRow& row : rows)
        if (!view.only_problems || needs_a_look(row))
            clusters.push_back(
                {{"namespace", row.space},
                 {"name", row.name},
                 {"desired", row.desired},
                 {"serving", row.serving},
                 {"serving_unknown", row.serving_unknown},
                 {"etcd", row.etcd},
                 {"quorate", row.quorate},
                 {"space_percent", row.space_percent ? Json(*row.space_percent) : Json()},
                 {"backup", row.backup ? Json(word_for(*row.backup)) : Json()},
                 {"state", word_for(row.state)},
                 {"cause", row.cause.empty() ? Json() : Json(row.cause)}});
    Json totals = Json::object();
    for (const FleetState state :
         {FleetState::healthy, FleetState::paused, FleetState::unknown, FleetState::problem})
        totals[word_for(state)] = count_of(state, rows);
    return {{"clusters", clusters}, {"totals", totals}};
}

}  // namespace quorate::cli::kubectl
