// What `upgrade`, `set` and the CA rotation share on a machine: asking the agents for a rolling
// restart (core/lifecycles/rollout.cpp) and watching it.
#pragma once

#include <optional>
#include <string>

#include "adapters/server/setup/generations.hpp"
#include "tools/quorate/places/server.hpp"

namespace quorate::cli {

struct RolloutRequest {
    OperationId id;
    std::string title;  // Operation::title
    machine::SetupChange change = {};
};

// Writes the generation, and prints each step. If an earlier command has asked
// for the same change, this one watches that rollout.
Result<void> roll_out(ServerRemote& target, const RolloutRequest& request, Span timeout);

Result<void> change_without_restart(const ServerRemote& target, const machine::SetupChange& change);

// No replica of this directory runs or is about to start, so a change needs no restart.
bool runs_no_replica(const machine::Layout& layout);

}  // namespace quorate::cli
