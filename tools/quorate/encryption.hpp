// How a command that writes to a store refuses to send plain text off the machines
// (adapters/config/plain_backup.hpp).
#pragma once

#include <string>
#include <vector>

#include "adapters/backup/snapshot.hpp"
#include "adapters/base/result.hpp"
#include "adapters/config/backup_settings.hpp"
#include "adapters/machine/layout.hpp"

namespace quorate::cli {

// Called once, by main(). `program`: as a person types it. `arguments`: those after it.
void note_typed_command(const std::string& program, const std::vector<std::string>& arguments);

// agent::how_to_encrypt() for the command that was typed.
std::string how_to_repeat_encrypted(const std::string& option = "--encrypt-to KEY");

// Those of the cluster with this directory, which may be that of a pod. Without a cluster or a
// backup, the default ones.
Result<agent::BackupSettings> backup_settings_in(const machine::Layout& layout);

// For `backup create` and `backup follow`, when agent::leaves_in_plain_text(). Bad input, unless
// the store's newest snapshot of this cluster is plain: such a backup is running already, and goes
// on.
Result<void> check_plain_backup_goes_on(const std::string& store, const Lineage& cluster);

}  // namespace quorate::cli
