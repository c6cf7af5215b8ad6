// A cluster on one machine that begins with a snapshot (quorate up --from). `up` stages the source
// in D/cluster/beginning. While that folder exists, no agent founds an empty cluster. Replica 0
// requests the restore, and deletes the folder when the data is in place.
#pragma once

#include <string>

#include "adapters/base/result.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/places/machine/layout.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

// Refused: a replica of this directory holds data, which the snapshot would replace.
Result<void> check_volumes_are_empty(const machine::Layout& layout);

// What a person types when all volumes of a cluster are lost.
std::string command_to_begin_again(const machine::Layout& layout, const std::string& store);

enum class Beginning {
    none,
    incomplete,  // `up --from` has failed or was killed; it must be repeated
    staged,      // the agents can carry it out
    needless,    // a volume holds data: the snapshot is in place, or a person put data there
};
Beginning beginning_in(const machine::Layout& layout);

// Creates the folder without a source, before `up` writes anything that agents could start with.
Result<void> announce_beginning(const machine::Layout& layout);
// After `up` has written its setup. Returns the source's title. No agent may run.
Result<std::string> stage_beginning(const machine::Layout& layout, const Source& source);
Result<void> drop_beginning(const machine::Layout& layout);

// For the agent of this replica.
agent::RestoreSpec restore_on_one_machine(const machine::Layout& layout, Ordinal self);

}  // namespace quorate::cli
