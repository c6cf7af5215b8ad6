// Evidence that a member's log still has every entry that the member has acknowledged. An
// acknowledged write is on a quorum of the voters. So if the voters without this evidence are no
// quorum, the best log of the other voters has all writes (S33).
//
// The evidence is an etcd process that has run without a break since it served: a volume that went
// back is read only at a start. The voters must be known too. etcd counts votes by the members that
// it has applied, so every voter must have applied the last change of members in the log.
#pragma once

#include "core/model/state.hpp"

namespace quorate {

inline bool may_be_taken_over(const Settings& settings) {
    return !settings.site.empty() || !settings.tiebreak.empty();
}

// Call after each probe. Without a site and a tie-breaker, nothing is noted.
void note_voters_reached(Facts& facts);

// Adds Reach::voters if `disk`, the report from which `reach` was made, has the evidence.
void add_voters(Reach& reach, const DiskReport& disk, const Facts& facts);

}  // namespace quorate
