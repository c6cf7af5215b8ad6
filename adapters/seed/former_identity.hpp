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

// The former settings as KEY=VALUE, and then `given`, whose keys replace them.
std::vector<std::string> with_former_settings(const pki::ClusterIdentity& former,
                                              const std::vector<std::string>& given);

// For the person who has founded servers with it.
std::string identity_in_words(const FormerIdentity& former);

}  // namespace quorate::agent
