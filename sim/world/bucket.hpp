// The bucket of the tie-breaker. A conditional write of it is atomic: `quorate set tiebreak`
// refuses a store that lets two writers win.
#pragma once

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "core/model/tiebreak.hpp"
#include "sim/world/network.hpp"

namespace quorate::sim {

inline constexpr const char* simulated_tiebreak = "bucket";

class Bucket {
  public:
    TieBroken break_tie(const BreakTie& command) {
        const auto found = std::ranges::find(ties_, command.tie, &BreakTie::tie);
        if (found != ties_.end()) return {found->half};
        if (!command.half.empty()) ties_.push_back(command);
        return {command.half};
    }
    bool has_won_in(Epoch epoch, Ordinal replica) const {
        return std::ranges::any_of(ties_, [&](const BreakTie& one) {
            return one.tie.epoch == epoch && std::ranges::contains(one.half, replica);
        });
    }

    std::array<bool, Network::size> is_away_for = {};
    Span slow;  // at most so long on the way there, and again on the way back

  private:
    std::vector<BreakTie> ties_;
};

}  // namespace quorate::sim
