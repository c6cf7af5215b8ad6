#include "tools/quorate/places/by_kubectl.hpp"

#include <algorithm>
#include <ctime>
#include <future>
#include <iostream>

#include "adapters/kube/backup_secrets.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/kubernetes/backup_store.hpp"
#include "tools/quorate/kubernetes/causes.hpp"
#include "tools/quorate/kubernetes/fleet_survey.hpp"
#include "tools/quorate/kubernetes/outside_checks.hpp"
#include "tools/quorate/kubernetes/pod_rollout.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/forwarded_member.hpp"
#include "tools/quorate/remote/growth.hpp"
#include "tools/quorate/remote/live.hpp"

namespace quorate::cli {
namespace {

kubectl::Picture whole_picture(const kubectl::Cluster& cluster) {
    auto outside = std::async(std::launch::async, kubectl::run_outside_checks, std::cref(cluster));
    const std::vector<kubectl::PodReply> replies = cluster.ask_agents();
    kubectl::Picture seen =
        picture_of(cluster.statefulset(), replies, cluster.spoken(), outside.get());
    add_causes(cluster, seen);
    add_pod_rollout(cluster, seen);
    return seen;
}

PolledStatus poll_status(kubectl::Cluster& cluster) {
    if (const auto read = cluster.refresh(); !read)
        return {text_of(read.error()) + "\n", {"the StatefulSet cannot be read"}};
    const kubectl::Picture seen = whole_picture(cluster);
    const std::string summary = render_summary(seen.status, Colour::none);
    // The age of the backup, which follows the semicolon, is no event.
    PolledStatus polled{summary +
                            render_replicas(seen, kubectl::Width::normal, std::time(nullptr)) +
                            render_operation(seen.status) + render_problems(seen),
                        {summary.substr(0, summary.find_first_of(";\n"))}};
    for (const Finding& one : seen.status.problems)
        polled.headlines.push_back((one.replica ? named({*one.replica}) + ": " : "") + one.what);
    return polled;
}

}  // namespace

std::vector<Replica> KubectlRemote::replicas() const {
    std::vector<Replica> all;
    for (const kubectl::Pod& pod : cluster_.pods())
        all.push_back({pod.ordinal, pod.name, pod.name});
    return all;
}

// Each question starts a kubectl for each pod.
Span KubectlRemote::polling_pause(Span) const { return seconds(1); }

Result<ClusterStatus> KubectlRemote::status() {
    QUORATE_TRY(cluster_.refresh());
    return whole_picture(cluster_).status;
}

Result<void> KubectlRemote::print_status(const OutputFormat& format) {
    if (format.is_live) {
        show_polled_status(title(), [this] { return poll_status(cluster_); });
        return {};
    }
    auto asked = std::async(std::launch::async, [this] { return unfinished_migration(); });
    kubectl::Picture seen = whole_picture(cluster_);
    const auto migration = asked.get();
    for (Polling polling(*this, evidence_patience); lacks_evidence(seen.status) && polling.next();)
        seen = whole_picture(cluster_);
    nlohmann::json json = json_of(seen);
    json["migration"] = json_of(migration);
    if (!printed(format, json)) {
        const bool is_wide = format.name == "wide" || format.is_verbose;
        const auto width = is_wide ? kubectl::Width::wide : kubectl::Width::normal;
        std::cout << render_summary(seen.status, Colour::none)
                  << (is_wide ? render_ids(seen.status) + render_claims(seen.status) : "")
                  << render_replicas(seen, width, std::time(nullptr))
                  << render_findings(seen, describe_growth(*this, seen.status)) << render(migration)
                  << std::flush;
        if (seen.status.phase == agent::Phase::paused)
            std::cout << "to start it again: " << command("resume") << std::endl;
    }
    const auto answers = [](const kubectl::PodReport& pod) { return pod.silent_because.empty(); };
    // A paused cluster has no pods.
    if (seen.pods.empty() || std::ranges::any_of(seen.pods, answers)) return {};
    return already_printed(FailureCause::unreachable);
}

std::optional<MigrationReport> KubectlRemote::unfinished_migration() const {
    const auto printed =
        cluster_.exec(cluster_.pod(Ordinal{0}), {"quorate", "migrate", "status", "--output=json"});
    return printed ? unfinished_migration_in(*printed) : std::nullopt;
}

// To find the leader would cost a call for each pod.
Result<ServingMember> KubectlRemote::member(MemberChoice) {
    if (!client_keys_) client_keys_.emplace(scratch_path(workplace_of(*this), "client"));
    return forwarded_member(cluster_, client_keys_->path());
}

std::string KubectlRemote::causes_outside() const {
    const kubectl::Picture seen = whole_picture(cluster_);
    return render_summary(seen.status, Colour::none) + render_findings(seen);
}

Result<std::unique_ptr<questions::Line>> KubectlRemote::line_to(Ordinal replica) const {
    return cluster_.line_to(cluster_.pod(replica));
}

agent::Prompt KubectlRemote::prompt() const {
    return agent::prompt_of_kubectl(cluster_.name(), cluster_.spoken().flags);
}

void KubectlLocator::add_options(const Verb& verb) { kubectl::add_target(verb, arguments_); }

void KubectlLocator::add_options_beside_paths(const Verb& verb) {
    kubectl::add_target_by_flag(verb, arguments_);
}

void KubectlLocator::add_format(const Verb& verb, OutputFormat& format, Formats formats) const {
    if (formats != Formats::of_status) {
        verb.add_option("-o,--output", format.name, "json or yaml").one_of({"json", "yaml"});
        return;
    }
    verb.add_option("-o,--output", format.name, "json, yaml or wide")
        .one_of({"json", "wide", "yaml"});
    verb.add_flag("-v,--verbose", format.is_verbose, "also show ids, sizes and nodes, as -o wide");
    verb.add_flag("-w,--watch", format.is_live, "show the live view until Ctrl-C")
        .excludes({"--output", "--verbose"});
}

void KubectlLocator::add_fleet_options(const Verb& verb, Formats formats) {
    const Option all =
        verb.add_flag(
                "-A,--all-namespaces", all_namespaces_,
                "one line for each cluster of all namespaces, from the conditions of its pods")
            .excludes({"name", "--namespace"});
    if (formats == Formats::of_status) all.excludes({"--watch"});
    verb.add_option("-l,--selector", selector_,
                    "with --all-namespaces: only StatefulSets with these labels, as in kubectl")
        .needs("--all-namespaces");
    verb.add_flag("--problems", only_problems_,
                  "with --all-namespaces: leave out clusters that are healthy or paused")
        .needs("--all-namespaces");
}

Result<bool> KubectlLocator::print_fleet(const OutputFormat& format) const {
    const auto rows = QUORATE_TRY(kubectl::survey_fleet(arguments_, selector_));
    const kubectl::FleetView view{only_problems_, format.name == "wide" || format.is_verbose};
    if (!printed(format, fleet_json(rows, view)))
        std::cout << render_fleet(rows, view) << std::flush;
    return std::ranges::none_of(rows, kubectl::needs_a_look);
}

Result<std::unique_ptr<Remote>> KubectlLocator::find() const {
    auto found = QUORATE_TRY(kubectl::Cluster::find(arguments_));
    return std::unique_ptr<Remote>(std::make_unique<KubectlRemote>(std::move(found)));
}

Result<agent::BackupSettings> KubectlLocator::backup_in(const std::string& store) const {
    const auto cluster = QUORATE_TRY(kubectl::Cluster::find(arguments_));
    const auto backup = backup_settings_for(cluster, store);
    if (!backup && !store.empty())
        return bad_input(text_of(backup.error()) +
                         "; the keys of the cluster's backup are not "
                         "known, so give --encrypt-to with a key, or with none");
    if (!backup) return from_cluster(backup.error());
    if (!store.empty() && backup->store != store) return settings_for_store(*backup, store);
    use_key_of_backup(cluster, backup->store);
    if (!backup->store.empty()) return *backup;
    return bad_input("STORE: is missing, and " + cluster.name() +
                     " has no quorate.backup.store; name one");
}

std::string KubectlLocator::own_signer() const {
    const auto cluster = kubectl::Cluster::find(arguments_);
    if (!cluster) return "";
    const std::string name = kube::backup_key_secret_of({cluster->name(), ""}).name;
    const std::string pem = kube::signing_key_in(cluster->get({"secret", name}).value_or(nullptr));
    return pki::parse_signing_key(pem, name).value_or(pki::SigningKey()).public_key;
}

Result<bool> KubectlLocator::run_at_store(std::vector<std::string> words) const {
    return kubectl::run_at_store(arguments_, std::move(words));
}

std::unique_ptr<Locator> kubectl_locator() { return std::make_unique<KubectlLocator>(); }

}  // namespace quorate::cli
