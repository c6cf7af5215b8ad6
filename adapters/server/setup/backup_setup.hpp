// The backup of a cluster of servers, as `quorate backup` and `quorate up` change it. Each server D
// has a copy of its settings and credentials in D/backup.
//
//     const auto plan = plan_backup(layout, {.enabled = true, .store = "s3://backups/a"}, warn);
//     if (plan) save_backup(config, *plan);
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/environment.hpp"
#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/config/backup_settings.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/machine/layout.hpp"

namespace quorate::machine {

struct SharedConfig;

std::filesystem::path backup_settings_file(const Layout& layout,
                                           agent::BackupSlot slot = agent::BackupSlot::first);
std::filesystem::path backup_credentials_directory(
    const Layout& layout, agent::BackupSlot slot = agent::BackupSlot::first);

// "quorate backup enable", with the option that chooses this backup.
std::string backup_command(const std::string& verb, agent::BackupSlot slot);

// The backup that D remembers with this store, on or off. nullopt: there is none.
struct RememberedBackup {
    agent::BackupSlot slot;
    agent::BackupSettings settings;
};
std::optional<RememberedBackup> backup_with_store(const Layout& layout, const std::string& place);

// What a person asked for. Whatever is empty stays as it was; the word "none" clears it.
struct BackupChange {
    std::optional<bool> enabled = {};
    std::string store = {};
    std::optional<bool> continuous = {};
    std::string schedule = {};
    std::string keep = {};
    std::string drill = {};
    std::vector<std::string> encrypt_to = {};
    std::optional<bool> with_identity = {};
    // A store that is already in use may be away: that must not keep the cluster from starting.
    bool tolerates_outage = false;
    std::string how_to_encrypt = {};  // ends the refusal of a remote store without a key
    agent::BackupSlot slot = agent::BackupSlot::first;
};

// The change that the settings backup_* ask for.
BackupChange backup_change_of(const agent::Choices& choices);

struct BackupPlan {
    agent::BackupSettings settings = {};
    agent::Variables credentials = {};
    bool is_changed = false;
    bool is_other_store = false;    // than the one that D remembers
    bool begins = false;            // the backup was off, or went to another store
    bool spares_snapshots = false;  // that the store has of this cluster, so nothing is pruned
    agent::BackupSlot slot = agent::BackupSlot::first;
    std::string store_beside = {};  // of the cluster's other backup; empty: that one is off
};

// Applies the change to what D remembers, takes the store's variables from this process, and
// checks the result: its values, its keys by encrypting with them, and a new store by writing to
// it. Changes nothing in D.
Result<BackupPlan> plan_backup(const Layout& layout, const BackupChange& change, const Warn& warn);
void save_backup(SharedConfig& config, const BackupPlan& plan);

// Whether a backup with these settings is to hold the CA, unless a person says otherwise. The
// clients of an adopted cluster trust its owner's CA, which Quorate does not have.
bool holds_identity_by_default(const agent::BackupSettings& settings, bool is_adopted);

// The text of the cluster's pki::ClusterIdentity.
Result<std::string> identity_of_server(const Layout& layout);

// For a new cluster that begins with the data from `place`, and has no backup. `private_key`: the
// file that opens that data; may be empty. nullopt: `place` is a file or empty, and no store.
std::optional<agent::BackupSettings> backup_after_restore(const std::string& place,
                                                          const std::string& private_key);

// As BackupSpec::advice.
std::string advice_on_backup(const Layout& layout, const agent::BackupSettings& settings);

// "continuous backup to s3://backups/prod, encrypted; keeps ...", and where its credentials are.
std::string render(const BackupPlan& plan, const Layout& layout);

// If `place` is the store of one of D's backups and this process has no credentials of its own,
// gives it the variables that D remembers. To be called before the process has threads.
void use_remembered_variables(const Layout& layout, const std::string& place);

// This process's environment as NAME=value, without what plan_backup() would remember. The
// variables of Azure and Google stay, and remembered ones of the same name replace them.
std::vector<std::string> environment_without_store_variables();

// The environment of this process names a key, a profile or a role for stores.
bool has_own_store_identity();

// A plan that has only `store`, and the variables of this process that the store needs. They are
// added to the `remembered` ones of the same store, as for a backup.
BackupPlan plan_of_access(const std::string& store, const agent::Variables& remembered);
agent::Variables all_variables_of(const BackupPlan& plan);

// The variables with which the store of this plan is reached, for as long as the result exists.
ScopedVariables with_variables_of(const BackupPlan& plan);

}  // namespace quorate::machine
