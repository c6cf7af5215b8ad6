// quorate up: makes all checks (up/plan.hpp), then writes the files of the directory, then
// supervises the agents (up/supervise.hpp). It changes nothing before all checks have passed.

#include <algorithm>
#include <csignal>
#include <functional>
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/sockets.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/peer/signed_report.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "adapters/places/machine/beginning.hpp"
#include "adapters/places/machine/client_env.hpp"
#include "adapters/places/machine/generations.hpp"
#include "adapters/places/machine/setup.hpp"
#include "adapters/places/machine/supervisor.hpp"
#include "adapters/process/recorded_process.hpp"
#include "core/base/limits.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/up/checks.hpp"
#include "tools/quorate/up/supervise.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

// Also without TLS in etcd, since agents authenticate each other by these certificates.
Result<void> ensure_certificates(const std::filesystem::path& pki) {
    QUORATE_TRY(pki::ensure_pki(pki, agent::loopback_names));
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const std::string file = "agent-" + std::to_string(i);
        QUORATE_TRY(pki::ensure_certificate(pki, file, peer::agent_name(Ordinal{i})));
    }
    return pki::ensure_signing_key(pki / pki::signing_key_file);
}

// Makes folders private that an earlier release created. Agents do this for their journals and
// logs.
void keep_private(const machine::Layout& layout) {
    std::error_code ignored;
    std::vector<std::filesystem::path> folders{layout.cluster()};
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        folders.push_back(layout.replica(Ordinal{i}));
    for (const std::filesystem::path& folder : folders)
        std::filesystem::permissions(folder, std::filesystem::perms::owner_all, ignored);
}

Result<void> settle(const UpPlan& plan) {
    const machine::Layout& layout = plan.layout;
    keep_private(layout);
    QUORATE_TRY(machine::ensure_socket_directory(layout));
    QUORATE_TRY(ensure_certificates(layout.pki()));
    QUORATE_TRY(save_backup(layout, plan.backup));
    QUORATE_TRY(machine::write_setup(layout.setup(), plan.setup));
    QUORATE_TRY(machine::write_desired(layout.desired(), plan.desired));
    return write_client_env(layout, plan.setup, plan.desired.replicas);
}

// A store holds the data of a cluster, but neither its settings nor its CA.
void print_what_was_not_restored(const UpPlan& plan, const Source& source, bool has_new_ca) {
    const std::string& from = source.place;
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
        has_new_ca && key)
        std::cout << "backups are signed with a new key; keep it for --signed-by: " << *key
                  << std::endl;
    if (plan.backup.settings.enabled) return;
    std::error_code error;
    const bool is_store = store::is_url(from) || std::filesystem::is_directory(from, error);
    std::cout << "this cluster has no backup; to turn it on: quorate backup enable "
              << (is_store ? as_word(from) : "STORE")
              << (source.private_key.empty() ? "" : " --encrypt-to PUBLIC-KEY")
              << in_dir(plan.layout) << std::endl;
}

// Creates the folder of the lock file. When `up` is refused, `undo` removes what was created.
Result<void> make_cluster_folder(const machine::Layout& layout, std::function<void()>& undo) {
    std::error_code error;
    const bool root_was_there = std::filesystem::exists(layout.root(), error);
    if (std::filesystem::exists(layout.cluster(), error)) {
        undo = [] {};
        return {};
    }
    std::filesystem::create_directories(layout.cluster(), error);
    if (error)
        return refused("cannot be created: " + error.message() + "; choose another with --dir",
                       layout.cluster());
    std::filesystem::permissions(layout.cluster(), std::filesystem::perms::owner_all, error);
    undo = [layout, root_was_there] {
        std::error_code ignored;
        std::filesystem::remove_all(layout.cluster(), ignored);
        if (!root_was_there) std::filesystem::remove(layout.root(), ignored);
    };
    return {};
}

// An etcd that has outlived the last `up` and its agents keeps serving, unless this `up` would
// start it differently or replaces its data.
Result<void> settle_leftovers(const UpArguments& arguments, const UpPlan& plan) {
    const auto before = machine::read_setup(plan.layout.setup()).value_or(std::nullopt);
    const auto of_etcd = [](const machine::Setup& setup) {
        return std::tie(setup.etcd, setup.tls, setup.port_base, setup.choices.etcd_arguments,
                        setup.choices.snapshot_count, setup.choices.quota);
    };
    if (before && of_etcd(*before) == of_etcd(plan.setup) && arguments.from.place.empty())
        return end_leftover_agents(plan.layout);
    if (QUORATE_TRY(end_leftovers(plan.layout)))
        std::cout << "stopped the etcd that was still running, because its settings change"
                  << std::endl;
    return {};
}

// Also takes the ports of surplus replicas, which run until their members are removed.
Result<void> check_all_ports(const UpPlan& plan, PortClaims& claims) {
    const std::uint32_t replicas = plan.desired.replicas;
    for (std::uint32_t i = 0; replicas > 0 && i < limits::replicas_max; ++i)
        if ((i < replicas || is_still_member(plan.layout, Ordinal{i})) &&
            !process::running_process(plan.layout.etcd_pid(Ordinal{i})))
            QUORATE_TRY(check_ports_of(plan.setup, Ordinal{i}, &claims));
    return {};
}

// Without --from.
Result<void> settle_earlier_beginning(const UpArguments& arguments, const machine::Layout& layout) {
    const machine::Beginning beginning = beginning_in(layout);
    if (beginning == machine::Beginning::none) return {};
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

// `undo`: deletes what this command has created; empty if the directory held something before.
Result<void> settle_with_snapshot(const UpArguments& arguments, const UpPlan& plan,
                                  const std::function<void()>& undo) {
    const machine::Layout& layout = plan.layout;
    // Until a restore has succeeded, no later `up` may begin with an empty cluster. That later one
    // must also know that the CA is not the one that clients have.
    const std::filesystem::path new_ca = layout.cluster() / "ca-is-new";
    auto written = announce_beginning(layout);
    if (written && !present(layout.pki() / "ca.crt")) written = replace_file(new_ca, "");
    if (written) written = settle(plan);
    if (!written) return written;
    std::error_code error;
    const auto name = stage_beginning(layout, source_of_from(arguments, layout), warn);
    if (name) {
        std::cout << "starting with the data from " << *name << std::endl;
        print_what_was_not_restored(plan, arguments.from, std::filesystem::remove(new_ca, error));
        return {};
    }
    if (undo && name.error().cause == FailureCause::needs_consent) {
        // All in the directory is of this command, which is to change nothing.
        for (const std::string& made : names_in(layout.root()).value_or(std::vector<std::string>()))
            std::filesystem::remove_all(layout.root() / made, error);
        undo();
    } else {
        // A setting of this command, such as a small quota, may be the cause.
        machine::Setup setup = plan.setup;
        setup.assigned = plan.assigned_before;
        if (auto put = machine::write_setup(layout.setup(), setup); !put)
            warn(text_of(put.error()));
    }
    return unusable(name.error());
}

Result<void> settle_without_snapshot(const UpArguments& arguments, const UpPlan& plan) {
    QUORATE_TRY(settle(plan));
    return settle_earlier_beginning(arguments, plan.layout);
}

void print_remarks(const UpArguments& arguments, const UpPlan& plan) {
    std::cout << "using etcd " << to_text(plan.etcd_version) << " (" << plan.setup.etcd.string()
              << ")" << std::endl;
    if (plan.backup.is_changed) std::cout << render(plan.backup, plan.layout) << std::flush;
    warn_of_even_count(plan.desired.replicas);
    print_kept_settings(arguments, plan.setup.assigned);
    if (const auto rollout = unfinished_rollout(plan.layout))
        std::cout << "an unfinished operation goes on: " << rollout->title
                  << "; to cancel it: quorate abort" << in_dir(plan.layout) << std::endl;
}

Result<void> up(const UpArguments& arguments) {
    // A reader that ends early, such as `head`, must neither prevent nor end the cluster.
    ::signal(SIGPIPE, SIG_IGN);
    const auto plan = plan_up(arguments);
    if (!plan && plan.error().cause == FailureCause::needs_consent)
        return tl::unexpected(plan.error());
    if (!plan) return failure_of(FailureCause::input, plan.error());
    const machine::Layout& layout = plan->layout;
    std::error_code error;
    const bool was_empty =
        !present(layout.root()) || std::filesystem::is_empty(layout.root(), error);
    std::function<void()> undo;
    QUORATE_TRY(as_input(make_cluster_folder(layout, undo)));
    const auto held = QUORATE_TRY(as_input(lock_for_up(layout)));
    note_pid(held);  // at once: `down` would signal the pid of an earlier run
    QUORATE_TRY(settle_leftovers(arguments, *plan));
    PortClaims claims;
    if (auto free = check_all_ports(*plan, claims); !free) {
        undo();
        return as_input(free);
    }
    QUORATE_TRY(arguments.from.place.empty()
                    ? settle_without_snapshot(arguments, *plan)
                    : settle_with_snapshot(arguments, *plan, was_empty ? undo : nullptr));
    print_remarks(arguments, *plan);
    machine::block_signals();
    const Result<void> ended =
        arguments.detach ? supervise_detached(*plan, held) : supervise_attached(*plan);
    std::cout.clear();  // the result of this verb is the cluster, not its output
    return ended;
}

}  // namespace

void add_up(const Verb& program) {
    auto arguments = std::make_shared<UpArguments>();
    const Verb verb =
        program.add_verb("up", "runs a cluster on this machine, for clients on 127.0.0.1");
    verb.add_option("--replicas", arguments->replicas, "number of replicas, 0 to 9; default: 3");
    // After `quorate down` on a server, `up` must not found a new cluster on its ports.
    arguments->dir = default_dir();
    verb.add_option("--dir", arguments->dir, "directory for all data of the cluster")
        .show_default();
    verb.add_option("--policy", arguments->policy, "parallel (default) or ordered");
    verb.add_option("--etcd", arguments->etcd,
                    "etcd binary, or a bundled release such as 3.7; default: the bundled 3.6, or "
                    "else etcd from PATH");
    verb.add_option("--port-base", arguments->port_base, "first port of replica 0; default: 2379");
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
    verb.runs([arguments] { return up(*arguments); });
}

}  // namespace quorate::cli
