#include "tools/quorate/kubernetes/picture.hpp"

#include <algorithm>
#include <map>

#include "adapters/base/word_for.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/stuck_pods.hpp"
#include "adapters/kube/vcluster.hpp"
#include "adapters/status/claims.hpp"
#include "adapters/status/status_json.hpp"
#include "tools/quorate/print/local_backup_text.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/print/status_text.hpp"

namespace quorate::cli::kubectl {
namespace {

using Row = std::vector<std::string>;

// How often etcd's container has restarted; other containers do not count. Null: it never started.
Json restarts_in(const Json& pod) {
    return field(container_status_in(pod, "quorate"), "/restartCount");
}

Json pod_json(const PodReport& report) {
    const Json& object = report.pod.object;
    const bool answers = report.silent_because.empty();
    return {{"ordinal", report.pod.ordinal.value},
            {"name", report.pod.name},
            {"uid", field(object, "/metadata/uid")},
            {"phase", field(object, "/status/phase")},
            {"deleted_at", field(object, "/metadata/deletionTimestamp")},
            {"node", field(object, "/spec/nodeName")},
            {"restarts", restarts_in(object)},
            {"created_at", field(object, "/metadata/creationTimestamp")},
            {"answers", answers},
            {"silent_because", answers ? Json() : Json(report.silent_because)}};
}

std::string pod_phase(const Json& pod) {
    const bool is_deleted = !field(pod, "/metadata/deletionTimestamp").is_null();
    return is_deleted ? "Terminating" : text_field(pod, "/status/phase", "-");
}

std::string age_in(const Json& pod, std::int64_t now) {
    const auto made = seconds_in(text_field(pod, "/metadata/creationTimestamp"));
    return made ? age_text(seconds(now - *made)) : "-";
}

// The last line of an agent can be long, and one problem has it for all pods.
std::string without_known_error(const std::string& text, const std::vector<Finding>& problems) {
    constexpr std::string_view start = ": quorate: ";
    const std::size_t at = text.find(start);
    const auto repeats_it = [&](const Finding& one) {
        return one.what.ends_with(text.substr(at + start.size()));
    };
    return at != text.npos && std::ranges::any_of(problems, repeats_it) ? text.substr(0, at) : text;
}

Row wide_part(const Json& pod, const MemberCells& cells) {
    const Json restarts = restarts_in(pod);
    return {cells.lag,
            cells.revision,
            cells.db_size,
            pod_phase(pod),
            restarts.is_number_integer() ? std::to_string(restarts.get<std::int64_t>()) : "-",
            text_field(pod, "/spec/nodeName", "-"),
            cells.client_url};
}

}  // namespace

Picture picture_of(const Json& statefulset, const std::vector<PodReply>& replies,
                   const Spoken& spoken, const std::vector<CheckResult>& outside) {
    Picture picture;
    picture.statefulset = statefulset;
    std::vector<agent::AgentStatus> answers;
    for (const PodReply& one : replies) {
        picture.pods.push_back({one.pod, one.status ? "" : one.status.error().what});
        if (one.status) answers.push_back(*one.status);
    }
    const auto desired = statefulset.value("/spec/replicas"_json_pointer, std::uint32_t{1});
    agent::ClusterStatus& status = picture.status;
    status = merge({.desired = desired, .authority = lease_holder_in(answers)}, answers);
    // Without answers, the StatefulSet says only whether the cluster is paused.
    if (answers.empty() && desired > 0) status.phase = agent::Phase::unknown;
    status.prompt = agent::prompt_of_kubectl(spoken.name, spoken.flags);
    status.backup_step = kube::is_of_vcluster(statefulset) ? kube::backup_step_in_vcluster
                                                           : agent::backup_step_in_pods;
    for (const PodReply& one : replies)
        if (const std::string node = text_field(one.pod.object, "/spec/nodeName"); !node.empty())
            status.nodes[one.pod.ordinal] = node;
    add_claims(status, outside);
    return picture;
}

Json json_of(const Picture& picture) {
    const Json& statefulset = picture.statefulset;
    Json pods = Json::array();
    for (const PodReport& pod : picture.pods)
        pods.push_back(pod_json(pod));
    return {{"statefulset",
             {{"name", field(statefulset, "/metadata/name")},
              {"namespace", field(statefulset, "/metadata/namespace")},
              {"uid", field(statefulset, "/metadata/uid")},
              {"replicas", picture.status.desired.value_or(0)},
              {"pod_management_policy",
               text_field(statefulset, "/spec/podManagementPolicy", "OrderedReady")}}},
            {"pods", pods},
            {"status", json_of(picture.status)}};
}

std::string render_replicas(const Picture& picture, Width width, std::int64_t now) {
    const MemberReports& members = picture.status.members;
    std::map<Ordinal, Pod> pods;
    std::map<Ordinal, MemberCells> cells_by_replica;
    for (const agent::MemberReport& member : members) {
        pods[member.ordinal].name = member.name;
        cells_by_replica[member.ordinal] = cells_of(member, members);
    }
    for (const PodReport& report : picture.pods)
        pods[report.pod.ordinal] = report.pod;
    std::vector<Row> rows = {
        {"NAME", "READY", "ROLE", "PHASE", "MEMBER-ID", "ETCD", "AUTHORITY", "AGE"}};
    const bool beside = any_control_plane(members);
    if (beside) rows.front().push_back("CONTROL-PLANE");
    if (width == Width::wide)
        for (const char* more : {"LAG", "REVISION", "DB", "POD", "RESTARTS", "NODE", "CLIENT"})
            rows.front().push_back(more);
    for (const auto& [ordinal, pod] : pods) {
        const MemberCells& cells = cells_by_replica[ordinal];
        // Kubernetes may call a pod ready whose agent this plugin cannot ask, as in an older
        // release.
        const bool is_unknown =
            picture.status.phase == agent::Phase::unknown && kube::is_ready(pod.object);
        Row row{pod.name,
                is_unknown ? "unknown" : cells.ready,
                cells.role,
                cells.phase,
                cells.member_id,
                cells.etcd_version,
                picture.status.authority == ordinal ? "yes" : "-",
                age_in(pod.object, now)};
        if (beside) row.push_back(cells.control_plane);
        if (width == Width::wide)
            for (std::string& more : wide_part(pod.object, cells))
                row.push_back(std::move(more));
        rows.push_back(std::move(row));
    }
    if (width == Width::normal)
        for (const char* title : {"MEMBER-ID", "AUTHORITY"})
            remove_column(rows, title);
    return render_table(rows);
}

std::string render_findings(const Picture& picture, const std::string& growth) {
    const agent::ClusterStatus& status = picture.status;
    return render_operation(status) + render_space(status) + growth + render_local_backup(status) +
           render_backup(status) + render_problems(picture);
}

std::string render_problems(const Picture& picture) {
    const agent::ClusterStatus& status = picture.status;
    std::string text = render_unresolved(status.members);
    text += render_troubles(status) + render_unknown_claims(status);
    for (const auto& [pod, silent_because] : picture.pods)
        if (!silent_because.empty())
            text += pod.name +
                    " does not answer: " + without_known_error(silent_because, status.problems) +
                    "\n";
    // Kubernetes knows better why an agent does not answer.
    std::vector<Finding> problems = status.problems;
    std::erase_if(problems, [](const Finding& one) { return one.topic == Topic::agent; });
    return text + cli::render_problems(problems, status.prompt, Colour::none);
}

}  // namespace quorate::cli::kubectl
