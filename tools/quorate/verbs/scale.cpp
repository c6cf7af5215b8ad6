#include <iostream>

#include "adapters/machine/desired.hpp"
#include "adapters/places/machine/setup.hpp"
#include "adapters/process/recorded_process.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/last_words.hpp"
#include "tools/quorate/remote/machine.hpp"
#include "tools/quorate/up/checks.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct ScaleArguments {
    std::string dir = default_dir();
    std::int64_t replicas = 0;
    bool wait = false;
    Duration timeout = "5m";
};

// Checks only the ports of new replicas: replicas that ran before may still be stopping.
Result<void> check_new_ports(const machine::Layout& layout, const Desired& before,
                             std::uint32_t replicas) {
    auto setup = QUORATE_TRY(machine::read_setup(layout.setup()));
    std::error_code error;
    for (std::uint32_t i = before.replicas; i < replicas; ++i)
        if (setup && !std::filesystem::exists(layout.agent_pid(Ordinal{i}), error) &&
            !process::running_process(layout.etcd_pid(Ordinal{i})))
            QUORATE_TRY(check_ports_of(*setup, Ordinal{i}));
    return {};
}

Result<void> scale(const ScaleArguments& arguments) {
    QUORATE_TRY(check_replicas(arguments.replicas));
    const machine::Layout layout = home_at(arguments.dir);
    QUORATE_TRY(must_not_be_in_a_pod(layout, "use kubectl scale statefulset"));
    QUORATE_TRY(must_not_be_a_server(
        layout, "for more servers run quorate token create, for fewer quorate server remove"));
    QUORATE_TRY(must_own(layout));
    QUORATE_TRY(must_run(layout));
    auto before = QUORATE_TRY(machine::read_desired(layout.desired()));
    Desired desired = before.value_or(Desired{});
    const auto replicas = static_cast<std::uint32_t>(arguments.replicas);
    QUORATE_TRY(as_input(check_new_ports(layout, desired, replicas)));
    desired.replicas = replicas;
    QUORATE_TRY(machine::write_desired(layout.desired(), desired));
    warn_of_even_count(replicas);
    MachineRemote target(layout);
    if (!arguments.wait) {
        std::cout << (replicas == 0 ? "the cluster pauses, and keeps its data"
                                    : "the desired replica count is " + std::to_string(replicas))
                  << "; see " << target.command("status") << std::endl;
        return {};
    }
    const LastWords words("stopped waiting; the agents go on: see " + target.command("status"));
    return await(target, {replicas == 0 ? "paused" : "steady", replicas}, arguments.timeout);
}

}  // namespace

void add_scale(const Verb& program) {
    auto arguments = std::make_shared<ScaleArguments>();
    const Verb verb =
        program.add_verb("scale", "sets the desired replica count; 0 pauses the cluster");
    verb.add_option("replicas", arguments->replicas, "number of replicas, 0 to 9").required();
    verb.add_flag("--wait", arguments->wait, "wait until the cluster is steady at the new size");
    verb.add_option("--timeout", arguments->timeout, "timeout for --wait").show_default();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.runs([arguments] { return scale(*arguments); });
}

}  // namespace quorate::cli
