// quorate recover: rebuilds a cluster that lost its quorum. `plan` shows the best survivor and what
// may be lost; `apply` needs the token of exactly that plan.
#include <iostream>
#include <nlohmann/json.hpp>

#include "tools/quorate/agents.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/json_text.hpp"
#include "tools/quorate/output.hpp"
#include "tools/quorate/render.hpp"
#include "tools/quorate/verbs.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

constexpr Span approve_deadline = seconds(10);

struct RecoverArguments {
    std::string dir = default_dir();
    std::string output = "text";
    std::string token;
};

// Names the replica that failed, instead of the path of its socket.
Failure said_by(Ordinal ordinal, Failure failure) {
    failure.where = "replica " + std::to_string(ordinal.value);
    return failure;
}

// Asks the agents one by one until one succeeds. Otherwise returns the last refusal.
template <class Ask>
auto first_of(const local::Layout& layout, const Ask& ask) {
    decltype(ask(std::declval<api::Client&>())) last =
        unavailable("no agent answers; see quorate status", layout.root());
    for (const Ordinal ordinal : reachable(layout)) {
        api::Client client(layout.socket(ordinal));
        auto answer = ask(client);
        if (answer) return answer;
        if (answer.error().kind == FailureKind::refused ||
            last.error().kind != FailureKind::refused)
            last = tl::unexpected(said_by(ordinal, std::move(answer.error())));
    }
    return last;
}

// A printed command must work as it stands.
std::string option(const local::Layout& layout) {
    return layout.root() == home_at(default_dir()).root() ? "" : in_dir(layout);
}

Exit exit_of(const Failure& failure) {
    return failure.kind == FailureKind::refused ? Exit::refused : Exit::unreachable;
}

Exit plan(const RecoverArguments& arguments) {
    const local::Layout layout = home_at(arguments.dir);
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    const auto text =
        first_of(layout, [](api::Client& client) { return client.recover_plan(ask_deadline); });
    // Data that was set aside may help when there is no survivor, or only a poor one.
    Json former = Json::array();
    for (const Json& member : cluster_status(layout)["members"])
        if (member.contains("set_aside"))
            former.push_back({{"name", member["name"]}, {"set_aside", member["set_aside"]}});
    if (!text) {
        std::cout << render_set_aside(former) << std::flush;
        return fail(exit_of(text.error()), text.error());
    }
    Json plan = json_in(*text);
    if (!plan.is_object()) return fail(Exit::failed, "the agent's plan cannot be read");
    plan["set_aside"] = std::move(former);
    if (arguments.output == "json")
        std::cout << json_lines(plan) << std::endl;
    else
        std::cout << render_recovery(plan, "quorate recover apply" + option(layout)) << std::flush;
    return Exit::ok;
}

// Sends the approval to all agents: any of them may be the one that rebuilds, and it happens only
// once.
Exit apply(const RecoverArguments& arguments) {
    const local::Layout layout = home_at(arguments.dir);
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    bool accepted = false;
    std::optional<Failure> refusal;
    for (const Ordinal ordinal : reachable(layout)) {
        const auto done =
            api::Client(layout.socket(ordinal)).approve_recovery(arguments.token, approve_deadline);
        if (done)
            accepted = true;
        else if (!refusal || done.error().kind == FailureKind::refused)
            refusal = said_by(ordinal, done.error());
    }
    if (!accepted)
        return refusal ? fail(exit_of(*refusal), *refusal)
                       : fail(Exit::unreachable, "no agent answers; see quorate status");
    std::cout << "approved; quorate wait --for steady" << option(layout)
              << " waits until it is done" << std::endl;
    return Exit::ok;
}

}  // namespace

void add_recover(const Verb& program) {
    auto arguments = std::make_shared<RecoverArguments>();
    const Verb verb = program.add_verb("recover", "rebuilds a cluster that lost its quorum");
    const Verb planned =
        verb.add_verb("plan", "shows what a rebuild would do and what may be lost");
    planned.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    add_output(planned, arguments->output);
    planned.runs([arguments] { return plan(*arguments); });
    const Verb applied = verb.add_verb("apply", "carries out the plan");
    applied.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    applied.add_option("--token", arguments->token, "token printed by plan").required();
    applied.runs([arguments] { return apply(*arguments); });
}

}  // namespace quorate::cli
