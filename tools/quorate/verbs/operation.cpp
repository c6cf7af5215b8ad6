// quorate abort cancels the running operation.
#include "tools/quorate/remote/operation.hpp"

#include <iostream>

#include "tools/cli/outcome.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

Result<Outcome> abort_operation(const TargetArguments& arguments) {
    auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto running = QUORATE_TRY(last_operation(*target));
    if (!running || has_ended(*running)) {
        if (const auto other = target->unfinished_migration(); other && !other->go_back.empty())
            return failure_of(FailureCause::refusal,
                              "a migration is unfinished; to cancel it: " + other->go_back +
                                  (other->server.empty() ? "" : ", on server " + other->server));
        return unchanged("no operation is running");
    }
    const Operation& operation = *running;
    if (auto cancelled = cancel_operation(*target, operation.id); !cancelled) {
        cancelled.error().where = operation.title + ": not cancelled";
        return std::unexpected(cancelled.error());
    }
    const auto now = last_operation(*target);
    if (now && *now && (*now)->id == operation.id && (*now)->stage == OperationStage::done)
        return failure_of(FailureCause::refusal,
                          operation.title + ": not cancelled: it was done first");
    std::cout << operation.title << ": cancelled; " << state_after_withdrawal(operation)
              << "\nto wait for the cluster: " << target->command("wait") << std::endl;
    return Outcome{operation.stage != OperationStage::reverting};
}

}  // namespace

void add_abort(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<TargetArguments>(new_locator);
    const Verb verb = program.add_verb("abort", "cancels the running restore or rolling restart");
    arguments->locator->add_options(verb);
    runs_change(verb, [arguments] { return abort_operation(*arguments); });
}

}  // namespace quorate::cli
