// What an agent knows of sites, and what follows for votes and for the leadership. Each agent
// reports its own site to the other agents, so the cluster record has none.
#pragma once

#include <string>
#include <vector>

#include "core/model/state.hpp"

namespace quorate {

// Empty: the replica has no site, or its agent has not reported to this agent.
std::string site_of(const Facts& facts, Ordinal replica);

// For cost_of_losing() (core/rules/site_loss.hpp). Empty: no member list is known.
std::vector<std::string> sites_of_voters(const Facts& facts);

// S34: the removal of this silent voter would raise the cost of losing a site, and no agent is
// there that could join again at once. A replica that has lost its data is repaired all the same.
bool site_needs_vote(const State& state, const MemberState& member);

// False also if no site is chosen.
bool is_in_leader_site(const Facts& facts, Ordinal replica);

}  // namespace quorate
