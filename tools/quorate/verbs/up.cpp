// quorate up: makes all checks, then writes the files of the directory, then supervises the agents.
// It changes nothing before all checks have passed.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <functional>
#include <iostream>
#include <optional>
#include <thread>

#include "adapters/base/files.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/record.hpp"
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
#include "adapters/process/etcd_binary.hpp"
#include "adapters/process/log_file.hpp"
#include "adapters/process/recorded_process.hpp"
#include "core/base/limits.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/checks.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/live.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr std::uint32_t default_replicas = 3;

// The arguments as given. What is missing keeps its earlier value in this directory, or gets the
// default.
struct UpArguments {
    std::optional<std::int64_t> replicas;
    std::string dir = default_dir();
    std::optional<std::string> policy;
    std::string etcd;
    std::optional<std::int64_t> port_base;
    bool detach = false;
    bool no_tls = false;
    std::vector<std::string> set;
    std::vector<std::string> unset;
    std::string backup;
    Source from;
    MomentArguments moment;
    bool begins_empty = false;
};

struct Plan {
    machine::Layout layout;
    machine::Setup setup;
    Desired desired;
    machine::Assignments assigned_before = {};
    machine::BackupPlan backup = {};
};

// The backup is kept apart from the other settings (backup_setup.hpp), so it leaves `choices`.
Result<machine::BackupPlan> settle_backup(const std::string& wanted, const machine::Layout& layout,
                                          const std::optional<machine::Setup>& before,
                                          agent::Choices& choices) {
    if (!wanted.empty()) choices.backup_store = wanted;
    machine::BackupChange change = machine::backup_change_of(choices);
    change.tolerates_outage = true;
    for (std::string* setting :
         {&choices.backup_store, &choices.backup_schedule, &choices.backup_keep,
          &choices.backup_drill, &choices.backup_encrypt_to})
        setting->clear();
    return plan_backup(
        layout, change, warn,
        before ? machine::backup_change_of(before->choices) : machine::BackupChange());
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

Result<agent::Choices> choices_of(const machine::Assignments& assigned,
                                  const machine::Layout& layout) {
    agent::Choices choices;
    if (auto read = agent::set_from_yaml(choices, layout.config()); !read)
        return tl::unexpected(read.error());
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

// When cluster/setup.json is lost, only the ports are known. Settings that were given with --set
// are lost.
Result<std::optional<machine::Setup>> former_setup(const machine::Layout& layout) {
    auto setup = machine::read_setup(layout.setup());
    if (!setup || *setup) return setup;
    const auto known = former_addresses(layout);
    if (!known) return std::optional<machine::Setup>();
    warn(layout.setup().string() + " is missing; using the cluster's previous ports, starting at " +
         std::to_string(known->port_base) + ", and the settings in quorate.yaml");
    machine::Setup found;
    found.tls = known->tls;
    found.port_base = known->port_base;
    return std::optional(found);
}

Result<Desired> desired_of(const UpArguments& arguments, const machine::Layout& layout) {
    Desired desired{default_replicas, PodManagement::parallel};
    auto before = machine::read_desired(layout.desired());
    if (!before) return tl::unexpected(before.error());
    if (*before)
        desired = **before;
    else if (const auto known = former_addresses(layout))
        desired.replicas = known->replicas;
    if (arguments.replicas) desired.replicas = static_cast<std::uint32_t>(*arguments.replicas);
    if (arguments.policy && *arguments.policy != "ordered" && *arguments.policy != "parallel")
        return refused("\"" + *arguments.policy + "\" is neither ordered nor parallel", "--policy");
    if (arguments.policy)
        desired.policy =
            *arguments.policy == "ordered" ? PodManagement::ordered : PodManagement::parallel;
    return desired;
}

// --from, with what is left of a cluster that has lost its volumes.
Source source_of_from(const UpArguments& arguments, const machine::Layout& layout) {
    Source source = arguments.from;
    source.spool = layout.spool();
    source.asker = former_owner(layout);
    source.moment = moment_of(arguments.moment).value_or(backup::Moment{});
    for (source.workplace = layout.root(); !present(source.workplace);)
        source.workplace = source.workplace.parent_path();
    return source;
}

// Where a machine was lost, a script starts the new one with the old command.
Result<void> check_empty_beginning(const UpArguments& arguments, const Plan& plan) {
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

Result<void> check_beginning(const UpArguments& arguments, const Plan& plan) {
    if (arguments.from.place.empty()) {
        const machine::Beginning beginning = beginning_in(plan.layout);
        if (beginning == machine::Beginning::none) return check_empty_beginning(arguments, plan);
        if (beginning != machine::Beginning::incomplete || arguments.begins_empty) return {};
        return refused(
            "an earlier attempt to create the cluster from a snapshot was interrupted; retry with "
            "--from, or begin without data with --begin-empty",
            plan.layout.root());
    }
    if (plan.desired.replicas == 0)
        return refused("needs at least one replica; add --replicas 3", "--from");
    if (const auto moment = moment_of(arguments.moment); !moment)
        return tl::unexpected(moment.error());
    Source source = source_of_from(arguments, plan.layout);
    source.quota = agent::quota_in_force(agent::extra_arguments_of(plan.setup.choices));
    const auto size = check_source(source, warn);
    if (!size) return tl::unexpected(size.error());
    if (auto room = check_room(plan.layout.replica(Ordinal{0}), size->value); !room) return room;
    return check_volumes_are_empty(plan.layout);
}

// A rolling restart goes on after `up`, and would override a third value of what it changes.
Result<void> check_beside_rollout(const Plan& plan, const machine::Setup& before) {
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

// Makes all checks that are possible while another `up` may still run in the directory.
Result<Plan> plan(const UpArguments& arguments) {
    Plan plan{home_at(arguments.dir), {}, {}};
    if (arguments.replicas)
        if (auto fine = check_replicas(*arguments.replicas); !fine)
            return tl::unexpected(fine.error());
    if (arguments.port_base)
        if (auto fine = check_port_base(*arguments.port_base); !fine)
            return tl::unexpected(fine.error());
    if (auto owned = must_own(plan.layout); !owned) return tl::unexpected(owned.error());
    if (auto fine = check_directory(plan.layout, arguments.port_base.has_value()); !fine)
        return tl::unexpected(fine.error());
    if (const auto pid = running_up(plan.layout))
        return refused("is in use by a running quorate up (pid " + std::to_string(*pid) +
                           "); stop it with quorate down" + in_dir(plan.layout) +
                           ", or change its size with quorate scale",
                       plan.layout.root());
    auto before = former_setup(plan.layout);
    if (!before) return tl::unexpected(before.error());
    plan.setup.tls = !arguments.no_tls;
    plan.setup.port_base = static_cast<std::uint16_t>(arguments.port_base.value_or(2379));
    if (*before)
        if (auto stays = keep_what_stays(arguments, **before, plan.setup); !stays)
            return tl::unexpected(stays.error());
    if (*before) plan.assigned_before = (*before)->assigned;
    auto assigned = assignments_of(arguments, plan.assigned_before);
    if (!assigned) return tl::unexpected(assigned.error());
    auto choices = choices_of(*assigned, plan.layout);
    if (!choices) return tl::unexpected(choices.error());
    QUORATE_TRY(
        machine::check_quota_is_named_once(*machine::parse_assignments(arguments.set), *choices));
    plan.setup.choices = *choices;
    // The settings of the backup stay wherever they came from (settle_backup).
    std::erase_if(*assigned, [](const auto& one) { return one.first.starts_with("backup_"); });
    plan.setup.assigned = *assigned;
    auto backup = settle_backup(arguments.backup, plan.layout, *before, plan.setup.choices);
    if (!backup) return tl::unexpected(backup.error());
    plan.backup = std::move(*backup);
    if (const agent::BackupSettings& settings = plan.backup.settings;
        !arguments.from.private_key.empty() && settings.enabled && settings.encrypt_to.empty())
        return refused(
            "the data comes from an encrypted backup, and the new backup would be plain; add --set "
            "backup_encrypt_to=PUBLIC-KEY, or --set backup_encrypt_to=none",
            "--identity");
    use_remembered_variables(plan.layout, arguments.from.place);
    auto desired = desired_of(arguments, plan.layout);
    if (!desired) return tl::unexpected(desired.error());
    plan.desired = *desired;
    // Uses the same etcd as last time while that exists: data must never go back to an older one.
    std::string named = arguments.etcd;
    if (named.empty() && *before && std::filesystem::exists((*before)->etcd))
        named = (*before)->etcd.string();
    auto etcd = process::find_etcd(named);
    if (!etcd) return tl::unexpected(etcd.error());
    if (auto fine = try_arguments(*etcd, plan.setup.choices.etcd_arguments); !fine)
        return tl::unexpected(fine.error());
    plan.setup.etcd = etcd->path;
    if (arguments.etcd.empty() && *before) plan.setup.etcd_of = (*before)->etcd_of;
    if (*before) QUORATE_TRY(check_beside_rollout(plan, **before));
    if (auto fine = check_space(plan.layout, plan.desired.replicas); !fine)
        return tl::unexpected(fine.error());
    if (auto fine = check_beginning(arguments, plan); !fine) return tl::unexpected(fine.error());
    return plan;
}

// Other verbs hold the lock for a moment, to see whether an `up` runs; an `up` holds it until it
// ends.
Result<machine::FileLock> lock(const machine::Layout& layout) {
    for (int attempt = 0; attempt < 20; ++attempt) {
        auto held = machine::FileLock::attempt(layout.up_lock());
        if (held || (attempt == 19)) return held;
        std::this_thread::sleep_for(std::chrono::milliseconds(25));
    }
    return refused("is locked by another process", layout.up_lock());
}

// Also without TLS in etcd, since agents authenticate each other by these certificates.
Result<void> ensure_certificates(const std::filesystem::path& pki) {
    if (auto made = pki::ensure_pki(pki, agent::loopback_names); !made) return made;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const std::string file = "agent-" + std::to_string(i);
        auto made = pki::ensure_certificate(pki, file, peer::agent_name(Ordinal{i}));
        if (!made) return made;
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

Result<void> settle(const Plan& plan) {
    const machine::Layout& layout = plan.layout;
    keep_private(layout);
    if (auto sockets = machine::ensure_socket_directory(layout); !sockets) return sockets;
    if (auto pki = ensure_certificates(layout.pki()); !pki) return pki;
    if (auto saved = save_backup(layout, plan.backup); !saved) return saved;
    if (auto written = machine::write_setup(layout.setup(), plan.setup); !written) return written;
    if (auto written = machine::write_desired(layout.desired(), plan.desired); !written)
        return written;
    return write_client_env(layout, plan.setup, plan.desired.replicas);
}

void note_pid(const machine::FileLock& lock) {
    const std::string text = std::to_string(::getpid()) + "\n";
    if (::ftruncate(lock.descriptor(), 0) != 0 ||
        ::pwrite(lock.descriptor(), text.data(), text.size(), 0) < 0)
        warn(
            "the pid could not be written to the lock file; quorate down will not find this "
            "process");
}

void supervise(const Plan& plan, const std::function<void(const std::string&)>& print_line,
               const std::function<void()>& started) {
    machine::Supervisor supervisor(plan.layout, plan.setup,
                                   {print_line,
                                    [&](std::uint32_t replicas) {
                                        const auto done =
                                            write_client_env(plan.layout, plan.setup, replicas);
                                        if (!done) print_line(text_of(done.error()));
                                    },
                                    started});
    supervisor.run();
}

void say_how_to_go_on(const Plan& plan) {
    const std::string dir = in_dir(plan.layout);
    std::cout << "quorate is running " << plan.desired.replicas
              << (plan.desired.replicas == 1 ? " replica in " : " replicas in ")
              << plan.layout.root().string() << "\n  quorate wait --for steady" << dir
              << "\n  quorate status" << dir << "\n  . "
              << as_word(plan.layout.client_env().string()) << "; etcdctl member list"
              << "\n  quorate down" << dir << std::endl;
}

// A store holds the data of a cluster, but neither its settings nor its CA.
void say_what_was_not_restored(const Plan& plan, const Source& source, bool has_new_ca) {
    const std::string& from = source.place;
    if (has_new_ca && plan.setup.tls)
        std::cout << "the CA is new, so every client needs the new certificates in "
                  << plan.layout.pki().string() << std::endl;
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

// The child continues without a terminal; the parent waits until the first agents have started.
Exit detached(const Plan& plan, const machine::FileLock& lock) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return fail(Exit::failed, "cannot create a pipe");
    const pid_t pid = ::fork();
    if (pid < 0) return fail(Exit::failed, "cannot start a process in the background");
    if (pid > 0) {
        ::close(ends[1]);
        char word = 0;
        const bool started = ::read(ends[0], &word, 1) == 1;
        if (!started)
            return fail(
                Exit::failed,
                "the background process exited before starting the agents; the reason is in " +
                    plan.layout.up_log().string());
        say_how_to_go_on(plan);
        return Exit::ok;
    }
    ::setsid();
    const int null = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    const int errors = ::open(plan.layout.up_log().c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    ::dup2(null, STDIN_FILENO);
    ::dup2(errors, STDOUT_FILENO);
    ::dup2(errors, STDERR_FILENO);
    ::close(ends[0]);
    note_pid(lock);
    process::LogFile log(plan.layout.up_log(), process::kLogMax);
    supervise(
        plan,
        [&](const std::string& line) {
            char stamp[40];
            const std::time_t now = std::time(nullptr);
            std::tm parts{};
            ::gmtime_r(&now, &parts);
            std::strftime(stamp, sizeof stamp, "%Y-%m-%dT%H:%M:%SZ ", &parts);
            log.append(stamp + line + "\n");
        },
        [&] {
            if (::write(ends[1], "+", 1) < 0)
                warn("the command that started this background process has exited");
        });
    return Exit::ok;
}

Exit attached(const Plan& plan) {
    Live live(plan.layout);
    supervise(
        plan, [&](const std::string& line) { live.print_line(line); }, [] {});
    return Exit::ok;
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
Result<void> settle_leftovers(const UpArguments& arguments, const Plan& plan) {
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
Result<void> check_all_ports(const Plan& plan, PortClaims& claims) {
    const std::uint32_t replicas = plan.desired.replicas;
    for (std::uint32_t i = 0; replicas > 0 && i < limits::replicas_max; ++i)
        if ((i < replicas || is_still_member(plan.layout, Ordinal{i})) &&
            !process::running_process(plan.layout.etcd_pid(Ordinal{i})))
            if (auto free = check_ports_of(plan.setup, Ordinal{i}, &claims); !free) return free;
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

Exit up(const UpArguments& arguments) {
    const auto planned = plan(arguments);
    if (!planned) return fail(exit_of(planned.error(), Exit::usage), planned.error());
    const machine::Layout& layout = planned->layout;
    const std::uint32_t replicas = planned->desired.replicas;
    std::error_code error;
    const bool was_empty =
        !present(layout.root()) || std::filesystem::is_empty(layout.root(), error);
    std::function<void()> undo;
    if (auto made = make_cluster_folder(layout, undo); !made)
        return fail(Exit::usage, made.error());
    const auto held = lock(layout);
    if (!held) return fail(Exit::usage, held.error());
    note_pid(*held);  // at once: `down` would signal the pid of an earlier run
    if (auto ended = settle_leftovers(arguments, *planned); !ended)
        return fail(Exit::failed, ended.error());
    PortClaims claims;
    if (auto free = check_all_ports(*planned, claims); !free) {
        undo();
        return fail(Exit::usage, free.error());
    }
    // Until a restore has succeeded, no later `up` may begin with an empty cluster. That later one
    // must also know that the CA is not the one that clients have.
    const std::filesystem::path new_ca = layout.cluster() / "ca-is-new";
    if (!arguments.from.place.empty()) {
        auto noted = announce_beginning(layout);
        if (noted && !present(layout.pki() / "ca.crt")) noted = replace_file(new_ca, "");
        if (!noted) return fail(Exit::failed, noted.error());
    }
    if (auto saved = settle(*planned); !saved) return fail(Exit::failed, saved.error());
    if (!arguments.from.place.empty()) {
        const auto name = stage_beginning(layout, source_of_from(arguments, layout), warn);
        if (!name && was_empty && lacks_consent(name.error())) {
            // All in the directory is of this command, which is to change nothing.
            for (const std::string& made :
                 names_in(layout.root()).value_or(std::vector<std::string>()))
                std::filesystem::remove_all(layout.root() / made, error);
            undo();
            return unusable(name.error());
        }
        if (!name) {
            // A setting of this command, such as a small quota, may be the cause.
            machine::Setup setup = planned->setup;
            setup.assigned = planned->assigned_before;
            if (auto put = machine::write_setup(layout.setup(), setup); !put)
                warn(text_of(put.error()));
            return unusable(name.error());
        }
        std::cout << "starting with the data from " << *name << std::endl;
        say_what_was_not_restored(*planned, arguments.from, std::filesystem::remove(new_ca, error));
    } else if (auto settled = settle_earlier_beginning(arguments, layout); !settled) {
        return fail(Exit::failed, settled.error());
    }
    if (planned->backup.is_changed) std::cout << render(planned->backup, layout) << std::flush;
    if (replicas > 0 && replicas % 2 == 0)
        warn(std::to_string(replicas) + " replicas tolerate no more failures than a cluster of " +
             std::to_string(replicas - 1) + "; an odd number is better");
    print_kept_settings(arguments, planned->setup.assigned);
    if (const auto rollout = unfinished_rollout(layout))
        std::cout << "an unfinished operation goes on: " << rollout->title
                  << "; to cancel it: quorate abort" << in_dir(layout) << std::endl;
    machine::block_signals();
    return arguments.detach ? detached(*planned, *held) : attached(*planned);
}

}  // namespace

void add_up(const Verb& program) {
    auto arguments = std::make_shared<UpArguments>();
    const Verb verb = program.add_verb("up", "runs a cluster on this machine");
    verb.add_option("--replicas", arguments->replicas, "number of replicas, 0 to 9; default: 3");
    verb.add_option("--dir", arguments->dir, "directory for all data of the cluster")
        .show_default();
    verb.add_option("--policy", arguments->policy, "parallel (default) or ordered");
    verb.add_option("--etcd", arguments->etcd,
                    "etcd binary; default: etcd from PATH, or else the bundled etcd");
    verb.add_option("--port-base", arguments->port_base, "first port of replica 0; default: 2379");
    verb.add_option("--from", arguments->from.place,
                    "create the cluster from this snapshot store or snapshot file");
    verb.add_option("--snapshot", arguments->from.name,
                    "snapshot in the store; default: the newest")
        .needs("--from");
    add_give_up(verb, arguments->from.give_up).needs("--from");
    add_source_options(verb, arguments->from, arguments->moment, "--to", "--from");
    verb.add_flag("--begin-empty", arguments->begins_empty,
                  "create an empty cluster although its backup store has another cluster's data")
        .excludes({"--from"});
    verb.add_option("--backup", arguments->backup,
                    "back up continuously to file:///path, s3://bucket/prefix, "
                    "oci://registry/repository or rclone:REMOTE:path; none turns it off");
    verb.add_flag("--detach", arguments->detach, "run in the background");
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
