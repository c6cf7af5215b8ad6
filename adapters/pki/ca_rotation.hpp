// Ties the steps of a CA rotation (authority.hpp) to the rolling restarts between them. etcd reads
// its CAs only when it starts, so the next CA may sign only after every member has been restarted.
#pragma once

#include <filesystem>

#include "adapters/pki/authority.hpp"
#include "core/base/ids.hpp"

namespace quorate::pki {

// The id of the rollout that makes every member trust these CAs. It follows from the CA and its
// revision, so no rollout that began before this step was written can have it.
OperationId rollout_of(const Authority& ca);

// The CA that signs has expired, by the system's clock.
bool has_expired(const Authority& ca);

// Whether the next CA may sign once this rollout has restarted every replica.
bool next_signs_after(OperationId rollout, const Authority& ca);

// Takes that step in a directory, and then issues client.crt with the new CA, for clients to copy.
// Does nothing after any other rollout. Safe to repeat, also after a crash between the two.
Result<void> advance_ca_after(OperationId rollout, const std::filesystem::path& dir);

}  // namespace quorate::pki
