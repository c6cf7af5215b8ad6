#include "adapters/server/directory.hpp"

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/base/reserve.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/set_aside.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/kubeadm/shared_settings.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/server/peers/hosts_file.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "core/base/limits.hpp"

namespace quorate::servers {
namespace {

std::filesystem::path removal_mark(const machine::Layout& layout) {
    return layout.root() / "removed";
}

// The entries that belong to one server, and go with it.
Result<std::vector<std::string>> entries_of_server(const machine::Layout& layout) {
    std::vector<std::string> names = QUORATE_TRY(names_in(layout.root()));
    std::erase_if(names, [&](const std::string& name) {
        const std::filesystem::path path = layout.root() / name;
        return path == removal_mark(layout) || path == former_servers(layout) ||
               path == own_hosts_file(layout) || path == nsswitch_beside(own_hosts_file(layout)) ||
               path == reserve_in(layout.root()) || path == layout.paused() ||
               name.find(".scratch.") != std::string::npos;
    });
    return names;
}

// Under `up` a person may give a volume, or its etcd, a disk of its own before the first start.
bool has_own_disk(const machine::Layout& layout, const std::filesystem::path& volume) {
    std::error_code unreadable;
    return !on_one_mount(layout.root(), volume) || !on_one_mount(layout.root(), volume / "etcd") ||
           std::filesystem::is_symlink(volume / "etcd", unreadable);
}

// It is in the entry that is moved last, so it outlasts a crash among the earlier steps.
std::filesystem::path confirmation_mark(const machine::Layout& layout) {
    return layout.cluster() / "removal-confirmed";
}

// The acceptor has all shared files. It goes first, and a command that is repeated then asks no
// other server with a token that is gone. The CA goes last, since it identifies these secrets.
Result<void> erase_secrets_in(const machine::Layout& layout) {
    const std::filesystem::path before_conversion = layout.cluster() / "format-1";
    for (const std::filesystem::path& path :
         {layout.acceptor(), layout.token(), layout.server_key(), before_conversion,
          kubeadm::settings_file(layout), migration::MigrationFiles(layout.cluster()).request(),
          backup_credentials_directory(layout),
          backup_credentials_directory(layout, agent::BackupSlot::second),
          layout.root() / "clients", layout.pki()}) {
        QUORATE_TRY(remove_tree(path.string() + ".tmp"));  // of an interrupted replace_file()
        QUORATE_TRY(remove_tree(path));
    }
    return {};
}

// The machine may have left the same cluster before, on its own.
Result<void> erase_secrets(const machine::Layout& layout) {
    const auto key_of_ca = [](const machine::Layout& server) {
        return read_file(server.pki() / "ca.key").value_or(std::nullopt);
    };
    const auto key = key_of_ca(layout);
    const std::vector<std::string> names = QUORATE_TRY(names_in(former_servers(layout)));
    for (const std::string& name : names)
        if (const machine::Layout former(former_servers(layout) / name);
            key && key_of_ca(former) == key)
            QUORATE_TRY(erase_secrets_in(former));
    return erase_secrets_in(layout);
}

enum class AsideReason { unfinished, removed };

// The next agent of a volume that stays finds out whether its data is current.
Result<std::filesystem::path> set_entries_aside(const machine::Layout& layout, AsideReason why) {
    const std::string reason = why == AsideReason::removed ? "removed" : "unfinished";
    delete_abandoned_scratch(layout.root());
    QUORATE_TRY(remove_tree(reserve_in(layout.root())));
    if (present(confirmation_mark(layout))) QUORATE_TRY(erase_secrets(layout));
    std::vector<std::string> names = QUORATE_TRY(entries_of_server(layout));
    std::erase_if(names, [&](const std::string& name) {
        return layout.is_of_up() && name.starts_with("replica-") &&
               (why == AsideReason::unfinished || has_own_disk(layout, layout.root() / name));
    });
    if (names.empty()) return std::filesystem::path();
    // The lock is in this one, and keeps other processes away only while they can find it.
    std::stable_partition(names.begin(), names.end(), [&](const std::string& name) {
        return layout.root() / name != layout.cluster();
    });
    const std::filesystem::path folder =
        former_servers(layout) /
        QUORATE_TRY(free_name(former_servers(layout), "", reason, clock::wall()));
    QUORATE_TRY(make_directory(folder));
    for (const std::string& name : names)
        QUORATE_TRY(move_durably(layout.root() / name, folder / name));
    return folder;
}

}  // namespace

Result<DirectorySurvey> survey_directory(const machine::Layout& layout) {
    using enum consensus::DirectoryContent;
    const std::vector<std::string> names = QUORATE_TRY(entries_of_server(layout));
    if (is_marked_as_removed(layout)) return DirectorySurvey{removed_server};
    if (has_server(layout)) return DirectorySurvey{server};
    // A fill_directory() that was interrupted leaves these two.
    for (const std::string& name : names)
        if (name != "pki" && name != "backup") return DirectorySurvey{other, name};
    return DirectorySurvey{nothing};
}

std::filesystem::path former_servers(const machine::Layout& layout) {
    return layout.root() / "set-aside";
}

std::filesystem::path own_hosts_file(const machine::Layout& layout) {
    return layout.root() / "hosts";
}

Result<void> fill_directory(const machine::Layout& layout, const WriteDirectory& fill) {
    if (!present(layout.root())) QUORATE_TRY(make_directory(layout.root()));
    const Scratch scratch(scratch_path(layout.root(), "server"));
    const machine::Layout filled(scratch.path());
    QUORATE_TRY(make_directory(filled.cluster()));
    QUORATE_TRY(fill(filled));

    QUORATE_TRY(set_entries_aside(layout, AsideReason::unfinished));
    QUORATE_TRY(unmark(layout));
    for (const char* name : {"pki", "backup", "cluster"})
        if (present(scratch / name))
            QUORATE_TRY(move_durably(scratch / name, layout.root() / name));
    return {};
}

Result<void> confirm_removal(const machine::Layout& layout) {
    if (present(confirmation_mark(layout))) return {};
    return replace_file(
        confirmation_mark(layout),
        "The cluster has gone on without this server, so its secrets are erased.\n");
}

bool keeps_former_secrets(const machine::Layout& layout) {
    const auto names = names_in(former_servers(layout)).value_or(std::vector<std::string>());
    return std::ranges::any_of(names, [&](const std::string& name) {
        return present(machine::Layout(former_servers(layout) / name).pki());
    });
}

Result<void> mark_as_removed(const machine::Layout& layout) {
    return replace_file(removal_mark(layout),
                        "This server was removed from its cluster. Its data is in set-aside.\n");
}

bool is_marked_as_removed(const machine::Layout& layout) {
    std::error_code unreadable;
    return std::filesystem::exists(removal_mark(layout), unreadable);
}

std::filesystem::path files_of_removed_server(const machine::Layout& layout) {
    auto folders = names_in(former_servers(layout)).value_or(std::vector<std::string>());
    std::erase_if(folders, [](const std::string& name) { return !name.contains("-removed"); });
    if (folders.empty() || present(layout.cluster())) return layout.root();
    return former_servers(layout) / std::ranges::max(folders);
}

Result<void> unmark(const machine::Layout& layout) { return remove_tree(removal_mark(layout)); }

Result<std::filesystem::path> set_stopped_server_aside(const machine::Layout& layout) {
    if (!present(layout.cluster())) return set_entries_aside(layout, AsideReason::removed);
    const machine::FileLock lock = QUORATE_TRY(machine::FileLock::attempt(layout.run_lock()));
    return set_server_aside(layout, lock);
}

Result<std::filesystem::path> set_server_aside(const machine::Layout& layout,
                                               const machine::FileLock&) {
    if (const auto server = read_local_server(layout)) {
        QUORATE_TRY(forget_membership(server->options.config_dir));
        QUORATE_TRY(end_leftovers(layout));
    }
    return set_entries_aside(layout, AsideReason::removed);
}

Result<void> end_leftover_agents(const machine::Layout& layout) {
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        QUORATE_TRY(process::stop_leftover(layout.agent_pid(replica), Span{}));
    return {};
}

Result<bool> end_leftovers(const machine::Layout& layout) {
    QUORATE_TRY(end_leftover_agents(layout));
    bool etcd_ran = false;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        etcd_ran |=
            QUORATE_TRY(process::stop_leftover(layout.etcd_pid(replica), Policy{}.stop_grace));
    return etcd_ran;
}

}  // namespace quorate::servers
