// Evidence that the core asks for, outside of any lifecycle. It asks only when some rule waits for
// the answer, and asking changes nothing.
#pragma once

#include <optional>
#include <vector>

#include "core/model/command.hpp"
#include "core/model/rules.hpp"
#include "core/model/state.hpp"

namespace quorate {

struct Look {
    RuleId rule;
    CommandBody command;
};

// The evidence to ask for now:
//   E01  a linearizable member list, with the lease, or for a learner whose admission is in doubt
//   E02  hashes of all voters, beside the leader
//   E03  how far this volume reaches, when quorum is lost; whether a parked volume is still in use
//   E04  which replicas to probe
//   E05  what other agents remember of this volume
std::vector<Look> wanted_looks(const State& state);

// The reason of such a rule; "" for any other.
const char* because_of_look(RuleId rule);

// When the volume may be examined again. While it stays unreadable the waits grow (S21), and each
// begins when the last attempt has ended.
Instant may_examine_at(const State& state);

// When the volume's data may be set aside. After two failures in a row the waits grow (S21), and
// each begins with the examination after the last attempt.
Instant may_set_aside_at(const State& state);

// When a waiting replica examines its volume again because another process uses it, or because it
// is empty and may have been mounted too late. nullopt: neither is so.
std::optional<Instant> examines_again_at(const State& state);

}  // namespace quorate
