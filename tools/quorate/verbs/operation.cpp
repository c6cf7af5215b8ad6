// quorate abort cancels the running operation. `quorate relay` is the end of `kubectl exec` in
// a pod: it passes a request on to the agent there.
#include "tools/quorate/remote/operation.hpp"

#include <iostream>

#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {
namespace {

Exit abort_operation(const TargetArguments& arguments) {
    auto target = find_remote(arguments, Needs::agents);
    if (!target) return target.error();
    const auto running = last_operation(*target);
    if (!running) return target->print_failure(running.error());
    if (!*running || has_ended(**running)) {
        if (const std::string cancel = target->command_to_cancel_migration(); !cancel.empty())
            return fail(Exit::refused, "a migration is unfinished; to cancel it: " + cancel);
        std::cout << "no operation is running; nothing was changed" << std::endl;
        return Exit::ok;
    }
    const Operation& operation = **running;
    if (auto cancelled = cancel_operation(*target, operation.id); !cancelled) {
        cancelled.error().where = operation.title + ": not cancelled";
        return target->print_failure(cancelled.error());
    }
    const auto now = last_operation(*target);
    if (now && *now && (*now)->id == operation.id && (*now)->stage == OperationStage::done)
        return fail(Exit::refused, operation.title + ": not cancelled: it was done first");
    std::cout << operation.title << ": cancelled; " << state_after_withdrawal(operation)
              << "\nto wait for the cluster: " << target->command("wait", " --for steady")
              << std::endl;
    return Exit::ok;
}

struct RelayArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string request;
    std::uint64_t id = 0;
};

// A refusal is an answer, so it goes to stdout, where it cannot be taken for an error of kubectl.
Exit relay(const RelayArguments& arguments) {
    const auto target = find_remote(arguments, Needs::agents);
    if (!target) return target.error();
    const Ordinal agent{*arguments.replica};
    const auto refusal = arguments.id == 0 ? target->request(agent, arguments.request)
                                           : target->cancel(agent, OperationId{arguments.id});
    if (!refusal) return target->print_failure(refusal.error());
    std::cout << *refusal << std::flush;
    return Exit::ok;
}

}  // namespace

void add_abort(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<TargetArguments>(new_locator);
    const Verb verb = program.add_verb("abort", "cancels the running restore or rolling restart");
    arguments->locator->add_options(verb);
    verb.runs([arguments] { return abort_operation(*arguments); });
}

void add_relay(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<RelayArguments>(new_locator);
    const Verb verb = program.add_verb("relay", "passes a request of kubectl quorate to an agent");
    verb.add_option("--replica", arguments->replica, "the agent to ask").required();
    verb.add_option("--request", arguments->request, "the operation, as JSON");
    verb.add_option("--cancel", arguments->id, "id of the operation to cancel")
        .excludes({"--request"});
    arguments->locator->add_options(verb);
    verb.runs([arguments] { return relay(*arguments); });
}

}  // namespace quorate::cli
