// A cluster that begins with a snapshot (--from of `quorate up` and `quorate server`). The command
// stages the source in cluster/beginning of the first server. While that folder exists, no agent
// founds an empty cluster. Replica 0 requests the restore, and deletes the folder when the data is
// in place.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/seed/restore_source.hpp"
#include "adapters/server/setup/setup.hpp"

namespace quorate::machine {

// Refused: a replica on this machine holds data, which the snapshot would replace.
Result<void> check_volumes_are_empty(const Layout& layout);

enum class Beginning {
    none,
    incomplete,  // `up --from` has failed or was killed; it must be repeated
    staged,      // the agents can carry it out
    needless,    // a volume holds data: the snapshot is in place, or a person put data there
};
Beginning beginning_in(const Layout& layout);

// With what a fetch must know of the cluster in this directory.
Result<agent::RestoreSource> source_for(const Layout& layout, const Setup& setup,
                                        agent::RestoreSource source);

// Creates the folder without a source, before `up` writes anything that agents could start with.
Result<void> announce_beginning(const Layout& layout);
// Returns the source's title. No agent may run.
Result<std::string> stage_beginning(const Layout& layout, const Setup& setup,
                                    const agent::RestoreSource& source, const Warn& warn);
// The same for the snapshot that `write` makes, whose revisions are kept. Returns the newest.
// `parent`: the cluster that had this data, if its backups are to count as the new cluster's past.
Result<Revision> stage_copy_as_beginning(
    const Layout& layout, const std::string& title,
    const std::function<Result<void>(const std::filesystem::path&)>& write,
    const std::optional<BackupOwner>& parent = std::nullopt);

Result<void> drop_beginning(const Layout& layout);

// For the agent of this replica.
agent::RestoreSpec restore_spec_of(const Layout& layout, Ordinal self);

}  // namespace quorate::machine
