// quorate upgrade: asks the agents for a rolling restart with another etcd. Each agent decides
// whether that etcd may start on its volume. If one refuses, all go back to their former etcd, so a
// refusal costs only restarts.
#include "adapters/machine/desired.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/machine.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/rollout/request.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct UpgradeArguments {
    std::string dir = default_dir();
    std::string etcd;
    std::optional<std::uint32_t> replica;
    std::string timeout = "5m";
};

Result<RolloutRequest> plan_upgrade(const UpgradeArguments& arguments,
                                    const machine::Layout& layout) {
    if (arguments.etcd.empty() && !is_server(layout))
        return refused("is required: name the etcd binary to switch to", "--etcd");
    const machine::Setup setup = QUORATE_TRY(kept_setup(layout));
    const bool switches = !arguments.etcd.empty();
    const process::EtcdBinary etcd =
        QUORATE_TRY(process::find_etcd(switches ? arguments.etcd : setup.etcd.string()));
    QUORATE_TRY(try_arguments(etcd, setup.choices.etcd_arguments));
    RolloutRequest request{new_operation_id(), "upgrade", {.etcd = switches ? etcd.path : ""}};
    if (arguments.replica) {
        const std::string replica = std::to_string(*arguments.replica);
        const auto desired = QUORATE_TRY(machine::read_desired(layout.desired()));
        if (desired && !desired->includes(Ordinal{*arguments.replica}))
            return refused(replica + " is out of range; the desired replica count is " +
                               std::to_string(desired->size()),
                           "--replica");
        request.change.only = Ordinal{*arguments.replica};
        request.title += " of replica " + replica;
    }
    request.title += switches ? " to etcd " + to_text(etcd.version) : " to the installed etcd";
    return request;
}

Exit upgrade(const UpgradeArguments& arguments) {
    const auto timeout = duration_of("--timeout", arguments.timeout);
    if (!timeout) return Exit::usage;
    const machine::Layout layout = home_at(arguments.dir);
    if (auto machine = must_not_be_in_a_pod(layout, upgrade_with_helm); !machine)
        return fail(Exit::usage, machine.error());
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    const auto request = plan_upgrade(arguments, layout);
    if (!request) return fail(Exit::usage, request.error());
    return roll_out(*machine_remote(layout), *request, *timeout);
}

}  // namespace

void add_upgrade(const Verb& program) {
    auto arguments = std::make_shared<UpgradeArguments>();
    const Verb verb =
        program.add_verb("upgrade", "switches to another etcd binary, one replica at a time");
    verb.add_option("--etcd", arguments->etcd,
                    "etcd binary to switch to; on servers it may be left out, and each restarts "
                    "with the one that it has now");
    verb.add_option("--replica", arguments->replica, "upgrade only this replica");
    verb.add_option("--timeout", arguments->timeout, "how long to watch each step").show_default();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.runs([arguments] { return upgrade(*arguments); });
}

}  // namespace quorate::cli
