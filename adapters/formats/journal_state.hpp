// The one field of a journal whose meaning has changed within format 1.
#pragma once

#include <algorithm>

#include "core/model/state.hpp"

namespace quorate::formats {

// For the state that an agent takes over from the journal of another release.
//
// Before commit a0ad44ca, the field SpaceFacts::live_sizes held sizes that included history. Those
// releases measured no live data. So the sizes stay only if a probe in the same state has such a
// measurement. Dropping them merely delays the forecast of a full database.
inline void drop_values_of_former_meaning(State& state) {
    const bool measures_live_data = std::ranges::any_of(state.facts.probes, [](const auto& probe) {
        const auto& storage = probe.second.status.storage;
        return storage && storage->live;
    });
    if (!measures_live_data) state.facts.space.live_sizes.clear();
}

}  // namespace quorate::formats
