// Plays a scenario on one side, and records the outcomes in normalised form.
#pragma once

#include <functional>
#include <string>

#include "sim/xv/scenario.hpp"
#include "sim/xv/side.hpp"

namespace quorate::sim::xv {

struct Played {
    Trace trace;
    std::string fault;     // not empty: why it could not be played to the end
    bool is_void = false;  // elections broke its premise: it proves nothing
};

// Called with each step and its outcome.
using OnProgress = std::function<void(const std::string& line)>;

Played play(const Scenario& scenario, Side& side, Version version,
            const OnProgress& on_progress = {});

// Fixed words for the answers of etcd and for the reasons why a member ended.
std::string token_of(const Reply& reply);
std::string token_of(ExitClass why);

}  // namespace quorate::sim::xv
