// The backup to a second store is judged and shown by the code for the first one. These functions
// give that code the same reports, with the second store in the place of the first.
#pragma once

#include "adapters/status/merge.hpp"

namespace quorate::agent {

ReplicaEvidence of_second_store(const ReplicaEvidence& evidence);

// `status` must have a second store.
ClusterStatus of_second_store(const ClusterStatus& status);

}  // namespace quorate::agent
