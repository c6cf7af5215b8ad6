// The sites of a cluster and what the loss of each would cost, from its status. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "adapters/status/merge.hpp"
#include "core/rules/site_loss.hpp"

namespace quorate::agent {

struct SiteReport {
    std::string name;
    std::size_t voters = 0;
    std::size_t serving = 0;  // of the voters
    bool leads = false;
    SiteLoss if_lost = SiteLoss::nothing;
};

// A member whose role is not known may vote.
bool counts_as_voter(const MemberReport& member);

// The sites that have a voter, by name.
std::vector<SiteReport> sites_of(const ClusterStatus& status);

// The setting `leader_site`, as the first agent reports it that has one.
std::string leader_site_of(const ClusterStatus& status);

// The lines of `status`. Empty if all voters are in one site, or in none.
std::string render_sites(const ClusterStatus& status);

}  // namespace quorate::agent
