// kubectl quorate recover: rebuilds a cluster that lost its quorum, through any agent that has a
// plan.
#include <iostream>

#include "tools/quorate/json_text.hpp"
#include "tools/quorate/kubectl/cluster.hpp"
#include "tools/quorate/kubectl/verbs.hpp"
#include "tools/quorate/render.hpp"

namespace quorate::cli::kubectl {
namespace {

struct RecoverArguments : CommonArguments {
    std::string token;
};

// Why no agent did it: a refusal says more than a missing answer.
Failure why_no_agent_did(const std::vector<PodReply>& replies, const Cluster& cluster) {
    Failure last{FailureKind::unavailable, "no agent answers; see quorate status", cluster.name()};
    for (const PodReply& one : replies) {
        if (one.said || !one.pod.object.is_object()) continue;
        if (one.said.error().kind == FailureKind::refused || last.kind != FailureKind::refused)
            last = one.said.error();
    }
    return last;
}

Exit plan(const RecoverArguments& arguments) {
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const auto replies =
        cluster->exec_everywhere({"quorate", "recover", "plan", "--output", "json"});
    for (const PodReply& one : replies) {
        if (!one.said) continue;
        Json plan = json_in(*one.said);
        if (!plan.is_object() || !plan.contains("survivors")) continue;
        if (!printed(arguments, plan))
            std::cout << render_recovery(plan, cluster->command("recover apply")) << std::flush;
        return Exit::ok;
    }
    return print_failure(why_no_agent_did(replies, *cluster), cluster->spoken());
}

// Sends the approval to all agents: any of them may be the one that rebuilds, and it happens only
// once.
Exit apply(const RecoverArguments& arguments) {
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const auto replies =
        cluster->exec_everywhere({"quorate", "recover", "apply", "--token", arguments.token});
    bool accepted = false;
    for (const PodReply& one : replies)
        accepted = accepted || one.said.has_value();
    if (!accepted) return print_failure(why_no_agent_did(replies, *cluster), cluster->spoken());
    std::cout << "approved; " << cluster->command("status") << " says steady when it is done"
              << std::endl;
    return Exit::ok;
}

}  // namespace

void add_recover(const Verb& program) {
    auto arguments = std::make_shared<RecoverArguments>();
    const Verb verb = program.add_verb("recover", "rebuilds a cluster that lost its quorum");
    const Verb planned =
        verb.add_verb("plan", "shows what a rebuild would do and what may be lost");
    add_target(planned, *arguments);
    add_formats(planned, *arguments, Formats::machine);
    planned.runs([arguments] { return plan(*arguments); });
    const Verb applied = verb.add_verb("apply", "carries out the plan");
    add_target(applied, *arguments);
    applied.add_option("--token", arguments->token, "token printed by plan").required();
    applied.runs([arguments] { return apply(*arguments); });
}

}  // namespace quorate::cli::kubectl
