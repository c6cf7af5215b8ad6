// The replicas whose hosts could not be looked up, for diagnosing a cluster during a DNS
// outage: a replica must not be given up only because DNS does not resolve its host.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/model/state.hpp"

namespace quorate::agent {

// The next step when quorum is missing and hosts could not be looked up; empty: all hosts resolve.
std::string unresolved_step(const Facts& facts,
                            const std::map<std::uint32_t, MemberStatus>& latest);

}  // namespace quorate::agent
