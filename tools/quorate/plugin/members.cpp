// kubectl quorate members: etcd's member list beside the cluster record, and where they differ.
#include <iostream>
#include <map>

#include "adapters/json/text.hpp"
#include "adapters/kube/store.hpp"
#include "core/model/record.hpp"
#include "tools/quorate/kubernetes/roster.hpp"
#include "tools/quorate/places/by_kubectl.hpp"
#include "tools/quorate/plugin/verbs.hpp"
#include "tools/quorate/remote/owners_pods.hpp"

namespace quorate::cli::kubectl {
namespace {

// The image has etcdctl, and the chart sets its certificates in the environment. etcdctl fails when
// a flag and a variable set the same option.
const Words list_members = {"etcdctl", "--endpoints=https://127.0.0.1:2379", "member", "list",
                            "--write-out=json"};

// Without a quorum no member answers a linearizable request, and etcdctl gives up after five
// seconds.
Failure in_time(const Cluster& cluster, Failure failure) {
    if (failure.what.find("context deadline exceeded") == std::string::npos) return failure;
    return {FailureKind::unavailable,
            "etcd did not list its members in time, so quorum may be lost; see " +
                cluster.command("status"),
            failure.where};
}

// Those pods have no variables for etcdctl: its users' own commands give it flags.
Result<Json> list_of_owners_etcd(const Cluster& cluster) {
    KubectlRemote remote(cluster);
    const ServingMember member = QUORATE_TRY(remote.member(MemberChoice::any));
    const auto answer = member.client->members(Freshness::linearizable, seconds(5));
    const auto* list = std::get_if<MemberList>(&answer);
    if (list == nullptr)
        return std::unexpected(in_time(cluster, {{}, "context deadline exceeded", cluster.name()}));
    Json members = Json::array();
    for (const ListedMember& one : list->members)
        members.push_back({{"ID", one.id.value},
                           {"name", one.name},
                           {"peerURLs", one.peer_urls},
                           {"isLearner", one.learner}});
    return members;
}

// The member list that a quorum confirms: etcdctl asks linearizably, so any member can answer.
Result<Json> list_of(const Cluster& cluster) {
    if (runs_owners_etcd(cluster)) return list_of_owners_etcd(cluster);
    Failure last{FailureKind::unavailable, "there is no pod to query", cluster.name()};
    for (const Pod& pod : cluster.pods()) {
        auto text = cluster.exec(pod, list_members);
        if (text) {
            Json json = json_in(*text);
            if (json.is_object() && json.contains("members")) return json["members"];
            last = {FailureKind::refused, "etcdctl did not print a member list", pod.name};
        } else if (pod.object.is_object()) {
            last = in_time(cluster, text.error());
        }
    }
    return std::unexpected(last);
}

struct MembersArguments : CommonArguments {
    OutputFormat format;
};

Result<void> members(const MembersArguments& arguments) {
    const auto cluster = QUORATE_TRY(Cluster::find(arguments));
    const auto record = QUORATE_TRY(from_cluster(cluster.record()));
    if (!record)
        return from_cluster(Failure{FailureKind::unavailable,
                                    "has no cluster record; see kubectl quorate status",
                                    cluster.name()});
    const auto list = list_of(cluster);
    const Roster roster = roster_of(cluster.name(), list ? *list : Json(), *record);
    if (!printed(arguments.format, json_of(roster)))
        std::cout << render_roster(roster) << std::flush;
    // The record alone is useful too: a recovery is based on it.
    if (!list) return from_cluster(list.error());
    return {};
}

}  // namespace

void add_members(const Verb& program) {
    auto arguments = std::make_shared<MembersArguments>();
    const Verb verb =
        program.add_verb("members", "compares etcd's member list with the cluster record");
    add_target(verb, *arguments);
    KubectlLocator().add_format(verb, arguments->format, Formats::of_results);
    verb.runs([arguments] { return members(*arguments); });
}

}  // namespace quorate::cli::kubectl
