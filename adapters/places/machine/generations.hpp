// The generations of a cluster of servers. A command writes what its rolling restart changes to
// cluster/generations/ID/. Agents that start during that rollout apply the change to
// cluster/setup.json as they read it, and KeepGeneration applies it to the file.
//
// A generation is a change rather than a whole Setup, so that it also holds after another `up`.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "adapters/machine/layout.hpp"
#include "adapters/places/machine/setup.hpp"
#include "core/model/record.hpp"

namespace quorate::machine {

// Applying it twice is applying it once. An empty one only restarts the replicas.
struct SetupChange {
    std::filesystem::path etcd = {};   // absolute; empty: it stays
    std::optional<Ordinal> only = {};  // the one replica that gets this etcd
    Assignments values = {};
    std::set<std::string> unset = {};  // the keys of `values` that a person no longer assigns
    bool operator==(const SetupChange&) const = default;
};

// Refused: a value is wrong, alone or together with the others.
Result<Setup> with_change(Setup setup, const SetupChange& change);

// cluster/setup.json. Refused: it is missing or damaged.
Result<Setup> kept_setup(const Layout& layout);
// The etcd of replica 0 in that file; empty when the file cannot be read.
std::filesystem::path kept_etcd(const Layout& layout);
// Applies the change to that file, under a lock.
Result<void> change_kept_setup(const Layout& layout, const SetupChange& change);

Result<void> write_generation(const Layout& layout, OperationId id, const SetupChange& change);
// Refused: it is missing or damaged.
Result<SetupChange> read_generation(const Layout& layout, OperationId id);

// Counts a start of this replica's agent. Refused after too many that ended in a crash: such an
// agent cannot report the failure itself, and there may be no other agent to notice it.
Result<void> count_start(const Layout& layout, OperationId id, Ordinal replica);
// The agent has exited by its own decision.
void forget_starts(const Layout& layout, OperationId id, Ordinal replica);

// The command KeepGeneration. Does nothing unless the record's operation is this one and is
// committed: an agent that was slow must not undo a later change.
Result<void> keep_generation(const Layout& layout, OperationId id);
// Deletes this generation, and those whose request never reached the record or was replaced there.
void discard_generation(const Layout& layout, OperationId id);
// The same for all agents. After a failure, the generation only takes room.
void discard_generation(const ChangeSharedFiles& change_files, OperationId id);

// The record's operation if it is a rollout that has not ended; nullopt also without a record.
std::optional<Operation> unfinished_rollout(const Layout& layout);

}  // namespace quorate::machine
