// quorate recover: rebuilds a cluster that lost its quorum. `plan` shows the best survivor and what
// may be lost; `apply` needs the token of exactly that plan. Without a survivor both salvage what
// is left (salvage.hpp).
#include <algorithm>
#include <iostream>

#include "adapters/status/status_json.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/salvage.hpp"
#include "tools/quorate/salvage_plan.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

constexpr Span approve_deadline = seconds(10);

struct RecoverArguments : SalvageArguments {
    bool salvage = false;
};

// The words with which agents of all releases refuse a plan.
bool finds_no_survivor(const Reply& reply) {
    return !reply.said && reply.said.error().what.find("no replica has reported a usable volume") !=
                              std::string::npos;
}

// A refusal says more than a missing answer.
Exit no_agent_did(const Target& target, const std::vector<Reply>& replies) {
    std::string cause;
    for (const auto& [replica, said] : replies) {
        if (said) continue;
        if (said.error().kind == FailureKind::refused)
            return target.print_failure({FailureKind::refused, said.error().what, replica.name});
        if (cause.empty()) cause = " (" + replica.name + ": " + said.error().what + ")";
    }
    return fail(Exit::unreachable,
                "no agent answers" + target.reworded(cause) + "; see " + target.command("status"));
}

// Data that was set aside may help when there is no survivor, or only a poor one.
Json former_data_in(const MemberReports& members) {
    Json former = Json::array();
    for (const MemberReport& member : members)
        if (member.agent)
            former.push_back(
                {{"name", member.name}, {"set_aside", json_of(member.agent->set_aside)}});
    return former;
}

// The record knows a volume that its agent refuses to use only as one without a report.
Json unusable_volumes(const Json& plan, const ClusterStatus& status) {
    Json found = Json::array();
    for (const Json& replica : plan["silent"])
        for (const Finding& problem : status.problems)
            if (problem.replica && replica == problem.replica->value &&
                (problem.topic == Topic::unusable || problem.topic == Topic::parked)) {
                found.push_back({{"ordinal", replica}, {"why", problem.what}});
                break;
            }
    return found;
}

Exit plan(const RecoverArguments& arguments) {
    auto target = Target::find(arguments, Target::Needs::agents);
    if (!target) return target.error();
    if (arguments.salvage || !arguments.use.empty() || !arguments.backup.place.empty())
        return print_salvage_plan(*target, arguments);
    const auto replies =
        target->ask({"quorate", "recover", "plan", "--output", "json"},
                    [](const machine::Layout& layout, Ordinal replica) {
                        return api::Client(layout.socket(replica)).recover_plan(ask_deadline);
                    });
    const ClusterStatus status = target->status().value_or(ClusterStatus());
    for (const Reply& one : replies) {
        Json plan = json_in(one.said.value_or(""));
        if (!plan.contains("survivors")) continue;
        // An agent that is cut off makes a plan although the other members serve.
        for (const MemberReport& member : status.members)
            if (serves_clients(member))
                return fail(Exit::refused, member.name +
                                               " is serving, so quorum is not lost; see " +
                                               target->command("status"));
        plan["set_aside"] = former_data_in(status.members);
        plan["unusable"] = unusable_volumes(plan, status);
        if (printed(arguments, plan)) return Exit::ok;
        if (plan["may_lose"] == true && !plan["unusable"].empty())
            std::cout << "A volume that is left out may hold later writes than any survivor. To "
                         "compare them:\n  "
                      << target->command("recover plan", " --salvage") << "\n\n";
        std::cout << render_recovery(plan, render_set_aside(status.members),
                                     target->command("recover apply"))
                  << std::flush;
        return Exit::ok;
    }
    if (any_answered(replies)) return fail(Exit::failed, "the agent's plan cannot be read");
    if (std::ranges::any_of(replies, finds_no_survivor)) {
        if (!target->home() || !is_pod(*target->home()))
            return print_salvage_plan(*target, arguments);
        return fail(Exit::refused,
                    "no replica has reported a usable volume; to see what can be salvaged from "
                    "all pods, run kubectl quorate recover plan");
    }
    std::cout << render_set_aside(status.members) << std::flush;
    return no_agent_did(*target, replies);
}

// Sends the approval to all agents: any of them may be the one that rebuilds, and it happens only
// once.
Exit apply(const RecoverArguments& arguments) {
    if (is_salvage_token(arguments.token)) return apply_salvage(arguments);
    const auto target = Target::find(arguments, Target::Needs::agents);
    if (!target) return target.error();
    const auto replies =
        target->ask({"quorate", "recover", "apply", "--token", arguments.token},
                    [&](const machine::Layout& layout, Ordinal replica) -> Result<std::string> {
                        const auto done = api::Client(layout.socket(replica))
                                              .approve_recovery(arguments.token, approve_deadline);
                        if (!done) return tl::unexpected(done.error());
                        return "approved";
                    });
    if (!any_answered(replies)) return no_agent_did(*target, replies);
    std::cout << "approved; " << target->command("wait", " --for steady")
              << " waits for the rebuild to finish" << std::endl;
    return Exit::ok;
}

}  // namespace

void add_recover(const Verb& program, Reach reach) {
    auto arguments = std::make_shared<RecoverArguments>();
    const Verb verb = program.add_verb("recover", "rebuilds a cluster that lost its quorum");
    const Verb planned =
        verb.add_verb("plan", "shows what a rebuild or a salvage would do and what may be lost");
    arguments->add_cluster(planned, reach);
    arguments->add_format(planned);
    planned.add_flag("--salvage", arguments->salvage,
                     "rank damaged volumes and the backup although a replica has a usable volume");
    planned.add_option("--use", arguments->use,
                       "salvage this source of the plan's list; default: the best");
    add_backup_options(planned, *arguments);
    planned.runs([arguments] { return plan(*arguments); });
    const Verb applied = verb.add_verb("apply", "carries out the plan");
    arguments->add_cluster(applied, reach);
    applied.add_option("--token", arguments->token, "token printed by plan").required();
    add_backup_options(applied, *arguments);
    applied.add_option("--wait", arguments->wait, "how long to watch the restore of a salvage")
        .show_default();
    applied.runs([arguments] { return apply(*arguments); });
    if (reach == Reach::locally) add_recover_read(verb);
}

}  // namespace quorate::cli
