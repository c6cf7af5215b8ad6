// quorate lock-out: replaces all that an untrusted machine knew (core/consensus/lock_out.hpp).
#include "tools/cli/duration.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/rollout/ca_rotation.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct LockOutArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::vector<std::string> servers;
    bool is_for_secrets = false;
    Duration step_timeout = "5m";
};

Result<Outcome> run_lock_out(const LockOutArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    const auto store = QUORATE_TRY(as_input(target->ca_store("lock-out")));
    return lock_out(*target, *store, arguments.servers, arguments.step_timeout);
}

Verb add_lock_out_verb(const Verb& program, const std::shared_ptr<LockOutArguments>& arguments,
                       const char* help) {
    const Verb verb = program.add_verb("lock-out", help);
    arguments->locator->add_options(verb);
    verb.add_option("--timeout", arguments->step_timeout, "how long to watch each step")
        .show_default();
    return verb;
}

}  // namespace

void add_lock_out_of_servers(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<LockOutArguments>(new_locator);
    const Verb verb = add_lock_out_verb(
        program, arguments, "removes a stolen server, and replaces all secrets that it knew");
    verb.add_option("names", arguments->servers, "the servers that are no longer trusted");
    verb.add_flag("--secrets", arguments->is_for_secrets,
                  "remove no server: a token or the files of a former server have leaked")
        .excludes({"names"});
    runs_change(verb, [arguments]() -> Result<Outcome> {
        if (arguments->servers.empty() && !arguments->is_for_secrets)
            return bad_input(
                "lock-out: name the servers that are no longer trusted, or add --secrets if no "
                "listed server is affected");
        return run_lock_out(*arguments);
    });
}

void add_lock_out_of_volumes(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<LockOutArguments>(new_locator);
    runs_change(
        add_lock_out_verb(program, arguments, "replaces all secrets that a stolen volume has"),
        [arguments] { return run_lock_out(*arguments); });
}

}  // namespace quorate::cli
