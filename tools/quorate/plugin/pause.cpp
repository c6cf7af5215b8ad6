// kubectl quorate pause and resume. Agents take zero desired replicas for a pause: no member is
// removed, and data stays. An annotation of the StatefulSet, written in the same call, keeps the
// earlier number of replicas.
#include <algorithm>
#include <iostream>

#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/objects.hpp"
#include "core/base/limits.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/kubernetes/vcluster_marks.hpp"
#include "tools/quorate/plugin/verbs.hpp"
#include "tools/quorate/remote/cluster.hpp"
#include "tools/quorate/remote/field_managers.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr const char* replicas_before_pause = "quorate/replicas-before-pause";

// Why scaling to zero would delete the data; empty: the data stays.
std::string loses_data(const Json& statefulset) {
    const Json& spec = statefulset["spec"];
    if (spec.value("/persistentVolumeClaimRetentionPolicy/whenScaled"_json_pointer, "") == "Delete")
        return "its PersistentVolumeClaims would be deleted with the pods "
               "(persistentVolumeClaimRetentionPolicy.whenScaled); set that to Retain first";
    for (const Json& volume : spec.value("/template/spec/volumes"_json_pointer, Json::array()))
        if (volume["name"] == "data" &&
            (volume.contains("emptyDir") || volume.contains("ephemeral")))
            return "its pods have no PersistentVolumeClaims, so their data would be lost; save a "
                   "snapshot, then reinstall with "
                   "controlPlane.statefulSet.persistence.volumeClaim.enabled: true";
    return {};
}

// Kubernetes keeps a PersistentVolumeClaim that is being deleted only while its pod exists.
bool volume_goes_with(const Pod& pod, const Json& claims) {
    return !pod.object.is_null() &&
           std::ranges::any_of(field(claims, "/items"), [&](const Json& claim) {
               return text_field(claim, "/metadata/name") == "data-" + pod.name &&
                      !field(claim, "/metadata/deletionTimestamp").is_null();
           });
}

// `key`: of an annotation that has a number of replicas.
std::optional<std::uint32_t> remembered_in(const Json& statefulset, const char* key) {
    const std::string text = kube::annotation_of(statefulset, key);
    static_assert(limits::replicas_max < 10, "one digit");
    if (text.size() != 1 || text[0] < '1' || text[0] > '9') return std::nullopt;
    return static_cast<std::uint32_t>(text[0] - '0');
}

// For a StatefulSet that another tool has scaled to zero: enough for every member.
std::optional<std::uint32_t> replicas_of_members(const Cluster& cluster) {
    std::optional<std::uint32_t> replicas;
    if (const auto record = cluster.record().value_or(std::nullopt))
        for (const auto& [replica, entry] : record->replicas)
            if (entry.member_id != MemberId{})
                replicas = std::max(replicas.value_or(0), replica.value + 1);
    return replicas;
}

struct ResumeArguments : CommonArguments {
    std::optional<std::uint32_t> replicas;
};

Result<Outcome> pause(const CommonArguments& arguments) {
    const auto cluster = QUORATE_TRY(Cluster::find(arguments));
    if (cluster.replicas() == 0) {
        QUORATE_TRY(give_up_fields(cluster));
        return unchanged(cluster.name() + " is already paused");
    }
    if (const std::string why = loses_data(cluster.statefulset()); !why.empty())
        return failure_of(FailureCause::refusal, cluster.name() + " cannot be paused: " + why);
    const Json claims = QUORATE_TRY(cluster.get({"persistentvolumeclaims"}));
    for (const Pod& pod : cluster.pods())
        if (volume_goes_with(pod, claims))
            return failure_of(FailureCause::refusal,
                              cluster.name() + " cannot be paused: the PersistentVolumeClaim of " +
                                  pod.name +
                                  " is being deleted, so its data would go with the pod; see " +
                                  cluster.command("status"));
    QUORATE_TRY(cluster.scale(cluster.statefulset(), 0,
                              {{replicas_before_pause, std::to_string(cluster.replicas())}}));
    std::cout << cluster.name() << " is pausing: its " << cluster.replicas()
              << " replicas will stop, but members and data are kept; resume with "
              << cluster.command("resume") << std::endl;
    QUORATE_TRY(give_up_fields(cluster));
    return changed();
}

Result<Outcome> resume(const ResumeArguments& arguments) {
    const auto cluster = QUORATE_TRY(Cluster::find(arguments));
    Json removed{{replicas_before_pause, nullptr}};
    if (cluster.is_in_vcluster())
        for (const char* mark : vcluster_marks)
            removed[mark] = nullptr;
    if (cluster.replicas() > 0) {
        if (is_paused_for_vcluster(cluster))
            QUORATE_TRY(cluster.scale(cluster.statefulset(), cluster.replicas(), removed));
        std::cout << cluster.name() << " is not paused: " << cluster.replicas()
                  << " replicas are desired" << std::endl;
        QUORATE_TRY(give_up_fields(cluster));
        return Outcome{is_paused_for_vcluster(cluster)};
    }
    if (const std::string pod = QUORATE_TRY(pod_of_vcluster_restore(cluster)); !pod.empty())
        return failure_of(
            FailureCause::refusal,
            cluster.name() + " cannot be resumed: the pod " + pod +
                " of vcluster restore has its first volume; wait for that restore, or "
                "end it with kubectl delete pod " +
                pod + cluster.spoken().flags);
    auto replicas = arguments.replicas;
    for (const char* key : {replicas_before_pause, replicas_before_vcluster_paused})
        if (!replicas) replicas = remembered_in(cluster.statefulset(), key);
    if (!replicas) replicas = replicas_of_members(cluster);
    if (!replicas)
        return bad_input(
            cluster.name() +
            " was not paused by this command, and its record cannot be read; pass the previous "
            "replica count with --replicas: a lower count would remove members");
    QUORATE_TRY(cluster.scale(cluster.statefulset(), *replicas, removed));
    std::cout << cluster.name() << " is resuming with " << *replicas << " replicas" << std::endl;
    QUORATE_TRY(give_up_fields(cluster));
    return changed();
}

}  // namespace

void add_pause(const Verb& program) {
    auto arguments = std::make_shared<ResumeArguments>();
    const Verb pausing = program.add_verb("pause", "stops all replicas; members and data are kept");
    add_target(pausing, *arguments);
    runs_change(pausing, [arguments] { return pause(*arguments); });
    const Verb resuming = program.add_verb("resume", "starts as many replicas as before the pause");
    add_target(resuming, *arguments);
    resuming
        .add_option("--replicas", arguments->replicas,
                    "number of replicas to start; default: as many as before the pause")
        .in_range(1U, limits::replicas_max);
    runs_change(resuming, [arguments] { return resume(*arguments); });
}

}  // namespace quorate::cli::kubectl
