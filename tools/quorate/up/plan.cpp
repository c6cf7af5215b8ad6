#include "tools/quorate/up/plan.hpp"

#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/formats/conversion/survey.hpp"
#include "adapters/formats/conversion/up_directory.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/server/adopting.hpp"
#include "adapters/server/loopback.hpp"
#include "adapters/server/setup/beginning.hpp"
#include "adapters/server/setup/generations.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/encryption.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/up/checks.hpp"

namespace quorate::cli {
namespace {

constexpr std::uint32_t default_replicas = 3;

// The backup is kept apart from the other settings (backup_setup.hpp), so it leaves `choices`.
Result<machine::BackupPlan> settle_backup(const std::string& wanted, const machine::Layout& layout,
                                          agent::Choices& choices) {
    if (!wanted.empty()) choices.backup_store = wanted;
    machine::BackupChange change = machine::backup_change_of(choices);
    change.tolerates_outage = true;
    change.how_to_encrypt = how_to_repeat_encrypted("--set backup_encrypt_to=KEY");
    for (std::string* setting :
         {&choices.backup_store, &choices.backup_schedule, &choices.backup_keep,
          &choices.backup_drill, &choices.backup_encrypt_to})
        setting->clear();
    return plan_backup(layout, change, warn);
}

// Applies --unset and --set to the earlier assignments.
Result<machine::Assignments> assignments_of(const UpArguments& arguments,
                                            machine::Assignments all) {
    for (const std::string& key : arguments.unset)
        if (all.erase(key) == 0)
            return refused(key.starts_with("backup_")
                               ? "use --set " + key + "=none instead"
                               : "\"" + key + "\" was not given with --set before",
                           "--unset");
    const auto given = machine::parse_assignments(arguments.set);
    if (!given) return refused(given.error().what, "--set");
    for (const auto& [key, value] : *given)
        all[key] = value;
    return all;
}

Result<agent::Choices> choices_of(const machine::Assignments& assigned,
                                  const machine::Layout& layout) {
    agent::Choices choices;
    QUORATE_TRY(agent::set_from_yaml(choices, layout.config()));
    for (const auto& [key, value] : assigned)
        if (auto done = agent::set(choices, key, value); !done)
            return refused(done.error().what, "--set");
    QUORATE_TRY(machine::check_choices(choices));
    return choices;
}

// Peer URLs and certificates are part of the members' data, so they cannot change.
Result<void> keep_what_stays(const UpArguments& arguments, const machine::Setup& before,
                             machine::Setup& setup) {
    if (arguments.port_base && *arguments.port_base != before.port_base)
        return refused("this cluster was created with --port-base " +
                           std::to_string(before.port_base) + "; use that value, or another --dir",
                       "--port-base " + std::to_string(*arguments.port_base));
    if (arguments.no_tls && before.tls)
        return refused("this cluster was created with TLS; omit this option, or use another --dir",
                       "--no-tls");
    setup.port_base = before.port_base;
    setup.tls = before.tls;
    return {};
}

// A server's copies are no more than that, so those that were lost or damaged are written again.
Result<std::optional<machine::Setup>> former_setup(const machine::Layout& layout) {
    if (!has_server(layout)) return std::nullopt;
    if (const auto accepted = servers::accepted_proposal(layout); accepted && !kept_setup(layout))
        QUORATE_TRY(servers::copy_shared_state(accepted->state, nullptr, layout, ""));
    return QUORATE_TRY(kept_setup(layout));
}

std::uint32_t replicas_of(const UpArguments& arguments, const machine::Layout& layout) {
    if (arguments.replicas) return static_cast<std::uint32_t>(*arguments.replicas);
    const auto accepted = servers::accepted_proposal(layout);
    return read_replica_count(layout).value_or(accepted ? accepted->state.desired.size()
                                                        : default_replicas);
}

// Without a server, nothing knows which cluster was here.
Result<void> check_founding(const UpArguments& arguments, const machine::Layout& layout) {
    if (!check_volumes_are_empty(layout))
        return refused(
            "has data, but the files of all its servers are lost; to go on with that "
            "data, run: " +
                steps_to_new_directory(layout),
            layout.home());
    if (!present(layout.replica_count()) || arguments.begins_empty || !arguments.from.place.empty())
        return {};
    return refused(
        "had a cluster, and the directories of all its servers are gone; put them back, "
        "restore a backup with --from STORE, or add --begin-empty",
        layout.home());
}

// Where a machine was lost, a script starts the new one with the old command.
Result<void> check_empty_beginning(const UpArguments& arguments, const UpPlan& plan) {
    const std::string& store = plan.backup.settings.store;
    const auto record = machine::read_record(plan.layout.record());
    const bool is_new = record && !(*record && is_founded(**record)) &&
                        check_volumes_are_empty(plan.layout).has_value();
    if (!plan.backup.settings.enabled || !is_new || arguments.begins_empty) return {};
    const ScopedVariables variables = with_variables_of(plan.backup);
    return agent::check_new_cluster_beside(store,
                                           "to restore it, add --from " + as_word(store) +
                                               "; to begin empty beside it, add --begin-empty");
}

Result<void> check_beginning(const UpArguments& arguments, const UpPlan& plan) {
    const machine::Layout first = plan.layout.of_replica(Ordinal{0});
    if (!plan.before) QUORATE_TRY(check_founding(arguments, first));
    if (arguments.from.place.empty()) {
        const machine::Beginning beginning = beginning_in(first);
        if (beginning == machine::Beginning::none) return check_empty_beginning(arguments, plan);
        if (beginning != machine::Beginning::incomplete || arguments.begins_empty) return {};
        return refused(
            "an earlier attempt to create the cluster from a snapshot was interrupted; retry with "
            "--from, or begin without data with --begin-empty",
            plan.layout.home());
    }
    if (plan.replicas == 0)
        return refused("needs at least one replica; add --replicas 3", "--from");
    QUORATE_TRY(moment_of(arguments.moment));
    Source source = source_of_from(arguments, plan.layout);
    source.quota = agent::quota_in_force(agent::extra_arguments_of(plan.setup.choices));
    const auto size = QUORATE_TRY(check_source(source, warn));
    QUORATE_TRY(check_room(first.replica(Ordinal{0}), size.value));
    return check_volumes_are_empty(plan.layout);
}

// A rolling restart goes on after `up`, and would override a third value of what it changes.
Result<void> check_beside_rollout(const UpPlan& plan, const machine::Setup& before) {
    const auto rollout = unfinished_rollout(plan.layout);
    if (!rollout || rollout->stage == OperationStage::reverting) return {};
    const machine::SetupChange change =
        read_generation(plan.layout, rollout->id).value_or(machine::SetupChange());
    const auto after = with_change(plan.setup, change);
    const auto in_the_way = [&](const std::string& what) {
        return refused("an unfinished operation changes this too (" + rollout->title +
                           "); run quorate up without this change, then quorate wait or quorate "
                           "abort",
                       what);
    };
    if (!after) return in_the_way(after.error().where);
    if (plan.setup.etcd != before.etcd && plan.setup.etcd != after->etcd && present(before.etcd))
        return in_the_way("--etcd");
    const auto old_keys = agent::keys_of(before.choices);
    const auto new_keys = agent::keys_of(plan.setup.choices);
    const auto final_keys = agent::keys_of(after->choices);
    for (std::size_t i = 0; i < new_keys.size(); ++i)
        if (new_keys[i].value != old_keys[i].value && new_keys[i].value != final_keys[i].value)
            return in_the_way(new_keys[i].key);
    return {};
}

Result<void> check_numbers(const UpArguments& arguments) {
    if (arguments.replicas) QUORATE_TRY(check_replicas(*arguments.replicas));
    return arguments.port_base ? check_port_base(*arguments.port_base) : Result<void>();
}

Result<void> check_arguments_and_directory(const UpArguments& arguments,
                                           const machine::Layout& layout) {
    QUORATE_TRY(check_numbers(arguments));
    const machine::Layout named(layout.home());
    if (awaits_rejoining(named)) return must_be_home(named);
    if (has_server(named) || is_installed(named))
        return refused("is the directory of a server; start it with " + start_command(named),
                       named.root());
    QUORATE_TRY(must_own(layout));
    QUORATE_TRY(check_directory(layout));
    if (const auto pid = running_up(layout))
        return refused(
            "is in use by a running quorate up (pid " + std::to_string(*pid) +
                "), which reads its options and quorate.yaml only at its start; stop it with "
                "quorate down" +
                in_dir(layout) + ", or change it with quorate set or quorate scale",
            layout.home());
    return {};
}

// So that a wrong option does not leave a converted directory behind.
Result<void> check_before_conversion(const UpArguments& arguments, const machine::Layout& former) {
    QUORATE_TRY(check_numbers(arguments));
    QUORATE_TRY(must_own(former));
    if (!arguments.from.place.empty())
        return refused("has a cluster in an older format; leave --from out, or use another --dir",
                       former.root());
    const auto before = machine::read_setup(former.setup()).value_or(std::nullopt);
    if (!before) return {};
    machine::Setup setup;
    QUORATE_TRY(keep_what_stays(arguments, *before, setup));
    QUORATE_TRY(assignments_of(arguments, before->assigned));
    const auto given = QUORATE_TRY(machine::parse_assignments(arguments.set));
    QUORATE_TRY(choices_of(given, former));
    return {};
}

// Fills the settings and the backup of `plan`.
Result<void> plan_settings(const UpArguments& arguments,
                           const std::optional<machine::Setup>& before, UpPlan& plan) {
    machine::Setup& setup = plan.setup;
    setup.assigned =
        QUORATE_TRY(assignments_of(arguments, before ? before->assigned : machine::Assignments()));
    setup.choices = QUORATE_TRY(choices_of(setup.assigned, plan.layout));
    QUORATE_TRY(machine::check_quota_is_named_once(*machine::parse_assignments(arguments.set),
                                                   setup.choices));
    QUORATE_TRY(machine::check_quota_fits_disk(before ? before->choices : agent::Choices{},
                                               setup.choices, plan.layout.home()));
    // The settings of the backup stay wherever they came from (settle_backup).
    std::erase_if(setup.assigned, [](const auto& one) { return one.first.starts_with("backup_"); });
    plan.backup = QUORATE_TRY(settle_backup(arguments.backup, plan.layout, setup.choices));
    if (const agent::BackupSettings& settings = plan.backup.settings;
        !arguments.from.private_key.empty() && settings.enabled && settings.encrypt_to.empty())
        return refused(
            "the data comes from an encrypted backup, and the new backup would be plain; add --set "
            "backup_encrypt_to=PUBLIC-KEY, or --set backup_encrypt_to=none",
            "--identity");
    return {};
}

// Uses the same etcd as last time while that exists: data must never go back to an older one.
Result<void> plan_etcd(const UpArguments& arguments, const std::optional<machine::Setup>& before,
                       UpPlan& plan) {
    machine::Setup& setup = plan.setup;
    const bool keeps_etcd = arguments.etcd.empty() && before;
    const std::string named = keeps_etcd && std::filesystem::exists(before->etcd)
                                  ? before->etcd.string()
                                  : arguments.etcd;
    const auto etcd = QUORATE_TRY(process::find_etcd(named));
    QUORATE_TRY(try_arguments(etcd, setup.choices.etcd_arguments));
    setup.etcd = etcd.path;
    plan.etcd_version = etcd.version;
    if (keeps_etcd) setup.etcd_of = before->etcd_of;
    return {};
}

}  // namespace

Result<void> convert_older_directory(const UpArguments& arguments) {
    const machine::Layout former(home_at(arguments.dir).home());
    if (!formats::up_needs_conversion(former.root())) return {};
    QUORATE_TRY(as_input(check_before_conversion(arguments, former)));
    auto converted = formats::convert_up(former.root(), arguments.etcd);
    if (converted)
        std::cout << "converted " << former.root().string() << "; its former files are in "
                  << formats::former_files(former.root()).string()
                  << ", and client.env will have the new endpoints" << std::endl;
    else if (converted.error().cause == FailureCause::needs_consent)
        converted.error().what +=
            "; to go on with the data that is there, run: " + steps_to_new_directory(former);
    return converted;
}

Result<UpPlan> plan_up(const UpArguments& arguments) {
    const machine::Layout first(home_at(arguments.dir).home(), Ordinal{0});
    QUORATE_TRY(check_arguments_and_directory(arguments, first));
    const machine::Layout layout = servers::newest_server(first);
    const auto before = QUORATE_TRY(former_setup(layout));
    UpPlan plan{layout, before};
    plan.setup.tls = !arguments.no_tls;
    plan.setup.port_base = static_cast<std::uint16_t>(arguments.port_base.value_or(2379));
    if (before) QUORATE_TRY(keep_what_stays(arguments, *before, plan.setup));
    QUORATE_TRY(plan_settings(arguments, before, plan));
    use_remembered_variables(plan.layout, arguments.from.place);
    plan.replicas = replicas_of(arguments, layout);
    QUORATE_TRY(plan_etcd(arguments, before, plan));
    if (before) QUORATE_TRY(check_beside_rollout(plan, *before));
    QUORATE_TRY(check_space(plan.layout, plan.replicas));
    QUORATE_TRY(check_beginning(arguments, plan));
    return plan;
}

Source source_of_from(const UpArguments& arguments, const machine::Layout& layout) {
    Source source = arguments.from;
    source.spool = newest_spool(layout);
    source.asker = former_owner(layout);
    source.moment = moment_of(arguments.moment).value_or(backup::Moment{});
    for (source.workplace = layout.home(); !present(source.workplace);)
        source.workplace = source.workplace.parent_path();
    return source;
}

}  // namespace quorate::cli
