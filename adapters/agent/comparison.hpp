// The command CompareContent: asks members for the hash of their content at one revision.
#pragma once

#include "adapters/agent/members.hpp"
#include "core/model/command.hpp"
#include "core/model/observation.hpp"

namespace quorate::agent {

// Hashes at the lowest current revision, so that every member can answer. A member that fails, or
// takes longer than `allowed`, has not answered. Beside a learner, the revision of a voter is
// the one that it had when the comparison began.
ContentCompared compare_content(Members& members, const CompareContent& command, Span allowed);

}  // namespace quorate::agent
