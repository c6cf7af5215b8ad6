// kubectl quorate adopt: checks a release of Bitnami's chart, and prints the values with which
// Quorate's chart `etcd` takes it over. Helm makes the change, and undoes it.
#include <iostream>

#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/checkup/survey.hpp"
#include "core/rules/checkup/adoptable.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/pod_adoption.hpp"
#include "tools/quorate/kubernetes/former_release.hpp"
#include "tools/quorate/places/by_kubectl.hpp"
#include "tools/quorate/plugin/verbs.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/owners_pods.hpp"
#include "tools/quorate/restore/first_snapshot.hpp"

namespace quorate::cli::kubectl {
namespace {

struct PodAdoptionArguments : CommonArguments {
    OutputFormat format;
    std::string snapshots;  // empty: no data leaves the cluster
};

struct PodAdoptionPlan {
    FormerRelease release;
    checkup::RunningEtcd etcd;
    bool compacts = false;
    std::string snapshots;
};

// What keeps the chart from taking this StatefulSet over; empty: nothing.
std::string obstacle_in(const FormerRelease& release, const Cluster& cluster) {
    if (release.runs_quorate) return "runs Quorate already; see " + cluster.command("status");
    if (!release.controller.empty())
        return "belongs to a " + release.controller +
               ", whose operator would undo the change; back it up from outside with quorate "
               "backup follow";
    if (!release.has_bitnamis_data_directory)
        return "is not from Bitnami's chart, or has its data elsewhere; to copy it, see "
               "docs/migration.md";
    if (!release.has_claims)
        return "has no volume claims, so each pod loses its data when it is replaced; to copy it, "
               "see docs/migration.md";
    if (cluster.replicas() == 0) return "has no replicas; scale it up first";
    if (!release.outdated_pod.empty())
        return "has yet to replace or create " + release.outdated_pod + "; wait for its rollout";
    return {};
}

// What the chart cannot find out by itself where it is only rendered.
Json values_to_add(const PodAdoptionPlan& plan, std::uint32_t replicas) {
    const MemberStatus& status = plan.etcd.members.front().status;
    Json own = {{"adopt", adoption_token(status.cluster_id, replicas)},
                {"etcd", minor_text(status.version)}};
    if (!plan.release.selects_by_component) own["selector"] = "before-9.0";
    // Under any other constraint, OpenShift has left the pod the user of its image.
    const std::string& constraint = plan.release.openshift_scc;
    if (!constraint.empty() && !constraint.starts_with("restricted")) own["userIsAssigned"] = false;
    Json values = {{"quorate", own}};
    // A new policy would open the ports in a namespace that denies by default.
    if (!plan.release.has_network_policy) values["networkPolicy"] = {{"enabled", false}};
    return values;
}

Result<PodAdoptionPlan> plan_pod_adoption(const Cluster& cluster,
                                          const PodAdoptionArguments& arguments) {
    const std::string subject = "statefulset " + cluster.name();
    PodAdoptionPlan plan;
    plan.release = QUORATE_TRY(read_former_release(cluster));
    if (const std::string obstacle = obstacle_in(plan.release, cluster); !obstacle.empty())
        return refused(obstacle, subject);
    std::error_code error;  // the first use names the cause
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(error), "adopt"));
    OwnersPods pods = QUORATE_TRY(OwnersPods::of(cluster, bitnami_container, scratch.path()));
    QUORATE_TRY(pods.etcd().check_options());
    backup::ServingMember first = QUORATE_TRY(pods.member(Ordinal{0}));
    first.origin.name = cluster.space() + "/" + cluster.name();

    plan.etcd = QUORATE_TRY(checkup::survey(first, pods.etcd().keys().login, [&](const auto& url) {
        return pods.forward(url).value_or("");
    }));
    auto refusal = checkup::refusal_of_pods(plan.etcd.members, pods.addresses());
    if (!refusal)
        refusal = checkup::refusal_of_cluster(plan.etcd, count_v2_keys(*first.port, seconds(30)));
    if (refusal) return refused(refusal->evidence + "; " + refusal->next_step, subject);

    plan.compacts = pods.etcd().option("auto-compaction-retention", "0") != "0";
    if (arguments.snapshots.empty()) return plan;
    plan.snapshots = QUORATE_TRY(
        take_first_snapshot(first, std::filesystem::absolute(arguments.snapshots, error)));
    return plan;
}

void print_pod_adoption_plan(const Cluster& cluster, const PodAdoptionPlan& plan,
                             const OutputFormat& format) {
    const checkup::Checkup checkup = checkup::judge(plan.etcd);
    const MemberStatus& status = plan.etcd.members.front().status;
    const std::size_t members = plan.etcd.members.size();
    const bool is_dependency = plan.release.has_other_workloads;
    const Json added = values_to_add(plan, cluster.replicas());
    if (printed(format, {{"statefulset", cluster.name()},
                         {"members", members},
                         {"etcd_version", to_text(status.version)},
                         {"db_size", status.db_size.value},
                         {"removes_members", plan.release.has_stop_hook},
                         {"is_dependency", is_dependency},
                         {"snapshots", plan.snapshots},
                         {"findings", findings_json(checkup.findings)},
                         {"unchecked", findings_json(checkup.unchecked)},
                         {"values", added}}))
        return;
    std::cout << "etcd " << to_text(status.version) << " of statefulset " << cluster.name() << ": "
              << (members == 1 ? "one member" : std::to_string(members) + " members") << ", "
              << render_size(status.db_size.value) << (members > 1 ? ", all equal by hash" : "")
              << "\nstays     names, addresses, certificates, users, options, claims"
              << "\nchanges   the pods restart one at a time, with Quorate's image and its newest "
              << "etcd " << minor_text(status.version) << "\n";
    if (plan.release.has_stop_hook)
        std::cout << "          a hook may remove each member when its pod ends; it then joins "
                     "again, and is copied anew\n";
    const char* label = "risks     ";
    for (const auto& [check, evidence, next_step] : checkup.findings)
        std::cout << std::exchange(label, "          ") << evidence << "; " << next_step << "\n";
    std::cout << "writes    "
              << (members > 2 ? "go on"
                              : "pause for each restart, and leases of a few seconds may end")
              << "\ncopy      the first new pod keeps one of its data in set-aside, on its volume"
              << (plan.snapshots.empty() ? "" : "\nsnapshot  " + plan.snapshots)
              << "\nlater     quorate.backup"
              << (plan.compacts ? "" : "; unless a client compacts, quorate.settings.compaction=on")
              << "\nThe cluster was not changed. To adopt it, keep your values and add these:\n"
              << (is_dependency ? "  etcd:\n" : "");
    const std::string indent = is_dependency ? "    " : "  ";
    for (const auto& [section, values] : added.items()) {
        std::cout << indent << section << ":\n";
        for (const auto& [name, value] : values.items())
            std::cout << indent << "  " << name << ": " << value << "\n";
    }
    std::cout
        << (is_dependency
                ? "Then replace the dependency etcd in the chart of release " +
                      release_name(cluster) + ", and upgrade with that chart:"
                : "Then upgrade to Quorate's chart etcd, or replace the dependency if it is one:")
        << "\n  docs/kubernetes/adopt.md\n";
    std::cout << std::flush;
}

Result<void> plan_adoption_of_pods(const PodAdoptionArguments& arguments) {
    const auto cluster = QUORATE_TRY(Cluster::find(arguments, Cluster::Among::all));
    const auto plan = QUORATE_TRY(from_cluster(plan_pod_adoption(cluster, arguments)));
    print_pod_adoption_plan(cluster, plan, arguments.format);
    return {};
}

Result<void> name_rollback(const CommonArguments& arguments) {
    const auto cluster = QUORATE_TRY(Cluster::find(arguments));
    if (!runs_owners_etcd(cluster))
        return failure_of(FailureCause::refusal,
                          cluster.name() + ": is not adopted, so there is nothing to undo");
    const std::string space = " --namespace " + cluster.space();
    return bad_input(
        "adopt undo: Helm does that. Find the last revision with the former "
        "chart in helm history " +
        release_name(cluster) + space + ", and run helm rollback " + release_name(cluster) +
        " REVISION" + space +
        ". If one member has lost its data, you can instead remove it with etcdctl "
        "member remove, and delete its pod");
}

}  // namespace

void add_adopt(const Verb& program) {
    auto arguments = std::make_shared<PodAdoptionArguments>();
    const Verb adopt = program.add_verb("adopt", "takes over a release of Bitnami's chart etcd");
    const Verb plan = adopt.add_verb("plan", "checks the etcd, and prints the values to add");
    add_target(plan, *arguments);
    plan.add_option("--to", arguments->snapshots,
                    "also save a snapshot, not encrypted, in this directory");
    KubectlLocator().add_format(plan, arguments->format, Formats::of_results);
    plan.runs([arguments] { return plan_adoption_of_pods(*arguments); });
    const Verb undo = adopt.add_verb("undo", "names the helm command that gives the cluster back");
    add_target(undo, *arguments);
    undo.runs([arguments] { return name_rollback(*arguments); });
}

}  // namespace quorate::cli::kubectl
