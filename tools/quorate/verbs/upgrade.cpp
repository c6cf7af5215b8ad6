// quorate upgrade: asks the agents for one rolling restart for each release on the way to another
// etcd. Each agent decides whether that etcd may start on its volume. If one refuses, all go back
// to their former etcd, so a refusal costs only restarts.
#include <algorithm>
#include <iostream>

#include "adapters/kube/vcluster.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/status/claims.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/adopt/plan.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/places/server_rollout.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/rollout/release_change.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

using process::EtcdBinary;

struct UpgradeArguments {
    std::string dir = default_dir();
    std::string etcd;
    std::vector<std::string> through;
    std::optional<std::uint32_t> replica;
    bool only_plans = false;
    Duration timeout = "5m";
};

// One run of `quorate upgrade` on servers.
class Upgrade {
  public:
    Upgrade(const UpgradeArguments& arguments, ServerRemote& target, Span timeout)
        : arguments_(arguments), target_(target), timeout_(timeout) {}

    Result<Outcome> run() {
        QUORATE_TRY(as_input(find_binaries()));
        if (arguments_.etcd.empty() || arguments_.replica) return restart_once();
        if (QUORATE_TRY(watch_earlier_step())) return changed();
        const auto status = target_.status();
        const std::vector<Version> running =
            status ? running_releases(*status) : std::vector<Version>();
        if (running.empty() && arguments_.only_plans)
            std::cout << "no member serves, so it is unknown whether that etcd can follow the last "
                         "one; an agent starts none that cannot"
                      << std::endl;
        if (running.empty()) return restart_once();
        // A prepared downgrade may be the reason why the cluster is not steady.
        if ((status->phase == agent::Phase::steady || older_format_in(*status)) &&
            is_set_everywhere_ &&
            std::ranges::count(running, wanted().version) == std::ssize(running))
            return leave_as_it_is(*status);
        std::vector<Version> available;
        for (const EtcdBinary& etcd : binaries_)
            available.push_back(etcd.version);
        const UpgradePath path = upgrade_path(running, wanted().version, available);
        if (path.steps.empty()) return bad_input(path.refusal + "; nothing was changed");
        for (const Version step : path.steps)
            QUORATE_TRY(as_input(try_all_arguments(binary_of(step))));
        QUORATE_TRY(check_has_no_v2_keys(std::ranges::max(running)));
        print_plan(path);
        if (std::ranges::max(running) < Version{3, 5, 0} && wanted().version >= Version{3, 5, 0})
            std::cout << "only a backup leads back to 3.4; to take one: "
                      << target_.command("backup create", " STORE") << std::endl;
        if (arguments_.only_plans) return listing();
        QUORATE_TRY(follow(path));
        return changed();
    }

  private:
    const EtcdBinary& wanted() const { return binaries_.front(); }
    const EtcdBinary& binary_of(Version release) const {
        return *std::ranges::find(binaries_, release, &EtcdBinary::version);
    }

    Result<void> find_binaries() {
        if (arguments_.etcd.empty() && target_.layout().is_of_up())
            return refused("is required: name the etcd to switch to", "--etcd");
        const machine::Setup setup = QUORATE_TRY(kept_setup(target_.layout()));
        etcd_arguments_ = setup.choices.etcd_arguments;
        const std::string named = arguments_.etcd.empty() ? setup.etcd.string() : arguments_.etcd;
        auto found = process::find_etcd(named);
        // `status` names the release that runs in this way, also if it is not a bundled one.
        if (auto set = process::find_etcd(setup.etcd);
            !found && set && minor_text(set->version) == named)
            found = std::move(set);
        binaries_.push_back(QUORATE_TRY(found));
        is_set_everywhere_ = setup.etcd == wanted().path && setup.etcd_of.empty();
        for (const std::string& path : arguments_.through)
            binaries_.push_back(QUORATE_TRY(process::find_etcd(path)));
        std::ranges::copy(process::bundled_etcds(), std::back_inserter(binaries_));
        owners_ = QUORATE_TRY(agent::read_owners_etcd(target_.layout()));
        QUORATE_TRY(try_all_arguments(wanted()));
        if (!arguments_.replica) return {};
        const auto desired = QUORATE_TRY(machine::read_desired(target_.layout().desired()));
        if (!desired || desired->includes(Ordinal{*arguments_.replica})) return {};
        return refused(std::to_string(*arguments_.replica) +
                           " is out of range; the desired replica count is " +
                           std::to_string(desired->size()),
                       "--replica");
    }

    // etcd ignores what it does not know in variables and in a configuration file.
    Result<void> try_all_arguments(const EtcdBinary& etcd) const {
        QUORATE_TRY(try_arguments(etcd, etcd_arguments_));
        if (!owners_ || !owners_->config_file().empty()) return {};
        const std::vector<std::string>& command = owners_->start().command;
        std::vector<std::string> flags;
        for (const auto& [name, value] : agent::options_in({command.begin() + 1, command.end()}))
            if (name != "data-dir" && name != "log-outputs")
                flags.push_back("--" + name + "=" + value);
        const std::string complaint = QUORATE_TRY(complaint_about(etcd, flags));
        if (complaint.empty()) return {};
        const std::string& unit = owners_->start().unit;
        return refused("etcd " + to_text(etcd.version) + " rejects its flags: " + complaint +
                           "; correct them in the unit and in its drop-in zz-quorate.conf, and run "
                           "systemctl daemon-reload && systemctl restart " +
                           unit + ", on one machine at a time",
                       unit);
    }

    Result<void> check_has_no_v2_keys(Version running) const {
        if (!owners_ || wanted().version < Version{3, 6, 0}) return {};
        const auto refusal = checkup::refusal_of_v2_keys(v2_keys_on_disk(*owners_, running));
        if (!refusal) return {};
        return failure_of(FailureCause::refusal, refusal->evidence + "; " + refusal->next_step);
    }

    RolloutRequest request_for(const EtcdBinary& etcd, bool goes_back) const {
        const bool switches = !arguments_.etcd.empty();
        RolloutRequest request{new_operation_id(),
                               goes_back ? "downgrade" : "upgrade",
                               {.etcd = switches ? etcd.path : ""}};
        if (arguments_.replica) {
            request.change.only = Ordinal{*arguments_.replica};
            request.title += " of replica " + std::to_string(*arguments_.replica);
        }
        request.title += switches ? " to etcd " + to_text(etcd.version) : " to the installed etcd";
        return request;
    }

    Result<Outcome> restart_once() {
        const RolloutRequest request = request_for(wanted(), false);
        if (arguments_.only_plans) {
            std::cout << "step 1 of 1: " << request.title << std::endl;
            return listing();
        }
        QUORATE_TRY(roll_out(target_, request, timeout_));
        return changed();
    }

    // A downgrade that was interrupted before its first restart is taken back, too.
    Result<Outcome> leave_as_it_is(const ClusterStatus& status) {
        if (!arguments_.only_plans) QUORATE_TRY(cancel_downgrade(target_, wanted().version));
        return Outcome{!arguments_.only_plans && older_format_in(status).has_value(),
                       "every replica runs etcd " + to_text(wanted().version) +
                           "; no replica needs a restart"};
    }

    // The step of a command that has ended goes on by itself. False: there is more to do.
    Result<bool> watch_earlier_step() {
        const auto running = unfinished_rollout(target_.layout());
        if (!running || running->stage == OperationStage::reverting) return false;
        const auto change = read_generation(target_.layout(), running->id);
        if (arguments_.only_plans || !change || change->only ||
            std::ranges::count(binaries_, change->etcd, &EtcdBinary::path) == 0)
            return refuse_beside(target_, *running);
        QUORATE_TRY(watch_operation(target_, running->id, timeout_));
        return change->etcd == wanted().path;
    }

    void print_plan(const UpgradePath& path) const {
        for (std::size_t i = 0; i < path.steps.size(); ++i) {
            const EtcdBinary& etcd = binary_of(path.steps[i]);
            std::cout << "step " << i + 1 << " of " << path.steps.size() << ": "
                      << request_for(etcd, path.goes_back).title << " (" << etcd.path.string()
                      << ")" << std::endl;
        }
        if (path.steps.size() > 1)
            std::cout << "this command begins each step; if it is interrupted, repeat it"
                      << std::endl;
        if (owners_)
            std::cout
                << "only the flags of this machine's unit were tried; --plan on another machine "
                   "tries those of its unit\n"
                << "after a newer minor release, quorate adopt undo works only where the unit's "
                   "own etcd is of that release too"
                << std::endl;
    }

    Result<void> follow(UpgradePath path) {
        for (; !path.steps.empty(); path.steps.erase(path.steps.begin())) {
            const auto status = QUORATE_TRY(target_.status());
            QUORATE_TRY(from_cluster(
                prepare_first_step(target_, status, path, owners_.has_value(), timeout_)));
            const Version step = path.steps.front();
            const auto done =
                roll_out(target_, request_for(binary_of(step), path.goes_back), timeout_);
            if (done) continue;
            const FailureCause cause = done.error().cause;
            const auto stopped = printed_now(done.error());
            const bool is_withdrawn =
                cause == FailureCause::other || cause == FailureCause::cancelled;
            if (path.goes_back && is_withdrawn)
                QUORATE_TRY(cancel_downgrade(target_, minor_after(step)));
            return stopped;
        }
        await_storage_version();
        return {};
    }

    // etcd raises it within seconds. Until then it looks as if a downgrade were prepared.
    void await_storage_version() {
        const auto is_behind = [&](const MemberReport& member) {
            return !member.storage_version.empty() &&
                   parse_version(member.storage_version) < minor_of(wanted().version);
        };
        Polling(target_, seconds(15)).until([&] {
            const auto status = target_.status();
            return status && std::ranges::none_of(status->members, is_behind);
        });
    }

    const UpgradeArguments& arguments_;
    ServerRemote& target_;
    Span timeout_;
    std::vector<EtcdBinary> binaries_;  // the wanted one, then those that may be used on the way
    bool is_set_everywhere_ = false;    // every replica is meant to run the wanted binary
    std::vector<std::string> etcd_arguments_;
    std::optional<agent::OwnersEtcd> owners_;  // of an adopted member
};

Result<Outcome> upgrade(const UpgradeArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    QUORATE_TRY(must_not_be_in_a_pod(layout, upgrade_with_helm));
    QUORATE_TRY(must_own(layout));
    QUORATE_TRY(must_run(layout));
    return Upgrade(arguments, *std::make_unique<ServerRemote>(layout), arguments.timeout).run();
}

struct HelmUpgradeArguments : TargetArguments {
    using TargetArguments::TargetArguments;
    std::string release;
    bool only_plans = false;
};

// Helm has other names for the other flags of kubectl.
// Empty: kubectl's own is meant.
std::string namespace_given(const Remote& target) {
    const agent::ShellWords flags = target.prompt().flags;
    const auto flag = std::ranges::find(flags, "--namespace");
    return flag == flags.end() ? "" : *std::next(flag);
}

// The pods' etcd is a value of the chart, which Helm would set back. So this only prepares a step.
Result<Outcome> prepare_helm_upgrade(const HelmUpgradeArguments& arguments) {
    constexpr std::uint32_t newest_patch = 999;  // the image has one that the agents accept
    constexpr bool may_be_adopted = true;        // the status does not say
    Version wanted = parse_version(arguments.release);
    if (minor_text(wanted) != arguments.release) return bad_input(upgrade_with_helm);
    wanted.patch = newest_patch;
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto status = QUORATE_TRY(target->status());
    const std::vector<Version> running = running_releases(status);
    if (status.phase != agent::Phase::steady || running.empty())
        return failure_of(FailureCause::refusal,
                          "the cluster is not steady; see " + target->command("status"));
    const std::vector<Version> in_image{
        {3, 5, newest_patch}, {3, 6, newest_patch}, {3, 7, newest_patch}};
    if (std::ranges::count(in_image, wanted) == 0)
        return bad_input("--etcd " + arguments.release + ": use 3.5, 3.6 or 3.7");
    const UpgradePath path = upgrade_path(running, wanted, in_image);
    if (path.steps.empty()) return bad_input(path.refusal + "; nothing was changed");
    if (!arguments.only_plans)
        QUORATE_TRY(
            from_cluster(prepare_first_step(*target, status, path, may_be_adopted, minutes(5))));
    const bool is_there =
        std::ranges::count(running, minor_of(wanted), minor_of) == std::ssize(running);
    const bool has_prepared = !is_there || older_format_in(status);
    if (is_there) {
        std::cout << "every replica runs etcd " << arguments.release
                  << (arguments.only_plans ? "; without --plan, this cancels any prepared downgrade"
                                           : "")
                  << std::endl;
        return arguments.only_plans ? listing() : Outcome{has_prepared};
    }
    for (std::size_t i = 0; i < path.steps.size(); ++i)
        std::cout << "step " << i + 1 << " of " << path.steps.size() << ": etcd "
                  << minor_text(path.steps[i]) << "\n";
    if (arguments.only_plans) {
        std::cout << "without --plan, this "
                  << (path.goes_back ? "converts the data" : "prepares etcd")
                  << " for step 1, and names the helm command that restarts the pods" << std::endl;
        return listing();
    }
    if (path.goes_back) {
        const std::string now = minor_text(minor_after(path.steps.front()));
        std::cout << "etcd has converted its data; to stay with " << now
                  << " after all, run: " << target->command("upgrade", " --etcd " + now) << "\n";
    }
    const auto [line, afterwards] = kube::command_for_values(
        {target->name(), namespace_given(*target)}, target->is_in_vcluster());
    std::cout << "the cluster is ready for step 1; run: " << line
              << " --set-string quorate.etcd=" << minor_text(path.steps.front()) << afterwards
              << (target->is_in_vcluster() ? "\n" : "\nCHART is the chart that you installed; ")
              << "keep quorate.etcd in your values file, too"
              << (path.steps.size() > 1 ? "\nwhen all pods are ready, repeat this command" : "")
              << std::endl;
    return changed().with("helm_command", line);
}

}  // namespace

void add_upgrade(const Verb& program) {
    auto arguments = std::make_shared<UpgradeArguments>();
    const Verb verb =
        program.add_verb("upgrade", "switches to another etcd, one replica at a time");
    verb.add_option("--etcd", arguments->etcd,
                    "etcd binary to switch to, or a bundled release such as 3.7; on servers it may "
                    "be left out, and each restarts with the one that it has now");
    verb.add_option("--through", arguments->through,
                    "etcd binary of a release on the way that is not bundled; repeatable");
    verb.add_flag("--plan", arguments->only_plans, "print the steps and change nothing");
    verb.add_option("--replica", arguments->replica, "upgrade only this replica");
    verb.add_option("--timeout", arguments->timeout, "how long to watch each step").show_default();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    runs_change(verb, [arguments] { return upgrade(*arguments); });
}

void add_helm_upgrade(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<HelmUpgradeArguments>(new_locator);
    const Verb verb = program.add_verb(
        "upgrade", "prepares etcd for another minor release, and names the helm command");
    arguments->locator->add_options(verb);
    verb.add_option("--etcd", arguments->release, "minor release to go to, such as 3.7");
    verb.add_flag("--plan", arguments->only_plans, "print the steps and change nothing");
    runs_change(verb, [arguments] { return prepare_helm_upgrade(*arguments); });
}

}  // namespace quorate::cli
