// When an agent wakes up although no event arrives, and how long it waits for a command.
#pragma once

#include <optional>

#include "core/model/state.hpp"

namespace quorate {

// The next instant at which a condition may begin to hold because time has passed; nullopt: there
// is none. It takes into account the conditions that were evaluated since
// `state.now.forget_next()`.
std::optional<Instant> next_wake(const State& state);

// From the decision for this command to its deadline. Work on a whole database gets more time in
// proportion to a quota above etcd's default.
Span time_allowed(const CommandBody& body, const Settings& settings);

}  // namespace quorate
