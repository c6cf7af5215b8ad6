// quorate backup: turns the cluster's backup on, changes it and turns it off. The agents notice
// the new settings within a second, and no member stops.
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/random.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/json/field.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/encryption.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr Span first_backup_wait = seconds(10);  // enough for a small database

struct BackupArguments {
    std::string dir = default_dir();
    machine::BackupChange change;
    bool snapshots_only = false;
    bool continuous = false;
    bool begins_empty = false;
    bool is_second = false;
    bool with_identity = false;
    bool without_identity = false;
};

// The next `up` applies quorate.yaml again, and would undo the change without a word.
Result<void> check_against_config(const machine::Layout& layout,
                                  const machine::BackupChange& change) {
    agent::Choices choices;
    QUORATE_TRY(agent::set_from_yaml(choices, layout.config()));
    const machine::BackupChange file = machine::backup_change_of(choices);
    const auto differs = [](const auto& one, const auto& other) {
        return !one.empty() && !other.empty() && one != other;
    };
    const bool switches = file.enabled && file.enabled != change.enabled;
    const std::pair<const char*, bool> conflicts[] = {
        {"backup_store", switches || differs(file.store, change.store)},
        {"backup_schedule", differs(file.schedule, change.schedule)},
        {"backup_keep", differs(file.keep, change.keep)},
        {"backup_drill", differs(file.drill, change.drill)},
        {"backup_encrypt_to", differs(file.encrypt_to, change.encrypt_to)}};
    for (const auto& [key, conflict] : conflicts)
        if (conflict)
            return refused("sets " + std::string(key) +
                               ", so the next quorate up would undo this change; remove or change "
                               "that line, and repeat this command",
                           layout.config());
    return {};
}

Result<void> check_backup_home(const machine::Layout& layout, const machine::BackupChange& change) {
    QUORATE_TRY(must_not_be_in_a_pod(layout, "set quorate.backup with helm upgrade"));
    QUORATE_TRY(must_be_home(layout));
    QUORATE_TRY(must_own(layout));
    if (!layout.is_of_up()) QUORATE_TRY(must_run(layout));
    if (change.slot == agent::BackupSlot::second) return {};  // quorate.yaml has no key for it
    return check_against_config(layout, change);
}

// A machine was lost, and a script sets up the new one as it did the old one.
Result<void> check_not_empty_beside(const machine::Layout& layout,
                                    const machine::BackupPlan& plan) {
    const auto has_data = [](const MemberReport& member) { return member.revision > Revision{1}; };
    const ClusterStatus status = QUORATE_TRY(ServerRemote(layout).status());
    if (std::ranges::any_of(status.members, has_data)) return {};
    const bool is_known = std::ranges::any_of(status.members, agent::serves_clients);
    const ScopedVariables variables = with_variables_of(plan);
    return agent::check_new_cluster_beside(
        plan.settings.store,
        std::string(is_known ? "" : "if it has data, repeat this when it serves; ") +
            "to restore the backup, run quorate restore plan " + as_word(plan.settings.store) +
            in_dir(layout) + "; to back up this cluster beside it, add --begin-empty",
        status.lineage);
}

// A script goes on at once, and what it deletes before the first snapshot is in no backup.
bool await_first_backup(const machine::Layout& layout, const std::string& store) {
    const auto target = std::make_unique<ServerRemote>(layout);
    return Polling(first_backup_wait, milliseconds(200)).until([&] {
        const auto status = target->status();
        const auto has_one = [&](const agent::BackupReport& backup) {
            return backup.store == store && backup.progress.stored_until != Instant{};
        };
        return status &&
               (has_one(status->backup) || std::ranges::any_of(status->backup.second, has_one));
    });
}

// The setting backup_encrypt_to is the option --encrypt-to here.
Failure naming_the_option(Failure failure) {
    for (const std::string name : {"schedule", "keep", "drill", "encrypt_to"})
        if (failure.where == "backup_" + name) {
            failure.where = "--" + name;
            std::ranges::replace(failure.where, '_', '-');
        }
    return failure;
}

std::string without_file_scheme(const std::string& store) {
    return store.starts_with("file://") ? store.substr(7) : store;
}

// Under sudo this command has become the user of the service, which a person does not expect.
std::string advice_on_folder(const machine::Layout& layout, const std::string& store,
                             const Failure& failure) {
    const std::string folder = without_file_scheme(store);
    const passwd* user = ::getpwuid(::geteuid());
    if (!is_installed(layout) || !folder.starts_with('/') || !failure.where.starts_with(folder) ||
        user == nullptr || ::eaccess(folder.c_str(), W_OK) == 0)
        return {};
    const std::string need = ". The user of the service must be able to write there";
    const std::string install = ": sudo install -d -o " + as_word(user->pw_name) + " ";
    std::error_code error;
    if (!std::filesystem::exists(folder, error) && !error) return need + install + as_word(folder);
    // That command would give away a folder that others may use, such as /var/backups.
    return need + "; make a folder for it, and name that as the store" + install +
           as_word((std::filesystem::path(folder) / "quorate").string());
}

// The leader's server writes the backup, so a folder that each server has by itself would get a
// part of it.
Result<void> check_folder_is_shared(const machine::Layout& layout, const std::string& folder) {
    const ServerRemote cluster(layout);
    std::vector<Replica> others = cluster.replicas();
    std::erase_if(others, [&](const Replica& one) { return cluster.is_here(one.ordinal); });
    if (others.empty()) return {};
    const questions::FindProbe question{folder, random_number()};
    const Scratch probe(question.file());
    QUORATE_TRY(replace_file(probe.path(), "written by quorate backup enable\n"));
    for (const auto& [server, found] : ask_each(cluster, others, question)) {
        if (!found)
            return failure_of(found.error().cause,
                              "is not known to be shared with " + server.name + " (" +
                                  text_of(found.error()) +
                                  "); repeat this when that server answers",
                              folder);
        if (!*found)
            return bad_input(server.name +
                                 " cannot read a file that this server has just written there; "
                                 "mount one shared disk there on every server, or use a remote "
                                 "store such as s3://bucket/prefix",
                             folder);
    }
    return {};
}

Result<Outcome> change_backup(const BackupArguments& arguments, machine::BackupChange change) {
    if (arguments.is_second) change.slot = agent::BackupSlot::second;
    const machine::Layout layout = home_at(arguments.dir);
    QUORATE_TRY(as_input(check_backup_home(layout, change)));
    const auto plan = plan_backup(layout, change, warn);
    if (!plan)
        return bad_input(text_of(naming_the_option(plan.error())) +
                         advice_on_folder(layout, change.store, plan.error()));
    if (plan->is_other_store && !arguments.begins_empty)
        QUORATE_TRY(as_input(check_not_empty_beside(layout, *plan)));
    const std::string& store = plan->settings.store;
    const std::string folder = without_file_scheme(store);
    if (plan->settings.enabled) QUORATE_TRY(check_service_can_write(layout, folder));
    if (!layout.is_of_up() && plan->begins && folder.starts_with('/'))
        QUORATE_TRY(check_folder_is_shared(layout, folder));
    bool is_new = false;
    QUORATE_TRY(ServerRemote(layout).change_config([&](machine::SharedConfig& config, const auto&) {
        const machine::SharedConfig before = config;
        save_backup(config, *plan);
        is_new |= config != before;
        return Result<void>();
    }));
    std::cout << render(*plan, layout) << std::flush;
    if (plan->settings.enabled && !must_run(layout))
        std::cout << "it begins with the next: quorate up" << in_dir(layout) << "\n";
    else if (plan->settings.enabled)
        std::cout << (await_first_backup(layout, store) ? "the store has a backup"
                                                        : "no snapshot is stored yet")
                  << "; to see how far it is: quorate status" << in_dir(layout) << "\n";
    else if (!plan->settings.store.empty())
        std::cout << "what is in " << plan->settings.store
                  << " stays; to go on with the same settings: "
                  << machine::backup_command("enable", change.slot) << in_dir(layout) << "\n";
    std::cout << std::flush;
    return Outcome{is_new}.with("enabled", plan->settings.enabled).with("store", store);
}

}  // namespace

Verb add_backup(const Verb& program) {
    auto arguments = std::make_shared<BackupArguments>();
    machine::BackupChange& change = arguments->change;
    const Verb verb =
        program.add_verb("backup", "turns the continuous backup on or off, and manages snapshots");
    const Verb enable = verb.add_verb(
        "enable", "turns the backup on, or changes it; what is not given stays as it was");
    enable.add_option("store", change.store,
                      "file:///path, s3://bucket/prefix, oci://registry/repository or "
                      "rclone:REMOTE:path; default: the last one");
    enable.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    enable.add_flag("--second", arguments->is_second,
                    "set up or change the backup to a second store, which runs beside the first; "
                    "it gets the keys of the first unless you give others");
    enable.add_option("--schedule", change.schedule,
                      "when to take a snapshot: an interval (6h) or a cron schedule (@daily)");
    enable.add_option("--keep", change.keep,
                      "retention rules, such as last=3,daily=7; none keeps all snapshots");
    enable
        .add_option("--encrypt-to", change.encrypt_to,
                    "public key (age or SSH) to encrypt with; repeatable; a remote store needs "
                    "one, or none for plain text")
        .one_value_each_time();
    enable.add_option("--drill", change.drill,
                      "when to test-restore the newest snapshot, such as 7d; none ends the drills");
    enable.add_flag("--snapshots-only", arguments->snapshots_only,
                    "take the scheduled snapshots, and do not save the changes between them");
    enable.add_flag("--continuous", arguments->continuous, "save every change; the default")
        .excludes({"--snapshots-only"});
    enable.add_flag("--with-identity", arguments->with_identity,
                    "also store the CA and the settings, so that --from founds a cluster that the "
                    "same clients accept; the default with encryption");
    enable
        .add_flag("--without-identity", arguments->without_identity,
                  "store neither with later snapshots")
        .excludes({"--with-identity"});
    enable.add_flag("--begin-empty", arguments->begins_empty,
                    "back up an empty cluster although the store has another cluster's data");
    runs_change(enable, [arguments] {
        arguments->change.enabled = true;
        arguments->change.how_to_encrypt = how_to_repeat_encrypted();
        if (arguments->continuous || arguments->snapshots_only)
            arguments->change.continuous = arguments->continuous;
        if (arguments->with_identity || arguments->without_identity)
            arguments->change.with_identity = arguments->with_identity;
        return change_backup(*arguments, arguments->change);
    });
    const Verb disable =
        verb.add_verb("disable", "turns the backup off; its settings and snapshots are kept");
    disable.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    disable.add_flag("--second", arguments->is_second, "turn off the backup to the second store");
    runs_change(disable, [arguments] { return change_backup(*arguments, {.enabled = false}); });
    add_backup_follow(verb);
    add_backup_reach(verb);
    add_internal_backup_verbs(verb);
    return verb;
}

}  // namespace quorate::cli
