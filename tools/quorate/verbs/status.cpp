// quorate status: one line for each replica, and the state of the cluster.
#include <ctime>
#include <iostream>

#include "adapters/places/machine/desired.hpp"
#include "adapters/status/status_json.hpp"
#include "tools/quorate/kubernetes/picture.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/target.hpp"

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

Exit status_of_pods(const Target& target, const StatusArguments& arguments) {
    const kubectl::Picture picture = target.picture();
    if (!printed(arguments, json_of(picture))) {
        const auto width =
            arguments.output == "wide" ? kubectl::Width::wide : kubectl::Width::normal;
        std::cout << render_replicas(picture, width, std::time(nullptr))
                  << render_verdict(picture, target.cluster()->spoken()) << std::flush;
    }
    for (const kubectl::PodReport& pod : picture.pods)
        if (pod.silent_because.empty()) return Exit::ok;
    return picture.pods.empty() ? Exit::ok : Exit::unreachable;  // a paused cluster has no pods
}

Exit status(const StatusArguments& arguments) {
    const auto target = Target::find(arguments, Target::Needs::agents);
    if (!target) return target.error();
    if (target->cluster()) return status_of_pods(*target, arguments);
    const machine::Layout& layout = *target->home();
    if (arguments.own) return own(layout);
    const ClusterStatus status = cluster_status(layout);
    const auto migration = unfinished_migration(layout);
    if (arguments.output == "json") {
        nlohmann::json json = json_of(status);
        json["migration"] = json_of(migration);
        std::cout << json_lines(json) << std::endl;
        return Exit::ok;
    }
    std::cout << render_status(status, Colour::none) << render(migration);
    std::cout << std::flush;
    // The agents keep using the last value that they read.
    if (const auto desired = machine::read_desired(layout.desired()); !desired)
        warn(text_of(desired.error()));
    return Exit::ok;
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
