// When etcd's client port is closed or taken over: for a member that a scale-down removes, at the
// end of a planned stop, and while a member is replaced.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/model/state.hpp"

namespace quorate {

// A member that a scale-down removes fails the requests that it has at that moment, so it closes
// its port first. `stops_gracefully`: its etcd still votes then, which the removal may need. A
// member that has just handed over its leadership has clients, although its last probe did not
// read.
bool is_drained_before(const RemoveMember& remove, Ordinal replica, const MemberStatus& status,
                       const Desired& desired, bool stops_gracefully);

// The client port of an etcd that has got SIGTERM and does not lead.
struct StoppingPort {
    std::size_t addresses_before = 0;  // at which etcd listened
    std::size_t addresses = 0;
    bool has_clients = false;
    bool serves_loopback_clients = false;  // they have no other member
    bool requests_had_time = false;        // to end by themselves
};
enum class StopStep : std::uint8_t {
    wait_anew,    // the time for requests has not begun yet
    wait,         // and ask again
    cut_streams,  // kill etcd, which would wait for watches that never end
    let_it_end,
};
StopStep next_stop_step(const StoppingPort& port);

// Whether the proxy has the loopback address of the port. `was_replaced`: the last answer. `own`:
// the newest answer of this replica's etcd.
bool own_member_is_replaced(const State& state, const MemberStatus& own, bool was_replaced);

// The leader of the record's cluster; nullopt: none is known, or it is this replica.
std::optional<Ordinal> other_leader(const Facts& facts);

}  // namespace quorate
