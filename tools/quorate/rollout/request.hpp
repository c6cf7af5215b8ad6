// What `upgrade`, `set` and the CA rotation share: asking the agents for a rolling restart
// (core/lifecycles/rollout.cpp) and watching it.
#pragma once

#include <optional>
#include <string>

#include "adapters/places/machine/generations.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

struct RolloutRequest {
    OperationId id;
    std::string title;  // Operation::title
    machine::SetupChange change = {};
};

// Prints each step and every failure. On a machine it first writes the generation. If an
// earlier command has asked for the same change, this one watches that rollout.
Exit roll_out(Remote& target, const RolloutRequest& request, Span timeout);

// Prints that this operation must end first.
Exit refuse_beside(const Remote& target, const Operation& running);

// No replica of this directory runs or is about to start, so a change needs no restart.
bool runs_no_replica(const machine::Layout& layout);

}  // namespace quorate::cli
