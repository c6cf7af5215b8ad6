// kubectl quorate status: one line for each replica, and the state of the cluster.
#include <ctime>
#include <iostream>

#include "tools/quorate/kubectl/picture.hpp"
#include "tools/quorate/kubectl/verbs.hpp"

namespace quorate::cli::kubectl {
namespace {

// True also for a cluster that is scaled to zero: it has no agent that could answer.
bool anybody(const std::vector<PodReply>& replies) {
    for (const PodReply& one : replies)
        if (one.said) return true;
    return replies.empty();
}

Exit status(const CommonArguments& arguments) {
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const auto replies = cluster->exec_everywhere({"quorate", "status", "--own"});
    const Json picture = picture_of(cluster->statefulset(), replies, cluster->spoken());
    if (!printed(arguments, picture)) {
        const Width width = arguments.output == "wide" ? Width::wide : Width::normal;
        std::cout << render_replicas(picture, width, std::time(nullptr))
                  << render_verdict(picture, cluster->spoken()) << std::flush;
    }
    return anybody(replies) ? Exit::ok : Exit::unreachable;
}

}  // namespace

void add_status(const Verb& program) {
    auto arguments = std::make_shared<CommonArguments>();
    const Verb verb =
        program.add_verb("status", "shows replicas, roles, readiness and the cluster's state");
    add_target(verb, *arguments);
    add_formats(verb, *arguments, Formats::machine_and_wide);
    verb.runs([arguments] { return status(*arguments); });
}

}  // namespace quorate::cli::kubectl
