// Whether a half of a cluster would go on by itself, from the status of that cluster. Pure.
#pragma once

#include <string>
#include <vector>

#include "adapters/status/merge.hpp"

namespace quorate::agent {

// Why the voters are no two equal halves; empty: they are.
std::string why_no_equal_halves(const ClusterStatus& status);

// There is a tie-breaker, and each half has shown all that a take-over needs.
bool either_half_may_fail(const ClusterStatus& status);

// One for each replica that cannot read the bucket.
std::vector<Finding> problems_of_tiebreak(const ClusterStatus& status);

// The line of `status`. Empty: there is no tie-breaker.
std::string render_tiebreak(const ClusterStatus& status);

}  // namespace quorate::agent
