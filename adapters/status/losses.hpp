// The problems that name acknowledged writes which the cluster lacks (S28): those in data that was
// set aside, and those in the backup. Each stays until a person accepts the loss. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/status/agent_status.hpp"
#include "adapters/status/prompt.hpp"

namespace quorate::agent {

// Where the lost writes are.
struct LostWrites {
    std::string name;                // of the folder or the snapshot
    std::optional<Ordinal> replica;  // that has the folder; absent: they are in the backup
    std::string place;               // the path of the folder, or the store
    Instant found_at = {};           // wall time; zero: not known
    Revision last = {};              // in the backup: the revision that they end with
    bool is_encrypted = false;
};

std::vector<LostWrites> lost_writes_on(Ordinal replica, const std::vector<KeptFolder>& kept);
// What one replica has read from the store.
std::optional<LostWrites> lost_writes_in(const BackupReport& backup,
                                         const ReplicaEvidence& evidence);

// `quorate set-aside loss` with these flags. It reads the data unless the flag is --accept.
StepAction loss_action(const LostWrites& lost, const ShellWords& flags = {});

Finding finding_of(const LostWrites& lost, const Prompt& prompt);

}  // namespace quorate::agent
