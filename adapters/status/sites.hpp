// The sites of a cluster and what the loss of each would cost, from its status. Pure.
#pragma once

#include <cstddef>
#include <optional>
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
    std::optional<Span> from_leader;  // the shortest round trip to one of its voters
};

// A member whose role is not known may vote.
bool counts_as_voter(const MemberReport& member);

// The sites that have a voter, by name.
std::vector<SiteReport> sites_of(const ClusterStatus& status);

// "writes stop until you take over; no acknowledged write is lost"
const char* consequence_of(SiteLoss loss);

// The names of the voters without a site, with commas.
std::string voters_without_site(const ClusterStatus& status);

// The setting `leader_site`, as the first agent reports it that has one.
std::string leader_site_of(const ClusterStatus& status);

// The lines of `status`. Empty if all voters are in one site, or in none.
std::string render_sites(const ClusterStatus& status);

}  // namespace quorate::agent
