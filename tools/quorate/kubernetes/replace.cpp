#include "tools/quorate/kubernetes/replace.hpp"

#include <iostream>

#include "adapters/base/units.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/kubernetes/policy.hpp"
#include "tools/quorate/remote/field_managers.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr const char* noted_managers = "/metadata/managedFields";

Json delete_options(const Json& statefulset) {
    return {{"apiVersion", "v1"},
            {"kind", "DeleteOptions"},
            {"propagationPolicy", "Orphan"},
            {"preconditions",
             {{"uid", statefulset["metadata"]["uid"]},
              {"resourceVersion", statefulset["metadata"]["resourceVersion"]}}}};
}

std::string delete_path(const Cluster& cluster) {
    return "/apis/apps/v1/namespaces/" + cluster.space() + "/statefulsets/" + cluster.name();
}

std::string line_to_continue(const Cluster& cluster, const UnfinishedChange& change) {
    std::string line;
    for (const std::string& word : command_to_continue(cluster, change))
        line += (line.empty() ? "" : " ") + as_word(word);
    return line;
}

Result<void> verify_pods(const Cluster& cluster, Polling& polling) {
    const PodStates kept = kept_in(states_of(cluster.pods()));
    std::string lost;
    const bool owned = polling.until([&] {
        const auto statefulset = cluster.statefulset_now();
        const auto pods = cluster.pods_now();
        if (!statefulset || !pods || statefulset->is_null()) return false;
        const PodStates now = states_of(*pods);
        lost = lost_of(kept, now);
        return !lost.empty() || all_owned(kept, now, text_field(*statefulset, "/metadata/uid"));
    });
    if (!lost.empty())
        return failure_of(FailureCause::other,
                          lost + ": something else restarted the pod during the change; see " +
                              cluster.command("status"));
    if (!owned)
        return failure_of(FailureCause::timed_out,
                          cluster.name() +
                              " has not adopted all pods yet; see kubectl describe statefulset " +
                              cluster.name() + cluster.spoken().flags);
    std::cout << "all " << kept.size() << " pods kept running without a restart" << std::endl;
    return {};
}

// The deletion of the old StatefulSet may be under way or over.
Result<void> create_replacement(const Cluster& cluster, const UnfinishedChange& change, Span wait) {
    Polling polling = polling_of_controllers(wait);
    const std::string uid = text_field(cluster.statefulset(), "/metadata/uid");
    const std::string to_continue =
        "; the pods keep running; to continue, run: " + line_to_continue(cluster, change);
    const bool gone = polling.until([&] {
        const auto now = cluster.statefulset_now();
        return now && (now->is_null() || text_field(*now, "/metadata/uid") != uid);
    });
    if (!gone)
        return failure_of(FailureCause::timed_out,
                          "the deletion did not finish in " + quorate::to_text(wait) + to_continue);
    std::cout << "deleted the StatefulSet, but not its pods" << std::endl;
    const Json wanted = recreated(change.statefulset);
    std::string refusal;
    Json created;
    const bool exists = polling.until([&] {
        const auto made =
            cluster.kubectl({"create", as_own_manager, "--filename", "-"}, json_line(wanted));
        if (!made) refusal = made.error().what;
        created = cluster.statefulset_now().value_or(Json());
        return created.is_object();
    });
    if (!exists)
        return failure_of(
            FailureCause::other,
            cluster.name() + " was deleted but could not be recreated: " + refusal + to_continue);
    QUORATE_TRY(give_up_fields(cluster, field(change.statefulset, noted_managers)));
    QUORATE_TRY(note_change(cluster, {change.command, nullptr}));
    for (const char* fixed : {"/spec/podManagementPolicy", "/spec/volumeClaimTemplates"})
        if (field(created, fixed) != field(wanted, fixed))
            return failure_of(FailureCause::refusal,
                              "another program created the StatefulSet first, with other settings; "
                              "suspend that program" +
                                  to_continue);
    std::cout << "created the new StatefulSet" << std::endl;
    return verify_pods(cluster, polling);
}

}  // namespace

PodStates states_of(const std::vector<Pod>& pods) {
    PodStates states;
    for (const Pod& pod : pods)
        if (pod.object.is_object()) states.push_back(pod_state_in(pod.object));
    return states;
}

Result<Cluster> find_for_change(const CommonArguments& arguments, const std::string& verb,
                                Span wait) {
    auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster;
    const auto change = QUORATE_TRY(unfinished_change(*cluster));
    if (!change) return cluster;
    if (change->command.front() != verb)
        return failure_of(FailureCause::refusal,
                          "another change of " + cluster->name() +
                              " is unfinished; run first: " + line_to_continue(*cluster, *change));
    if (change->statefulset.is_null()) return cluster;
    if (!cluster->statefulset_is_deleted()) {
        QUORATE_TRY(give_up_fields(*cluster, field(change->statefulset, noted_managers)));
        return Cluster::find(arguments);
    }
    std::cout << "continuing the interrupted replacement of the StatefulSet" << std::endl;
    QUORATE_TRY(create_replacement(*cluster, *change, wait));
    return Cluster::find(arguments);
}

// A dry run under a free name: the deletion can only be undone by creating the object.
Result<void> check_replacement(const Cluster& cluster, const Json& statefulset) {
    Json trial = recreated(statefulset);
    trial["metadata"]["name"] = cluster.name() + "-dry-run";
    const auto tried =
        cluster.kubectl({"create", "--dry-run=server", "--filename", "-"}, json_line(trial));
    if (tried) return {};
    return failure_of(
        FailureCause::refusal,
        "nothing was changed: recreating the StatefulSet would fail: " + text_of(tried.error()));
}

Result<void> replace_statefulset(const Cluster& cluster, const UnfinishedChange& planned,
                                 Span wait) {
    UnfinishedChange change = planned;
    change.statefulset[Json::json_pointer(noted_managers)] =
        QUORATE_TRY(field_managers_of(cluster));
    QUORATE_TRY(note_change(cluster, change));
    std::cout << "replacing the StatefulSet; if this step is interrupted, run: "
              << line_to_continue(cluster, change) << std::endl;
    const auto deleted =
        cluster.kubectl({"delete", "--raw", delete_path(cluster), "--filename", "-"},
                        json_line(delete_options(cluster.statefulset())));
    if (!deleted && deleted.error().kind == FailureKind::refused)
        return failure_of(FailureCause::refusal,
                          "the StatefulSet was not replaced: " + text_of(deleted.error()));
    // Also after a deletion without an answer: it may have been carried out.
    return create_replacement(cluster, change, wait);
}

}  // namespace quorate::cli::kubectl
