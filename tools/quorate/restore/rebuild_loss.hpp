// Asks the witnesses of a rebuild (core/rules/backup/witness.hpp), and says what they show.
#pragma once

#include <string>

#include "core/rules/backup/witness.hpp"
#include "core/rules/recovery_plan.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

struct RebuildEvidence {
    RebuildWitnesses witnesses;
    std::string why_not_compared = {};  // if there is a backup, and a revision is missing
};

// Lists the store of the backup, which needs no private key. Reads the best survivor's volume only
// if its etcd does not show that it has all of the backup. Call it while the process has one
// thread.
RebuildEvidence ask_witnesses(const Remote& target, const RecoveryPlan& plan,
                              const ClusterStatus& status);

// The lines of a plan on acknowledged writes. `restore`: the command that plans a restore instead.
std::string render_loss(const RebuildEvidence& evidence, const std::string& restore);

}  // namespace quorate::cli
