#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/local/desired.hpp"
#include "tools/quorate/agents.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/interrupted.hpp"
#include "tools/quorate/json_text.hpp"
#include "tools/quorate/output.hpp"
#include "tools/quorate/render.hpp"
#include "tools/quorate/verbs.hpp"

namespace quorate::cli {
namespace {

struct StatusArguments {
    std::string dir = default_dir();
    std::string output = "text";
    bool own = false;
};

// A remote caller has a deadline of its own. With a short one here, a slow agent would look silent
// to it.
constexpr Span own_deadline = seconds(10);

// Prints the answers of the agents here without merging them, as a list of objects
// (adapters/host/status.hpp). kubectl quorate collects them from several pods and merges them.
Exit own(const local::Layout& layout) {
    const std::vector<nlohmann::json> answers = ask_status(layout, own_deadline);
    if (answers.empty())
        return fail(Exit::unreachable,
                    layout.root().string() +
                        ": no agent answers; it may have only just started, or be busy");
    std::cout << json_line(answers) << std::endl;
    return Exit::ok;
}

Exit status(const StatusArguments& arguments) {
    const local::Layout layout = home_at(arguments.dir);
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    if (arguments.own) return own(layout);
    nlohmann::json status = cluster_status(layout);
    const auto interrupted = find_interrupted(layout);
    if (arguments.output == "json") {
        status["interrupted"] = json_of(interrupted);
        std::cout << json_lines(status) << std::endl;
        return Exit::ok;
    }
    std::cout << render_status(status, Colour::none) << render(interrupted);
    const nlohmann::json& last = status["last_decision"];
    if (!last.is_null())
        std::cout << "last decision: replica " << json_line(last["replica"]) << " #"
                  << json_line(last["event"]) << "  " << last["reason"].get<std::string>() << "\n";
    std::cout << std::flush;
    // The agents keep using the last value that they read.
    if (const auto desired = local::read_desired(layout.desired()); !desired)
        warn(text_of(desired.error()));
    return Exit::ok;
}

}  // namespace

void add_status(const Verb& program) {
    auto arguments = std::make_shared<StatusArguments>();
    const Verb verb = program.add_verb("status", "shows members, roles, lag and the last decision");
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.add_flag("--own", arguments->own,
                  "the unmerged answers of the agents here, as JSON; asks no other agents");
    add_output(verb, arguments->output);
    verb.runs([arguments] { return status(*arguments); });
}

}  // namespace quorate::cli
