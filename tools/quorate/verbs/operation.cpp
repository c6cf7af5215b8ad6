// quorate abort cancels the running operation. `quorate relay` is the end of `kubectl exec` in
// a pod: it passes a request on to the agent there.
#include "tools/quorate/remote/operation.hpp"

#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/cause_names.hpp"
#include "adapters/json/text.hpp"
#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {
namespace {

Result<void> abort_operation(const TargetArguments& arguments) {
    auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto running = QUORATE_TRY(last_operation(*target));
    if (!running || has_ended(*running)) {
        if (const std::string cancel = target->command_to_cancel_migration(); !cancel.empty())
            return failure_of(FailureCause::refusal,
                              "a migration is unfinished; to cancel it: " + cancel);
        std::cout << "no operation is running; nothing was changed" << std::endl;
        return {};
    }
    const Operation& operation = *running;
    if (auto cancelled = cancel_operation(*target, operation.id); !cancelled) {
        cancelled.error().where = operation.title + ": not cancelled";
        return cancelled;
    }
    const auto now = last_operation(*target);
    if (now && *now && (*now)->id == operation.id && (*now)->stage == OperationStage::done)
        return failure_of(FailureCause::refusal,
                          operation.title + ": not cancelled: it was done first");
    std::cout << operation.title << ": cancelled; " << state_after_withdrawal(operation)
              << "\nto wait for the cluster: " << target->command("wait", " --for steady")
              << std::endl;
    return {};
}

struct RelayArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string request;
    std::uint64_t id = 0;
    bool asks_for_plan = false;
};

// {"plan": TEXT}, or {"refusal": TEXT, "cause": NAME}.
Result<void> relay_plan(const Result<std::string>& plan) {
    if (!plan && plan.error().kind != FailureKind::refused) return from_cluster(plan.error());
    nlohmann::json reply;
    if (plan)
        reply["plan"] = *plan;
    else
        reply = {{"refusal", plan.error().what}, {"cause", name_of_cause(plan.error().cause)}};
    std::cout << json_line(reply) << std::endl;
    return {};
}

// A refusal is an answer, so it goes to stdout, where it cannot be taken for an error of kubectl.
Result<void> relay(const RelayArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const std::vector<Replica> chosen = chosen_replicas(*target, arguments);
    if (chosen.empty()) return bad_input("--replica: was removed meanwhile");
    const Ordinal agent = chosen.front().ordinal;
    if (arguments.asks_for_plan) return relay_plan(target->recovery_plan(agent));
    const auto refusal = QUORATE_TRY(
        from_cluster(arguments.id == 0 ? target->request(agent, arguments.request)
                                       : target->cancel(agent, OperationId{arguments.id})));
    std::cout << refusal << std::flush;
    return {};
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
    arguments->add_replica(verb, "the agent to ask").required();
    verb.add_option("--request", arguments->request, "the operation, as JSON");
    verb.add_option("--cancel", arguments->id, "id of the operation to cancel")
        .excludes({"--request"});
    verb.add_flag("--plan", arguments->asks_for_plan, "ask for the plan of a rebuild")
        .excludes({"--request", "--cancel"});
    arguments->locator->add_options(verb);
    verb.runs([arguments] { return relay(*arguments); });
}

}  // namespace quorate::cli
