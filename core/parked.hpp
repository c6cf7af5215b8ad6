// Whether an agent waits for a person, why, and what that person can do. Status, metrics,
// conditions and the simulator all take their answer from here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/model/state.hpp"

namespace quorate {

enum class ParkedBy : std::uint8_t {
    content,    // members differ, and no majority says which of them is right
    space,      // the data fills the quota of the database
    replica,    // this replica's volume cannot be used as it is
    quorum,     // too few voters are left
    rebuild,    // the ordered rebuild keeps failing
    volume,     // the volume cannot be read
    record,     // the cluster record cannot be read
    operation,  // a restore or a rolling restart waits for a replica
    release,  // the journal or an adapter holds what this release does not know, or a rule is wrong
};

struct Parked {
    ParkedBy by = ParkedBy::replica;
    std::optional<Ordinal> replica;  // absent: the whole cluster waits
    std::string reason;
    NextStep next_step;
    bool operator==(const Parked&) const = default;
};

// All causes that hold now, in the order in which a person should deal with them.
std::vector<Parked> parked_causes(const State& state);

// The first of them; nullopt: the agent is not parked.
std::optional<Parked> parked(const State& state);

}  // namespace quorate
