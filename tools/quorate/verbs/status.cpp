// quorate status: one line for each replica, and the state of the cluster.
#include <unistd.h>

#include "tools/quorate/clients/renewal.hpp"
#include "tools/quorate/print/terminal.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
void add_status(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<TargetArguments>(new_locator);
    const Verb verb =
        program.add_verb("status", "shows replicas, roles, readiness and the cluster's state");
    arguments->locator->add_options(verb);
    arguments->add_format(verb, Formats::of_status);
    arguments->locator->add_fleet_options(verb, Formats::of_status);
    verb.runs([arguments]() -> Result<void> {
        if (arguments->locator->names_fleet()) {
            QUORATE_TRY(arguments->locator->print_fleet(arguments->format));
            return {};
        }
        if (arguments->format.is_live && !terminal_at(STDOUT_FILENO))
            return bad_input("--watch: needs a terminal; in a script, use the command wait");
        const auto target = QUORATE_TRY(find_remote(*arguments, Needs::agents));
        QUORATE_TRY(target->print_status(arguments->format));
        if (arguments->format.is_live) return {};
        for (const std::string& line : client_warnings(*target))
            warn(line);
        return {};
    });
}

}  // namespace quorate::cli
