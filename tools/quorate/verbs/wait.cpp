#include <algorithm>
#include <iostream>

#include "adapters/clock/clock.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/up/checks.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct WaitArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string state = "healthy";
    std::optional<std::int64_t> replicas;
    Duration patience = "60s";
};

// A server starts by itself after a boot. Any other cluster is started by a person.
Result<void> await_start(const Remote& target, Span timeout) {
    const Result<void> runs = target.check_running();
    if (runs || runs.error().kind == FailureKind::refused || !target.prompt().is_on_server)
        return runs;
    std::cerr << "waiting: this server has not started yet" << std::endl;
    Polling(timeout, milliseconds(200)).until([&] { return target.check_running().has_value(); });
    return target.check_running();
}

Result<void> wait(const WaitArguments& arguments) {
    if (arguments.state != "steady" && arguments.state != "healthy" &&
        arguments.state != "serving" && arguments.state != "quorum-lost" &&
        arguments.state != "parked")
        return bad_input("--for: \"" + arguments.state +
                         "\" is not healthy, steady, serving, quorum-lost or parked");
    Awaited awaited{arguments.state, std::nullopt};
    if (arguments.replicas) {
        QUORATE_TRY(check_replicas(*arguments.replicas));
        awaited.replicas = static_cast<std::uint32_t>(*arguments.replicas);
    }
    auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    const Instant began = clock::since_boot();
    QUORATE_TRY(await_start(*target, arguments.patience));
    const Span waited = seconds((clock::since_boot() - began).us / seconds(1).us);
    return await(*target, awaited, std::max(Span{arguments.patience.us - waited.us}, Span{}));
}

}  // namespace

void add_wait(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<WaitArguments>(new_locator);
    const Verb verb = program.add_verb("wait", "waits until the cluster reaches a given state");
    verb.add_option("--for", arguments->state,
                    "healthy; steady: all members serve and nothing changes, but there may be a "
                    "problem; serving: at least one member serves; quorum-lost; or parked")
        .show_default();
    verb.add_option("--replicas", arguments->replicas,
                    "also wait until the desired replica count has this value");
    verb.add_option("--timeout", arguments->patience, "how long to wait, such as 60s or 5m")
        .show_default();
    arguments->locator->add_options(verb);
    verb.runs([arguments] { return wait(*arguments); });
}

}  // namespace quorate::cli
