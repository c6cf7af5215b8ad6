// The settings of a cluster's backup: a JSON file that every agent reads again while it runs, so
// that a change stops no member. `quorate backup enable` writes it on a machine; in Kubernetes it
// is a key of the chart's ConfigMap. It holds no secret. Those lie in a directory beside it, one
// file for each variable.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"

namespace quorate::agent {

using Variables = std::map<std::string, std::string>;  // of the environment, by name

// A cluster may have two backups. Each has its own file of settings, credentials, queue and
// program, so a release that knows only the first one reads and changes nothing of the second.
enum class BackupSlot : std::uint8_t { first, second };

struct BackupSettings {
    bool enabled = false;  // the other fields are kept while it is off
    std::string store = {};
    bool continuous = true;     // false: only scheduled snapshots
    std::string schedule = {};  // empty: every 24 hours
    std::string keep = {};      // empty: nothing is deleted
    std::string drill = {};     // empty: no drills
    // Public keys. The one word "none" permits plain objects in a remote store, and in one that has
    // encrypted objects. With an empty list, only a backup that was running in plain text goes on.
    std::vector<std::string> encrypt_to = {};
    Variables environment = {};  // what the store needs and is not secret, such as AWS_REGION
    std::string secret = {};     // in Kubernetes: the Secret with the store's credentials
    std::string pod = {};        // in Kubernetes: the Service of a pod that alone reaches the store
    bool with_identity = false;  // each snapshot holds a pki::ClusterIdentity; only with encryption
    std::vector<std::string> kept_secrets = {};  // in Kubernetes: the Secrets that are part of it
    bool without_identity = false;  // a person has said so; encryption then does not add it
    bool keep_by_default = false;   // with an empty `keep`: adapters/backup/default_retention.hpp
    // While the backup is off: the store that the cluster began from, until a person has decided
    // whether the cluster goes on there, and the public keys of that backup. Nothing is written to
    // this store, since the cluster may be a copy.
    std::string former_store = {};
    std::vector<std::string> former_keys = {};
    bool operator==(const BackupSettings&) const = default;
};

bool is_encrypted(const BackupSettings& settings);

// Whether two names mean one store, as file:///backup and /backup/ do.
bool is_same_store(std::string_view one, std::string_view other);

// For a snapshot of the same cluster in `store`. Another store gets only the cluster's keys, and
// its choice about the identity: the consent to plain text was given for one store.
BackupSettings settings_for_store(const BackupSettings& own, const std::string& store);

// Refused: `text` is not such a file. `where` names it in the message.
Result<BackupSettings> parse_backup_settings(std::string_view text, const std::string& where);
std::string settings_text(const BackupSettings& settings);
// nullopt: there is no such file.
Result<std::optional<BackupSettings>> read_backup_settings(const std::filesystem::path& file);

// The variables in a directory of credentials; none if the directory is missing. A directory
// inside it is skipped.
Result<Variables> read_credentials(const std::filesystem::path& directory);
// Makes the directory hold exactly these, with mode 0600. Unchanged files are not written.
Result<void> write_credentials(const std::filesystem::path& directory, const Variables& wanted);

// Whether this variable is part of an S3 key.
bool is_part_of_key(std::string_view name);
// One of Azure's or Google's libraries, which only rclone reads.
bool is_cloud_variable(std::string_view name);
// One that a store reads, such as AWS_REGION or HTTPS_PROXY.
bool is_store_variable(std::string_view name);

// The variables with which a program reaches the store: those of the settings and those in
// `directory`. What a store reads from there by itself, and again when it changes, is left out;
// QUORATE_STORE_SECRETS_DIR names the place.
Result<Variables> store_variables(const BackupSettings& settings,
                                  const std::filesystem::path& directory);

}  // namespace quorate::agent
