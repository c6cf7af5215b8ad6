// What all servers of a cluster have in common, as a value. It is part of the state that they agree
// on, where each part is a named text. A change reads the newest value, edits it, and is written by
// compare-and-swap (adapters/server/shared_files.hpp):
//
//     QUORATE_TRY(change_config([&](SharedConfig& config, const auto&) -> Result<void> {
//         config.token = token;
//         return {};
//     }));
//
// Each server keeps a copy of the texts in its directory, which the other parts of Quorate read.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/config/backup_settings.hpp"
#include "adapters/config/tiebreak_settings.hpp"
#include "adapters/kubeadm/shared_settings.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/server/setup/generations.hpp"

namespace quorate::machine {

struct SharedConfig {
    Setup setup;
    pki::Ca ca;
    std::string name;         // of the cluster
    std::string token;        // the long-lived one; empty: a lock-out has yet to replace it
    std::string tls_names;    // that every server's certificate has, a line each
    std::string signing_key;  // of the backup, as PEM
    std::optional<agent::BackupSettings> backup;
    agent::Variables credentials;  // of the backup's store
    std::optional<agent::BackupSettings> second_backup;
    agent::Variables second_credentials;
    std::map<OperationId, Generation> generations;
    std::vector<ReplicaAddress> adopted;  // empty: the cluster is not an adopted one
    std::optional<migration::MigrationClaim> migration;
    std::optional<kubeadm::SharedSettings> kubeadm;
    agent::TiebreakSettings tiebreak;
    bool operator==(const SharedConfig&) const = default;
};

// `record`: as it was agreed on together with `config`. It may be called more than once.
using ConfigChange =
    std::function<Result<void>(SharedConfig& config, const std::optional<ClusterRecord>& record)>;
// Makes such a change for all servers of a cluster.
using ChangeConfig = std::function<Result<void>(const ConfigChange&)>;

// By name. The name of each text but those of the CA is the path of its copy in a server's
// directory.
using SharedTexts = std::map<std::string, std::string>;

SharedTexts texts_of(const SharedConfig& config);
// Refused: a text is damaged, or of a release with another format.
Result<SharedConfig> config_in(const SharedTexts& texts);
// `texts` with the parts that the change has edited. The names and fields that only a newer release
// knows stay as they are.
Result<SharedTexts> changed_texts(SharedTexts texts, const ConfigChange& change,
                                  const std::optional<ClusterRecord>& record);

// Makes the directory hold exactly these copies, and writes only those that differ. `own_etcd`: for
// settings that name no etcd, or none that this machine has; empty: they stay.
Result<void> copy_texts(SharedTexts texts, const Layout& layout, const std::string& own_etcd);

}  // namespace quorate::machine
