// kubectl quorate adopt: checks a release of Bitnami's chart, and prints the values with which
// Quorate's chart `etcd` takes it over. Helm makes the change, and undoes it.
#include <iostream>

#include "adapters/backup/snapshot.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/checkup/survey.hpp"
#include "adapters/json/field.hpp"
#include "core/rules/checkup/adoptable.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/takeover.hpp"
#include "tools/quorate/checkup/check.hpp"
#include "tools/quorate/kubernetes/verbs.hpp"
#include "tools/quorate/remote/by_kubectl.hpp"
#include "tools/quorate/remote/owners_pods.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr const char* bitnami_container = "etcd";
constexpr const char* release_annotation = "/metadata/annotations/meta.helm.sh~1release-name";
constexpr const char* bitnami_data = "/bitnami/etcd/data";

struct PodAdoptionArguments : CommonArguments {
    OutputFormat format;
    std::string snapshots = "before-adoption";
};

struct PodAdoptionPlan {
    checkup::RunningEtcd etcd;
    bool removes_members = false;  // the pods have a hook, which does that in most images
    bool compacts = false;
    bool is_dependency = false;
    std::string snapshots;
    Json values;
};

std::string release_of(const Cluster& cluster) {
    const std::string name = text_field(cluster.statefulset(), release_annotation);
    return name.empty() ? "RELEASE" : name;
}

// What keeps the chart from taking this StatefulSet over; empty: nothing.
std::string obstacle_in_objects(const Cluster& cluster) {
    const Json& set = cluster.statefulset();
    if (container_named(set, "quorate").is_object())
        return "runs Quorate already; see " + cluster.command("status");
    if (const std::string owner = text_field(set, "/metadata/ownerReferences/0/kind");
        !owner.empty())
        return "belongs to a " + owner +
               ", whose operator would undo the change; back it up from " +
               "outside with quorate backup follow";
    if (std::ranges::none_of(field(container_named(set, bitnami_container), "/env"),
                             [](const Json& one) { return field(one, "/value") == bitnami_data; }))
        return "is not from Bitnami's chart, or has its data elsewhere; to copy it, see "
               "docs/migration.md";
    if (std::ranges::none_of(field(set, "/spec/volumeClaimTemplates"), [](const Json& claim) {
            return text_field(claim, "/metadata/name") == "data";
        }))
        return "has no volume claims, so each pod loses its data when it is replaced; to copy it, "
               "see docs/migration.md";
    if (cluster.replicas() == 0) return "has no replicas; scale it up first";
    for (const Pod& pod : cluster.pods())
        if (text_field(pod.object, "/metadata/labels/controller-revision-hash") !=
            text_field(set, "/status/updateRevision"))
            return "has yet to replace or create " + pod.name + "; wait for its rollout";
    return {};
}

Result<std::string> keep_snapshot(const backup::ServingMember& member,
                                  const std::filesystem::path& folder) {
    QUORATE_TRY(make_directory(folder));
    const std::string url = "file://" + folder.string();
    const auto store = QUORATE_TRY(store::open_store(url));
    const auto taken =
        QUORATE_TRY(backup::take_snapshot(*member.client, member.origin, *store, folder));
    if (!taken.manifest.proof && taken.manifest.content.keys > 0)
        return unavailable("the member gave no hash to compare it with; try again", "the snapshot");
    return url;
}

// What the chart cannot find out by itself where it is only rendered.
Result<Json> values_to_add(const Cluster& cluster, const MemberStatus& status) {
    Json own = {{"adopt", takeover_token(status.cluster_id, cluster.replicas())},
                {"etcd", minor_text(status.version)}};
    if (!field(cluster.statefulset(), "/spec/selector/matchLabels")
             .contains("app.kubernetes.io/component"))
        own["selector"] = "before-9.0";
    // Under any other constraint, OpenShift has left the pod the user of its image.
    const std::string constraint =
        text_field(cluster.pod(Ordinal{0}).object, "/metadata/annotations/openshift.io~1scc");
    if (!constraint.empty() && !constraint.starts_with("restricted")) own["userIsAssigned"] = false;
    Json values = {{"quorate", own}};
    // A new policy would open the ports in a namespace that denies by default.
    if (QUORATE_TRY(cluster.kubectl({"get", "networkpolicy", cluster.name(), "--ignore-not-found"}))
            .empty())
        values["networkPolicy"] = {{"enabled", false}};
    return values;
}

Result<bool> release_has_other_workloads(const Cluster& cluster) {
    const Json all = QUORATE_TRY(cluster.get({"deployments,statefulsets,daemonsets"}));
    return std::ranges::any_of(field(all, "/items"), [&](const Json& one) {
        return text_field(one, release_annotation) == release_of(cluster) &&
               text_field(one, "/metadata/name") != cluster.name();
    });
}

Result<PodAdoptionPlan> plan_pod_adoption(const Cluster& cluster,
                                          const PodAdoptionArguments& arguments) {
    const std::string subject = "statefulset " + cluster.name();
    if (const std::string obstacle = obstacle_in_objects(cluster); !obstacle.empty())
        return refused(obstacle, subject);
    std::error_code error;  // the first use names the cause
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(error), "adopt"));
    OwnersPods pods = QUORATE_TRY(OwnersPods::of(cluster, bitnami_container, scratch.path()));
    QUORATE_TRY(pods.etcd().check_options());
    backup::ServingMember first = QUORATE_TRY(pods.member(Ordinal{0}));
    first.origin.name = cluster.space() + "/" + cluster.name();

    PodAdoptionPlan plan;
    plan.etcd = QUORATE_TRY(checkup::survey(first, pods.etcd().keys().login, [&](const auto& url) {
        return pods.forward(url).value_or("");
    }));
    auto refusal = checkup::refusal_of_pods(plan.etcd.members, pods.addresses());
    if (!refusal)
        refusal = checkup::refusal_of_cluster(plan.etcd, count_v2_keys(*first.port, seconds(30)));
    if (refusal) return refused(refusal->evidence + "; " + refusal->next_step, subject);

    const Json& set = cluster.statefulset();
    const MemberStatus& status = plan.etcd.members.front().status;
    plan.removes_members =
        field(container_named(set, bitnami_container), "/lifecycle/preStop").is_object();
    plan.compacts = pods.etcd().option("auto-compaction-retention", "0") != "0";
    plan.values = QUORATE_TRY(values_to_add(cluster, status));
    plan.is_dependency = QUORATE_TRY(release_has_other_workloads(cluster));
    plan.snapshots =
        QUORATE_TRY(keep_snapshot(first, std::filesystem::absolute(arguments.snapshots, error)));
    return plan;
}

void print_pod_adoption_plan(const Cluster& cluster, const PodAdoptionPlan& plan,
                             const OutputFormat& format) {
    const checkup::Checkup checkup = checkup::judge(plan.etcd);
    const MemberStatus& status = plan.etcd.members.front().status;
    const std::size_t members = plan.etcd.members.size();
    if (printed(format, {{"statefulset", cluster.name()},
                         {"members", members},
                         {"etcd_version", to_text(status.version)},
                         {"db_size", status.db_size.value},
                         {"removes_members", plan.removes_members},
                         {"is_dependency", plan.is_dependency},
                         {"snapshots", plan.snapshots},
                         {"findings", findings_json(checkup.findings)},
                         {"unchecked", findings_json(checkup.unchecked)},
                         {"values", plan.values}}))
        return;
    std::cout << "etcd " << to_text(status.version) << " of statefulset " << cluster.name() << ": "
              << (members == 1 ? "one member" : std::to_string(members) + " members") << ", "
              << render_size(status.db_size.value) << (members > 1 ? ", all equal by hash" : "")
              << "\nstays     names, addresses, certificates, users, options, claims"
              << "\nchanges   the pods restart one at a time, with Quorate's image and its newest "
              << "etcd " << minor_text(status.version) << "\n";
    if (plan.removes_members)
        std::cout << "          a hook may remove each member when its pod ends; it then joins "
                     "again, and is copied anew\n";
    const char* label = "risks     ";
    for (const auto& [check, evidence, next_step] : checkup.findings)
        std::cout << std::exchange(label, "          ") << evidence << "; " << next_step << "\n";
    std::cout << "writes    "
              << (members > 2 ? "go on"
                              : "pause for each restart, and leases of a few seconds may end")
              << "\nsnapshot  " << plan.snapshots << "\nlater     quorate.backup"
              << (plan.compacts ? "" : "; unless a client compacts, quorate.settings.compaction=on")
              << "\nThe cluster was not changed. To adopt it, keep your values and add these:\n"
              << (plan.is_dependency ? "  etcd:\n" : "");
    const std::string indent = plan.is_dependency ? "    " : "  ";
    for (const auto& [section, values] : plan.values.items()) {
        std::cout << indent << section << ":\n";
        for (const auto& [name, value] : values.items())
            std::cout << indent << "  " << name << ": " << value << "\n";
    }
    std::cout
        << (plan.is_dependency
                ? "Then replace the dependency etcd in the chart of release " +
                      release_of(cluster) + ", and upgrade with that chart:"
                : "Then upgrade to Quorate's chart etcd, or replace the dependency if it is one:")
        << "\n  docs/kubernetes/adopt.md\n";
    std::cout << std::flush;
}

Exit plan_adoption_of_pods(const PodAdoptionArguments& arguments) {
    const auto cluster = Cluster::find(arguments, Cluster::Among::all);
    if (!cluster) return cluster.error();
    const auto plan = plan_pod_adoption(*cluster, arguments);
    if (!plan) return print_failure(plan.error());
    print_pod_adoption_plan(*cluster, *plan, arguments.format);
    return Exit::ok;
}

Exit name_rollback(const CommonArguments& arguments) {
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    if (!runs_owners_etcd(*cluster))
        return fail(Exit::refused,
                    cluster->name() + ": is not adopted, so there is nothing to undo");
    const std::string space = " --namespace " + cluster->space();
    return fail(Exit::usage,
                "adopt undo: Helm does that. Find the last revision with the former "
                "chart in helm history " +
                    release_of(*cluster) + space + ", and run helm rollback " +
                    release_of(*cluster) + " REVISION" + space +
                    ". If one member has lost its data, you can instead remove it with etcdctl "
                    "member remove, and delete its pod");
}

}  // namespace

void add_adopt(const Verb& program) {
    auto arguments = std::make_shared<PodAdoptionArguments>();
    const Verb adopt = program.add_verb("adopt", "takes over a release of Bitnami's chart etcd");
    const Verb plan =
        adopt.add_verb("plan", "checks the etcd, takes a snapshot, and prints the values to add");
    add_target(plan, *arguments);
    plan.add_option("--snapshots", arguments->snapshots, "directory for the snapshot")
        .show_default();
    KubectlLocator().add_format(plan, arguments->format, Formats::of_results);
    plan.runs([arguments] { return plan_adoption_of_pods(*arguments); });
    const Verb undo = adopt.add_verb("undo", "names the helm command that gives the cluster back");
    add_target(undo, *arguments);
    undo.runs([arguments] { return name_rollback(*arguments); });
}

}  // namespace quorate::cli::kubectl
