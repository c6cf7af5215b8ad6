// quorate up: makes all checks (up/plan.hpp), then writes the directories of its servers, then
// runs them (up/supervise.hpp). It changes nothing before all checks have passed.

#include <algorithm>
#include <csignal>
#include <functional>
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/reserve.hpp"
#include "adapters/formats/conversion/survey.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/joining.hpp"
#include "adapters/server/loopback.hpp"
#include "adapters/server/server_place.hpp"
#include "adapters/server/setup/beginning.hpp"
#include "adapters/server/setup/generations.hpp"
#include "core/base/limits.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/up/checks.hpp"
#include "tools/quorate/up/supervise.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

// Of a new cluster. nullopt: a person has chosen, or the cluster begins from no store.
std::optional<agent::BackupSettings> undecided_backup(const UpArguments& arguments,
                                                      const UpPlan& plan) {
    if (plan.backup.settings.enabled || arguments.backup == "none") return std::nullopt;
    const auto former =
        machine::backup_after_restore(arguments.from.place, arguments.from.private_key);
    if (!former) return std::nullopt;
    agent::BackupSettings settings = plan.backup.settings;
    settings.former_store = former->former_store;
    settings.former_keys = former->former_keys;
    return settings;
}

// The cluster of 0 replicas has a server too, which keeps its settings.
Result<void> found(const UpArguments& arguments, const UpPlan& plan) {
    const auto former = plan.former ? std::optional(plan.former->identity) : std::nullopt;
    machine::SharedConfig config = QUORATE_TRY(servers::first_config({}, {}, plan.setup, former));
    save_backup(config, plan.backup);
    if (const auto undecided = undecided_backup(arguments, plan)) config.backup = undecided;
    const auto first_files = [&](const machine::Layout& files) {
        return arguments.from.place.empty() ? Result<void>() : announce_beginning(files);
    };
    return servers::found_on_loopback(plan.layout, config, std::max(plan.replicas, 1U),
                                      first_files);
}

// Without a majority the servers start all the same, and quorate status has the next step.
Result<void> scale_stopped_servers(const UpPlan& plan) {
    if (plan.replicas == 0 || !servers::needs_scaling(plan.layout, plan.replicas)) return {};
    auto stopped = QUORATE_TRY(servers::StoppedServers::open(plan.layout));
    std::ignore = servers::scale_on_loopback(plan.layout, plan.replicas, stopped.asker());
    return {};
}

// Before any agent starts, so that each etcd starts with the new settings.
Result<void> change_settings_of_stopped_servers(const UpPlan& plan) {
    if (plan.setup == plan.before && !plan.backup.is_changed) return {};
    auto stopped = QUORATE_TRY(servers::StoppedServers::open(plan.layout));
    const auto changed = servers::change_shared_config(
        stopped.asker(), [&](machine::SharedConfig& config, const auto&) {
            save_backup(config, plan.backup);
            config.setup = plan.setup;
            return Result<void>();
        });
    if (changed) return {};
    return failure_of(FailureCause::refusal,
                      "the settings cannot change (" + text_of(changed.error()) +
                          "); run quorate up without the change, and then quorate status",
                      plan.layout.home());
}

// A server would find an expired CA too, but only write that to its log.
Result<void> renew_certificates_of_servers(const machine::Layout& any) {
    std::error_code none;  // a server gets the files of its CA back from the shared state
    for (const machine::Layout& layout : servers_beside(any))
        if (const auto local = servers::read_local_server(layout);
            local && std::filesystem::exists(layout.pki() / "ca.crt", none) &&
            std::filesystem::exists(layout.pki() / "ca.key", none))
            QUORATE_TRY(ensure_certificates(layout, *local));
    return {};
}

// Without an identity, a store holds the data of a cluster, but neither its settings nor its CA.
void print_what_was_not_restored(const UpArguments& arguments, const UpPlan& plan, bool is_new) {
    const bool has_new_ca = is_new && !plan.former;
    if (plan.former) std::cout << identity_in_words(*plan.former) << std::endl;
    if (has_new_ca)
        std::cout
            << "a backup has no settings, such as the quota, its own retention or the release "
               "of etcd, which --etcd chooses; see quorate set and quorate backup enable"
            << std::endl;
    if (has_new_ca && plan.setup.tls)
        std::cout << "the CA is new, so every client needs new certificates: those in "
                  << plan.layout.pki().string() << ", or its own from quorate client add"
                  << std::endl;
    if (const auto key = pki::public_signing_key(plan.layout.pki() / pki::signing_key_file);
        is_new && key)
        std::cout << "backups are signed with a new key; keep it for --signed-by: " << *key
                  << std::endl;
    if (const auto undecided = undecided_backup(arguments, plan))
        std::cout << advice_on_backup(plan.layout, *undecided) << std::endl;
}

// The servers of an `up` that was killed. An etcd that has outlived them keeps serving, unless this
// `up` would start it differently or replaces its data.
Result<void> settle_leftovers(const UpArguments& arguments, const UpPlan& plan) {
    const auto of_etcd = [](const machine::Setup& setup) {
        return std::tie(setup.etcd, setup.choices.etcd_arguments, setup.choices.snapshot_count,
                        setup.choices.quota);
    };
    const bool keeps_etcd =
        plan.before && of_etcd(*plan.before) == of_etcd(plan.setup) && arguments.from.place.empty();
    bool etcd_ran = false;
    for (const machine::Layout& server : servers_beside(plan.layout)) {
        QUORATE_TRY(process::stop_leftover(server.server_pid(), Span{}));
        QUORATE_TRY(servers::end_leftover_agents(server));
        if (!keeps_etcd) etcd_ran |= QUORATE_TRY(servers::end_leftovers(server));
    }
    if (etcd_ran)
        std::cout << "stopped the etcd that was still running, because its settings change"
                  << std::endl;
    return {};
}

// Also takes the ports of surplus servers, which run until their members are removed.
Result<void> check_all_ports(const UpPlan& plan, PortClaims& claims) {
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (const machine::Layout server = plan.layout.of_replica(replica);
            (replica.value < std::max(plan.replicas, 1U) || has_server(server)) &&
            !process::running_process(server.etcd_pid(replica)))
            QUORATE_TRY(check_ports_of(plan.setup, replica, &claims));
    return {};
}

// Without --from.
Result<void> settle_earlier_beginning(const UpArguments& arguments, const machine::Layout& layout) {
    const machine::Beginning beginning = beginning_in(layout);
    if (beginning == machine::Beginning::none) return {};
    // The data of a conversion is the cluster's own, which --begin-empty does not give up.
    if (beginning == machine::Beginning::staged && present(formats::former_files(layout.home())))
        return {};
    if (beginning == machine::Beginning::staged && !arguments.begins_empty) {
        std::cout << "going on with the snapshot of the earlier quorate up --from" << std::endl;
        return {};
    }
    if (beginning == machine::Beginning::needless)
        std::cout << "starting with the data that is on the volumes; what is left of an earlier "
                     "quorate up --from is deleted"
                  << std::endl;
    return drop_beginning(layout);
}

// They override quorate.yaml, which would be a surprise if they were invisible.
void print_kept_settings(const UpArguments& arguments, const machine::Assignments& assigned) {
    for (const auto& [key, value] : assigned) {
        const auto names_it = [start = key + "="](const auto& one) {
            return one.starts_with(start);
        };
        if (std::ranges::none_of(arguments.set, names_it))
            std::cout << "keeping the earlier --set " << as_word(key + "=" + value) << "; --unset "
                      << key << " removes it" << std::endl;
    }
}

Result<void> stage_snapshot(const UpArguments& arguments, const UpPlan& plan) {
    const machine::Layout first = plan.layout.of_replica(Ordinal{0});
    if (!has_server(first))
        return failure_of(FailureCause::refusal,
                          "has lost most of its servers; choose a new directory with --dir",
                          first.home());
    // Until a restore has succeeded, no later `up` may begin with an empty cluster.
    QUORATE_TRY(announce_beginning(first));
    const bool is_new = !present(first.record());
    const auto name =
        stage_beginning(first, plan.setup, source_of_from(arguments, plan.layout), warn);
    if (!name) return unusable(name.error());
    std::cout << "starting with the data from " << *name << std::endl;
    print_what_was_not_restored(arguments, plan, is_new);
    return {};
}

Result<void> settle(const UpArguments& arguments, const UpPlan& plan, PortClaims& claims) {
    QUORATE_TRY(settle_leftovers(arguments, plan));
    QUORATE_TRY(as_input(check_all_ports(plan, claims)));
    QUORATE_TRY(renew_certificates_of_servers(plan.layout));
    QUORATE_TRY(plan.before ? scale_stopped_servers(plan) : found(arguments, plan));
    QUORATE_TRY(arguments.from.place.empty()
                    ? settle_earlier_beginning(arguments, plan.layout.of_replica(Ordinal{0}))
                    : stage_snapshot(arguments, plan));
    // Last, since a new setting, such as a small quota, may be why the snapshot was refused.
    if (plan.before) QUORATE_TRY(change_settings_of_stopped_servers(plan));
    return write_replica_count(plan.layout, plan.replicas);
}

// A founding that has failed leaves nothing: its servers have never run, and have no data.
void undo_founding(const machine::Layout& layout, const std::vector<std::string>& kept,
                   bool home_was_there) {
    const std::filesystem::path& home = layout.home();
    std::error_code ignored;
    // A person may have made the folder of a server, to mount a disk in it.
    for (const machine::Layout& server : servers_beside(layout))
        for (const char* part : {"backup", "pki", "cluster"})
            std::filesystem::remove_all(server.root() / part, ignored);
    for (const std::string& name : names_in(home).value_or(kept))
        if (std::ranges::count(kept, name) == 0) std::filesystem::remove_all(home / name, ignored);
    if (!home_was_there) std::filesystem::remove(home, ignored);
}

void print_remarks(const UpArguments& arguments, const UpPlan& plan) {
    std::cout << "using etcd " << to_text(plan.etcd_version) << " (" << plan.setup.etcd.string()
              << ")" << std::endl;
    if (plan.backup.is_changed) std::cout << render(plan.backup, plan.layout) << std::flush;
    warn_of_even_count(plan.replicas);
    print_kept_settings(arguments, plan.setup.assigned);
    if (const auto rollout = unfinished_rollout(plan.layout))
        std::cout << "an unfinished operation goes on: " << rollout->title
                  << "; to cancel it: quorate abort" << in_dir(plan.layout) << std::endl;
}

// The settings of a backup are checked like those of --set, once the backup is known to be usable.
Result<UpPlan> plan_up_with_identity(UpArguments arguments) {
    UpPlan plan = QUORATE_TRY(plan_up(arguments));
    if (plan.before || arguments.from.private_key.empty()) return plan;
    const auto former = QUORATE_TRY(fetch_identity(source_of_from(arguments, plan.layout)));
    if (!former) return plan;
    arguments.set = agent::with_former_settings(former->identity, arguments.set);
    plan = QUORATE_TRY(plan_up(arguments));
    plan.former = former;
    return plan;
}

// Whether an `up` runs in the directory with all that these arguments and quorate.yaml ask for.
bool runs_as_asked(const UpArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    if (!running_up(layout) || !arguments.from.place.empty() || unfinished_rollout(layout))
        return false;
    const auto setup = kept_setup(layout);
    const auto given = machine::parse_assignments(arguments.set);
    if (!setup || !given) return false;
    agent::Choices asked;
    if (!agent::set_from_yaml(asked, layout.config())) return false;
    for (const machine::Assignments& values : {setup->assigned, *given})
        for (const auto& [key, value] : values)
            if (!agent::set(asked, key, value)) return false;
    const auto is_assigned = [&](const std::string& key) { return setup->assigned.contains(key); };
    const auto etcd = process::find_etcd(arguments.etcd);
    const auto backup = backup_with_store(layout, arguments.backup);
    const std::int64_t replicas = read_replica_count(layout).value_or(0);
    return asked == setup->choices && std::ranges::none_of(arguments.unset, is_assigned) &&
           arguments.replicas.value_or(replicas) == replicas &&
           arguments.port_base.value_or(setup->port_base) == setup->port_base &&
           !(arguments.no_tls && setup->tls) &&
           (arguments.etcd.empty() || (etcd && etcd->path == setup->etcd)) &&
           (arguments.backup.empty() || (backup && backup->settings.enabled));
}

Result<void> up(const UpArguments& arguments) {
    // A reader that ends early, such as `head`, must neither prevent nor end the cluster.
    ::signal(SIGPIPE, SIG_IGN);
    QUORATE_TRY(convert_older_directory(arguments));
    const auto plan = plan_up_with_identity(arguments);
    if (!plan && plan.error().cause == FailureCause::needs_consent)
        return std::unexpected(plan.error());
    if (!plan) return failure_of(FailureCause::input, plan.error());
    const machine::Layout& layout = plan->layout;
    use_reserve(reserve_in(layout.root()));  // for the pid files of the servers, and the like
    const bool home_was_there = present(layout.home());
    if (!home_was_there)
        if (const auto made = make_directory(layout.home()); !made)
            return bad_input(made.error().what + "; choose another with --dir", layout.home());
    const auto names_before = QUORATE_TRY(names_in(layout.home()));
    const auto held = QUORATE_TRY(as_input(machine::take_with_pid(layout.up_lock())));
    if (!plan->before && !servers_beside(layout).empty())
        return bad_input("another quorate up has just founded a cluster here", layout.home());
    PortClaims claims;
    if (auto settled = settle(arguments, *plan, claims); !settled) {
        if (!plan->before) undo_founding(layout, names_before, home_was_there);
        return settled;
    }
    formats::note_current_format(formats::up_number_file(layout.home()),
                                 formats::up_directory.number);
    print_remarks(arguments, *plan);
    const Result<void> ended =
        arguments.detach ? supervise_detached(*plan, held) : supervise_attached(*plan);
    std::cout.clear();  // the result of this verb is the cluster, not its output
    return ended;
}

}  // namespace

void add_up(const Verb& program) {
    auto arguments = std::make_shared<UpArguments>();
    const Verb verb = program.add_verb(
        "up", "runs a cluster on this machine, with its servers on 127.0.0.1, .2 and so on");
    verb.add_option("--replicas", arguments->replicas, "number of replicas, 0 to 9; default: 3");
    // After `quorate down` on a server, `up` must not found a new cluster on its ports.
    arguments->dir = default_dir();
    verb.add_option("--dir", arguments->dir, "directory for all data of the cluster")
        .show_default();
    verb.add_option("--etcd", arguments->etcd,
                    "etcd binary, or a bundled release such as 3.7; default: the bundled 3.6, or "
                    "else etcd from PATH");
    verb.add_option("--port-base", arguments->port_base,
                    "first of five ports, the same for all servers; default: 2379");
    verb.add_option("--from", arguments->from.place,
                    "create the cluster from this snapshot store or snapshot file");
    verb.add_option("--snapshot", arguments->from.name,
                    "snapshot in the store; default: the newest")
        .needs("--from");
    add_accept_loss(verb, arguments->from.accepted_losses).needs("--from");
    add_source_options(verb, arguments->from, arguments->moment, "--from");
    verb.add_flag("--begin-empty", arguments->begins_empty,
                  "create an empty cluster although its backup store has another cluster's data")
        .excludes({"--from"});
    verb.add_option("--backup", arguments->backup,
                    "back up continuously to file:///path, s3://bucket/prefix, "
                    "oci://registry/repository or rclone:REMOTE:path; none turns it off");
    verb.add_flag("-d,--detach", arguments->detach, "run in the background");
    verb.add_flag("--no-tls", arguments->no_tls, "disable TLS for peers and clients");
    verb.add_option("--set", arguments->set,
                    "a setting as KEY=VALUE; repeatable; see docs/reference/settings.md")
        .one_value_each_time();
    verb.add_option("--unset", arguments->unset,
                    "remove a setting made earlier with --set; repeatable")
        .one_value_each_time();
    runs_change(verb, [arguments]() -> Result<Outcome> {
        if (arguments->detach && runs_as_asked(*arguments))
            return unchanged("this cluster is running already");
        QUORATE_TRY(up(*arguments));
        return Outcome{
            .has_changed = true,
            .message = arguments->detach ? "the cluster is running" : "the cluster has stopped",
            .is_message_only_in_json = true};
    });
}

}  // namespace quorate::cli
