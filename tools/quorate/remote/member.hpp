// A member of a cluster to read from.
#pragma once

#include "adapters/backup/member.hpp"
#include "adapters/base/result.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/status/merge.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate::cli {

using backup::ServingMember;

// Whose backups these are, by the files of a directory where no member serves; without a lineage if
// it is new.
BackupOwner former_owner(const machine::Layout& layout);

// `status`: of the cluster; it is fetched again for up to 10 s if a stalled disk is all that keeps
// a member from being ready. Refused: no member serves.
// The first one that is ready.
Result<ServingMember> serving_member(const machine::Layout& layout,
                                     const agent::ClusterStatus& status);
// The leader, for one that writes much; a follower while there is none.
Result<ServingMember> leading_member(const machine::Layout& layout,
                                     const agent::ClusterStatus& status);

}  // namespace quorate::cli
