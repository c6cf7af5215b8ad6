// quorate status: one line for each replica, and the state of the cluster.
#include <iostream>

#include "adapters/status/status_json.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {
namespace {

struct StatusArguments : TargetArguments {
    bool own = false;
};

// A remote caller has a deadline of its own. With a short one here, a slow agent would look silent
// to it.
constexpr Span own_deadline = seconds(10);

// Prints the answers of the agents here without merging them, as a list of objects
// (adapters/status/agent_status.hpp). kubectl quorate collects them from several pods and merges
// them.
Exit own(const machine::Layout& layout) {
    const std::vector<AgentStatus> answers = ask_status(layout, own_deadline);
    if (answers.empty())
        return fail(Exit::unreachable,
                    layout.root().string() +
                        ": no agent answers; the agents may be busy or still starting");
    std::cout << statuses_text(answers) << std::endl;
    return Exit::ok;
}

Exit status(const StatusArguments& arguments) {
    const auto target = find_remote(arguments, Needs::agents);
    if (!target) return target.error();
    return arguments.own ? own(*target->home()) : target->print_status(arguments);
}

}  // namespace

void add_status(const Verb& program, Reach reach) {
    auto arguments = std::make_shared<StatusArguments>();
    const Verb verb =
        program.add_verb("status", "shows replicas, roles, readiness and the cluster's state");
    arguments->add_cluster(verb, reach);
    if (reach == Reach::locally)
        verb.add_flag("--own", arguments->own,
                      "print each local agent's own status as JSON, without querying other agents");
    arguments->add_format(verb, kubectl::Formats::machine_and_wide);
    verb.runs([arguments] { return status(*arguments); });
}

}  // namespace quorate::cli
