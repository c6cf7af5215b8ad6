// quorate status: one line for each replica, and the state of the cluster.
#include <unistd.h>

#include <iostream>

#include "tools/quorate/clients/renewal.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/print/terminal.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/cluster_health.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct StatusArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    bool checks = false;
};

Result<int> report_health(const StatusArguments& arguments) {
    const OutputFormat& format = arguments.format;
    if (arguments.locator->names_fleet())
        return bad_input("--check: judges one cluster; for several, use the command check");
    if (format.is_live || format.is_verbose || !(format.name.empty() || format.name == "text"))
        return bad_input("--check: prints one line; leave out --output, --verbose and --watch");
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto status = QUORATE_TRY(status_with_evidence(*target));
    const auto health = health_of(status);
    if (!health)
        return failure_of(FailureCause::unreachable,
                          "no agent answers; see " + target->command("status"));
    std::cout << render_summary(status, Colour::none) << std::flush;
    return exit_code_of(*health);
}

Result<void> print_whole_status(const StatusArguments& arguments) {
    if (arguments.locator->names_fleet()) {
        QUORATE_TRY(arguments.locator->print_fleet(arguments.format));
        return {};
    }
    if (arguments.format.is_live && !terminal_at(STDOUT_FILENO))
        return bad_input("--watch: needs a terminal; in a script, use the command wait");
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    QUORATE_TRY(target->print_status(arguments.format));
    if (arguments.format.is_live) return {};
    for (const std::string& line : client_warnings(*target))
        warn(line);
    return {};
}

}  // namespace

void add_status(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<StatusArguments>(new_locator);
    const Verb verb =
        program.add_verb("status", "shows replicas, roles, readiness and the cluster's state");
    arguments->locator->add_options(verb);
    arguments->add_format(verb, Formats::of_status);
    arguments->locator->add_fleet_options(verb, Formats::of_status);
    verb.add_flag("--check", arguments->checks,
                  "print one line, and exit with 0 if healthy, 20 if degraded and 21 if down");
    verb.runs_with_status([arguments]() -> Result<int> {
        if (arguments->checks) return report_health(*arguments);
        QUORATE_TRY(print_whole_status(*arguments));
        return 0;
    });
}

}  // namespace quorate::cli
