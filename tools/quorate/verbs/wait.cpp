#include "tools/cli/duration.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/up/checks.hpp"

namespace quorate::cli {
namespace {

struct WaitArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string state = "steady";
    std::optional<std::int64_t> replicas;
    std::string patience = "60s";
};

Exit wait(const WaitArguments& arguments) {
    const auto timeout = duration_of("--timeout", arguments.patience);
    if (!timeout) return Exit::usage;
    if (arguments.state != "steady" && arguments.state != "quorum-lost" &&
        arguments.state != "parked")
        return fail(Exit::usage,
                    "--for: \"" + arguments.state + "\" is not steady, quorum-lost or parked");
    Awaited awaited{arguments.state, std::nullopt};
    if (arguments.replicas) {
        if (auto fine = check_replicas(*arguments.replicas); !fine)
            return fail(Exit::usage, fine.error());
        awaited.replicas = static_cast<std::uint32_t>(*arguments.replicas);
    }
    auto target = find_remote(arguments, Needs::agents);
    if (!target) return target.error();
    return await(*target, awaited, *timeout);
}

}  // namespace

void add_wait(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<WaitArguments>(new_locator);
    const Verb verb = program.add_verb("wait", "waits until the cluster reaches a given state");
    verb.add_option("--for", arguments->state, "steady, quorum-lost or parked").show_default();
    verb.add_option("--replicas", arguments->replicas,
                    "also wait until the desired replica count has this value");
    verb.add_option("--timeout", arguments->patience, "how long to wait, such as 60s or 5m")
        .show_default();
    arguments->locator->add_options(verb);
    verb.runs([arguments] { return wait(*arguments); });
}

}  // namespace quorate::cli
