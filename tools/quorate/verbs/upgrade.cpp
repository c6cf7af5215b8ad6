// quorate upgrade: gives the running agents another etcd, one replica after the other, the highest
// first, each only while all serve. The agent decides whether an etcd may start on its volume. If
// it refuses, the replica gets its former etcd back, so a refusal costs only restarts.
#include <functional>
#include <iostream>

#include "adapters/places/machine/desired.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/etcd_binary.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/restart.hpp"
#include "tools/quorate/setup.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct UpgradeArguments {
    std::string dir = default_dir();
    std::string etcd;
    std::optional<std::uint32_t> replica;
    std::string timeout = "5m";
};

struct Upgrade {
    machine::Layout layout;
    EtcdBinary etcd;
    Span timeout;
};

Result<void> set_etcd(const machine::Layout& layout, const std::function<void(Setup&)>& change) {
    auto setup = read_setup(layout.setup());
    if (!setup) return tl::unexpected(setup.error());
    if (!*setup) return refused("is missing; run quorate up again", layout.setup());
    change(**setup);
    return write_setup(layout.setup(), **setup);
}

Exit one(const Upgrade& upgrade, Ordinal ordinal, Until until) {
    const std::string name = "replica " + std::to_string(ordinal.value);
    auto setup = read_setup(upgrade.layout.setup());
    if (!setup || !*setup)
        return fail(Exit::failed, upgrade.layout.setup().string() + " no longer exists");
    const std::filesystem::path former = etcd_of(**setup, ordinal);
    const auto runs = [&](const std::filesystem::path& etcd) {
        return set_etcd(upgrade.layout, [&](Setup& to) { to.etcd_of[ordinal.value] = etcd; });
    };
    if (auto written = runs(upgrade.etcd.path); !written)
        return fail(Exit::failed, written.error());
    std::cout << "restarting " << name << std::endl;
    const Outcome outcome = restart(upgrade.layout, ordinal, upgrade.timeout, until);
    if (outcome.came == Came::serves) {
        std::cout << name << " is serving with etcd " << to_text(upgrade.etcd.version) << std::endl;
        return Exit::ok;
    }
    // The quorum may need several repaired replicas, so this one keeps its new etcd.
    if (outcome.came == Came::awaits_quorum) {
        std::cout << name << " is running etcd " << to_text(upgrade.etcd.version)
                  << " and waits for a quorum; repair the other replicas: see quorate status"
                  << std::endl;
        return Exit::ok;
    }
    if (auto written = runs(former); !written) return fail(Exit::failed, written.error());
    const Outcome back = restart(upgrade.layout, ordinal, upgrade.timeout);
    const std::string state = back.came == Came::serves
                                  ? "it is serving with its previous etcd again"
                                  : "switching back to its previous etcd also failed: " + back.why;
    return fail(outcome.came == Came::parked ? Exit::refused : Exit::timed_out,
                name + " failed to switch to " + upgrade.etcd.path.string() + ": " + outcome.why +
                    " (" + state + ")");
}

// Upgrades the highest replica first, as a StatefulSet does, and waits before each one until the
// cluster is steady.
Exit all(const Upgrade& upgrade, std::uint32_t replicas) {
    for (std::uint32_t i = replicas; i-- > 0;) {
        const Exit steady = await_safe_restart(upgrade.layout, replicas, upgrade.timeout);
        if (steady != Exit::ok) return steady;
        if (const Exit done = one(upgrade, Ordinal{i}, Until::it_serves); done != Exit::ok)
            return done;
    }
    const auto written = set_etcd(upgrade.layout, [&](Setup& setup) {
        setup.etcd = upgrade.etcd.path;
        setup.etcd_of.clear();
    });
    return written ? Exit::ok : fail(Exit::failed, written.error());
}

Exit only(const Upgrade& upgrade, std::uint32_t replicas, Ordinal ordinal) {
    const Exit safe = await_safe_restart_of(upgrade.layout, replicas, ordinal, upgrade.timeout);
    if (safe != Exit::ok) return safe;
    return one(upgrade, ordinal, replicas > 1 ? Until::it_runs : Until::it_serves);
}

Exit upgrade(const UpgradeArguments& arguments) {
    const auto timeout = duration_of("--timeout", arguments.timeout);
    if (!timeout) return Exit::usage;
    const machine::Layout layout = home_at(arguments.dir);
    if (auto machine = must_not_be_in_a_pod(layout, "use helm upgrade with another image");
        !machine)
        return fail(Exit::usage, machine.error());
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    const auto etcd = find_etcd(arguments.etcd);
    if (!etcd) return fail(Exit::usage, etcd.error());
    if (const auto setup = read_setup(layout.setup()); setup && *setup)
        if (auto fine = try_arguments(*etcd, (*setup)->choices.etcd_arguments); !fine)
            return fail(Exit::usage, fine.error());
    const auto desired = machine::read_desired(layout.desired());
    if (!desired || !*desired)
        return fail(Exit::failed, layout.desired().string() + " cannot be read");
    const std::uint32_t replicas = (*desired)->replicas;
    if (arguments.replica && *arguments.replica >= replicas)
        return fail(Exit::usage, "--replica: " + std::to_string(*arguments.replica) +
                                     " is out of range; the desired replica count is " +
                                     std::to_string(replicas));
    if (replicas == 1 || replicas == 2)
        warn("with fewer than 3 replicas, the cluster does not serve while a replica restarts");
    const Upgrade upgrade{layout, *etcd, *timeout};
    return arguments.replica ? only(upgrade, replicas, Ordinal{*arguments.replica})
                             : all(upgrade, replicas);
}

}  // namespace

void add_upgrade(const Verb& program) {
    auto arguments = std::make_shared<UpgradeArguments>();
    const Verb verb =
        program.add_verb("upgrade", "switches to another etcd binary, one replica at a time");
    verb.add_option("--etcd", arguments->etcd, "etcd binary to switch to").required();
    verb.add_option("--replica", arguments->replica, "upgrade only this replica");
    verb.add_option("--timeout", arguments->timeout, "timeout for each step").show_default();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.runs([arguments] { return upgrade(*arguments); });
}

}  // namespace quorate::cli
