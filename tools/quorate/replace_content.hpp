// Gives a cluster on one machine the prepared content of a snapshot: pauses it, sets today's data
// aside, and starts all its replicas again.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "adapters/places/machine/layout.hpp"
#include "core/base/instant.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/restored_volume.hpp"

namespace quorate::cli {

struct Replacement {
    std::string why;  // names the data that is set aside
    std::uint32_t replicas =
        0;  // of the cluster before an earlier try paused it; 0: this is the first
    // Keeps their number for the next try, in case this one is killed.
    std::function<Result<void>(std::uint32_t replicas)> remember;
    std::function<void()> in_place;  // from then on there is nothing to repeat
    Span timeout;                    // of each wait
};

// Afterwards all replicas serve the new content; a cluster that did not run still does not.
Exit replace_content(const machine::Layout& layout, RestoredVolume& volume,
                     const Replacement& replacement);

// Starts as many, or stops all with 0. No member is removed or added by this alone.
Result<void> set_replicas(const machine::Layout& layout, std::uint32_t replicas);

}  // namespace quorate::cli
