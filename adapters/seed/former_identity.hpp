// The identity of the cluster whose backup a new cluster begins with.
#pragma once

#include <optional>
#include <string>

#include "adapters/pki/identity.hpp"
#include "adapters/seed/restore_source.hpp"

namespace quorate::agent {

struct FormerIdentity {
    pki::ClusterIdentity identity;
    std::string snapshot;  // that holds it
};

// Of the cluster that `source` means, from the snapshot that core/rules/backup/identity_choice.hpp
// chooses. nullopt: that cluster's backup holds none, or the source is a file. Fails with
// FailureCause::needs_key if it holds one, and the source has no key for it.
Result<std::optional<FormerIdentity>> fetch_identity(const RestoreSource& source);

// etcd's users in the snapshot that has that identity. Its CA brings every certificate back, so a
// client that was removed after the restored moment must stay removed. nullopt: the restored data
// has those users, or there is no identity. `work`: a directory with room for the database.
Result<std::optional<revisions::Users>> fetch_users_of_identity(const RestoreSource& source,
                                                                const std::filesystem::path& work);

// The former settings as KEY=VALUE, and then `given`, whose keys replace them.
std::vector<std::string> with_former_settings(const pki::ClusterIdentity& former,
                                              const std::vector<std::string>& given);

// For the person who has founded servers with it.
std::string identity_in_words(const FormerIdentity& former);

}  // namespace quorate::agent
