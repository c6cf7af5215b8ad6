// The generations of a cluster of servers. A command adds what its rolling restart changes to the
// SharedConfig, whose copy is in cluster/generations/ID/. Agents that start during that rollout
// apply the change to the kept Setup as they read it, and KeepGeneration applies it for good.
//
// A generation is a change rather than a whole Setup, so that it also holds after another `up`.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "adapters/machine/layout.hpp"
#include "adapters/server/setup/setup.hpp"
#include "core/model/record.hpp"

namespace quorate::machine {

struct SharedConfig;

// Applying it twice is applying it once. An empty one only restarts the replicas.
struct SetupChange {
    std::filesystem::path etcd = {};   // absolute; empty: it stays
    std::optional<Ordinal> only = {};  // the one replica that gets this etcd
    Assignments values = {};
    std::set<std::string> unset = {};  // the keys of `values` that a person no longer assigns
    bool operator==(const SetupChange&) const = default;
};

struct Generation {
    SetupChange change;
    Instant made_at = {};  // by the clock of the server on which the command ran
    bool operator==(const Generation&) const = default;
};

// Refused: a value is wrong, alone or together with the others.
Result<Setup> with_change(Setup setup, const SetupChange& change);

// cluster/setup.json. Refused: it is missing or damaged.
Result<Setup> kept_setup(const Layout& layout);
// The etcd of replica 0 in that file; empty when the file cannot be read.
std::filesystem::path kept_etcd(const Layout& layout);

std::filesystem::path generation_file(const Layout& layout, OperationId id);
// The content of that file. `file` names it in a refusal.
Result<Generation> parse_generation(const std::string& text, const std::filesystem::path& file);
std::string generation_text(const Generation& generation);
// Refused: it is missing or damaged.
Result<SetupChange> read_generation(const Layout& layout, OperationId id);

// Counts a start of this replica's agent. Refused after too many that ended in a crash: such an
// agent cannot report the failure itself, and there may be no other agent to notice it.
Result<void> count_start(const Layout& layout, OperationId id, Ordinal replica);
// The agent has exited by its own decision.
void forget_starts(const Layout& layout, OperationId id, Ordinal replica);

// The command KeepGeneration. Does nothing unless the record's operation is this one and is
// committed: an agent that was slow must not undo a later change.
Result<void> keep_generation(SharedConfig& config, const std::optional<ClusterRecord>& record,
                             OperationId id);
// Deletes this generation, and those whose request never reached the record or was replaced there.
void discard_generation(SharedConfig& config, const std::optional<ClusterRecord>& record,
                        OperationId id, Instant now);

// The record's operation if it is a rollout that has not ended; nullopt also without a record.
std::optional<Operation> unfinished_rollout(const Layout& layout);

}  // namespace quorate::machine
