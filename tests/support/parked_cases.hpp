// One state for each reason for which an agent parks.
#pragma once

#include "core/parked.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test {

template <class Machine>
void park(Machine& machine) {
    machine.phase = decltype(machine.phase)::parked;
    machine.reason = "why";
    machine.next_step = {"what to do"};
}

struct ParkedCase {
    ParkedBy by;
    bool replica;  // or the whole cluster
    void (*comes)(State&);

    State state() const {
        State state = test::state(1);
        comes(state);
        return state;
    }
};

inline const ParkedCase parked_cases[] = {
    {ParkedBy::content, false,
     [](State& state) {
         park(state.alarm);
         state.facts.judged.verdict = HashVerdict::undecided;
     }},
    {ParkedBy::space, false, [](State& state) { park(state.space); }},
    {ParkedBy::replica, true, [](State& state) { park(state.replica); }},
    {ParkedBy::quorum, false, [](State& state) { park(state.cluster); }},
    {ParkedBy::rebuild, true,
     [](State& state) {
         state.replica.phase = ReplicaPhase::rebuilding;
         state.replica.reason = "no space left on device";
     }},
    {ParkedBy::volume, true,
     [](State& state) {
         state.replica.phase = ReplicaPhase::examining;
         state.facts.disk.reset();
         state.facts.disk_unread = {"no such device", 1};
     }},
    {ParkedBy::record, false, [](State& state) { state.facts.record_unreadable = "not a record"; }},
    {ParkedBy::operation, false, [](State& state) { park(state.rollout); }},
    {ParkedBy::release, true, [](State& state) { state.facts.halted_because = "event type 99"; }},
};

}  // namespace quorate::test
