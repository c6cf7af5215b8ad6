// S22: an agent gets only observations that an adapter could have made where the agent runs: about
// an etcd or from an agent that it can reach, or from a store that it can reach. That it decides by
// nothing else is S17: its journal alone, when folded again, gives the same decisions.
#pragma once

#include <cstdint>

#include "core/model/observation.hpp"
#include "sim/oracles/findings.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

class Knowledge : private PartOfOracles {
  public:
    Knowledge(World& world, Findings& findings) : PartOfOracles(world, findings) {}

    void observed(std::uint8_t agent, const Observation& observation);
};

}  // namespace quorate::sim
