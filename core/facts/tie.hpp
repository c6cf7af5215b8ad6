// What an agent knows of ties (core/model/tiebreak.hpp).
#pragma once

#include <vector>

#include "core/model/state.hpp"

namespace quorate {

// A half may need this many ties for one take-over: that of the record which it knows, and those of
// the writes that were under way at the loss.
inline constexpr std::uint64_t ties_per_take_over_max = 4;

// The voters, if there is a tie-breaker and the machines of exactly half of them are away.
struct Halves {
    std::vector<Ordinal> own;  // sorted, as `away`
    std::vector<Ordinal> away;
};
std::optional<Halves> halves_of(const Facts& facts);

// TieFacts::stage, or `open` if that is about a record of the past.
TieStage stage_of_tie(const Facts& facts);

// The other half has won, and is still out of reach. Clients here would read old data.
bool has_lost_the_tie(const Facts& facts);

// The cluster serves, but a half could not take over with the record as it is.
bool record_has_no_open_tie(const Facts& facts);

// For the outcome of any command.
void note_tie(State& state, const Command& command, const CommandEnded& ended, std::string failure);
// The record has a later epoch than before.
void note_new_epoch(State& state);
// A new epoch that follows the last one within this time may come from a link that flaps.
Span flapping_window(const Policy& policy);

}  // namespace quorate
