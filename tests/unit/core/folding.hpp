// Helpers for the tests of folding: one event, or one command in flight.
#pragma once

#include <utility>

#include "core/facts/fold.hpp"

namespace quorate::test {

// One observation a second later.
inline State after(State state, Observation observation) {
    fold(state, Event{EventSeq{state.seq.value + 1}, state.now + seconds(1), observation});
    return state;
}

inline CommandId pending(State& state, CommandBody body) {
    const CommandId id{state.last_command.value + 1};
    state.last_command = id;
    state.in_flight[id] = Command{id, state.now + seconds(10), std::move(body)};
    return id;
}

}  // namespace quorate::test
