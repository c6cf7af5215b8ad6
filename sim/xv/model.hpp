// The simulated members as one side of a scenario, without agents or a host.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "sim/xv/scenario.hpp"
#include "sim/xv/stage.hpp"

namespace quorate::sim::xv {

// Plays the scenario on the model. `seed` decides races.
Played play_model(const Scenario& scenario, Version version, std::uint64_t seed,
                  const OnProgress& on_progress = {});

// The outcomes of the model for different orders of races, until one was `wanted` or all seeds were
// tried.
struct Yield {
    std::set<Trace> traces;
    std::uint64_t seeds = 0;
    bool found = false;
    std::string fault;  // of the first play that could not be finished
};
// Real etcd loses some races once in fifty starts; the model has to find those as well.
inline constexpr std::uint64_t seeds_max = 1'000;
// On a busy machine it loses several in one play.
inline constexpr std::uint64_t seeds_for_a_real_play = 100'000;
using Wanted = std::function<bool(const Trace&)>;
Yield outcomes_until(const Scenario& scenario, Version version, const Wanted& wanted,
                     std::uint64_t seeds = seeds_max);

// Compares the outcomes of the model with those of real etcd in the file. Empty: one of them is the
// same, or the file exempts the model.
std::string model_contradiction(const Scenario& scenario, Version version);

}  // namespace quorate::sim::xv
