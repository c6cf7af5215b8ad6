#include "adapters/status/sites.hpp"

#include <algorithm>
#include <format>
#include <map>

#include "adapters/status/tiebreak.hpp"

namespace quorate::agent {
namespace {

std::optional<Span> round_trip_from_leader(const ClusterStatus& status, Ordinal to) {
    const auto leader = std::ranges::find_if(status.members, &MemberReport::leader);
    if (leader == status.members.end() || !leader->agent) return std::nullopt;
    const std::vector<RoundTrip>& trips = leader->agent->round_trips;
    const auto trip = std::ranges::find(trips, to, &RoundTrip::to);
    return trip == trips.end() ? std::nullopt : std::optional(trip->time);
}

}  // namespace

const char* consequence_of(SiteLoss loss) {
    switch (loss) {
        case SiteLoss::nothing:
            return "the other voters go on";
        case SiteLoss::stop:
            return "writes stop until you take over; no acknowledged write is lost";
        case SiteLoss::writes:
            return "writes stop until you take over; the last writes may be lost";
        case SiteLoss::everything:
            break;
    }
    return "only a backup is left";
}

bool counts_as_voter(const MemberReport& member) {
    return member.role == Role::voter ||
           (member.role == Role::none && member.member_id != MemberId{});
}

std::vector<SiteReport> sites_of(const ClusterStatus& status) {
    std::vector<std::string> voters;
    std::map<std::string, SiteReport> by_name;
    for (const MemberReport& member : status.members) {
        if (!counts_as_voter(member)) continue;
        voters.push_back(member.site);
        if (member.site.empty()) continue;
        SiteReport& site = by_name[member.site];
        ++site.voters;
        if (serves_clients(member)) ++site.serving;
        site.leads = site.leads || member.leader;
        const auto trip = round_trip_from_leader(status, member.ordinal);
        if (trip && serves_clients(member))
            site.from_leader = std::min(*trip, site.from_leader.value_or(*trip));
    }
    for (const OtherMember& other : status.other_members)
        if (other.role != Role::learner) voters.emplace_back();
    std::vector<SiteReport> sites;
    for (auto& [name, site] : by_name) {
        site.name = name;
        site.if_lost = cost_of_losing(name, voters);
        sites.push_back(std::move(site));
    }
    return sites;
}

std::string voters_without_site(const ClusterStatus& status) {
    std::string names;
    for (const MemberReport& member : status.members)
        if (counts_as_voter(member) && member.site.empty())
            names += (names.empty() ? "" : ", ") + member.name;
    return names;
}

std::string leader_site_of(const ClusterStatus& status) {
    for (const MemberReport& member : status.members)
        if (member.agent && !member.agent->leader_site.empty()) return member.agent->leader_site;
    return {};
}

std::string render_sites(const ClusterStatus& status) {
    const std::vector<SiteReport> sites = sites_of(status);
    const std::string chosen = leader_site_of(status);
    std::string text;
    if (!chosen.empty() && !std::ranges::contains(sites, chosen, &SiteReport::name))
        text = "leader_site is " + chosen + ", but no voter is known to be there\n";
    if (sites.empty() || sites.front().if_lost == SiteLoss::everything) return text;

    // While a voter is down, a loss can cost more than the layout says.
    const bool all_serve = std::ranges::all_of(status.members, [](const MemberReport& member) {
        return !counts_as_voter(member) || serves_clients(member);
    });
    const std::string unplaced = voters_without_site(status);
    for (const SiteReport& site : sites) {
        text += std::format("site {}: {} of {} {}{}", site.name, site.serving, site.voters,
                            site.serving == 1 ? "serves" : "serve", site.leads ? ", leads" : "");
        if (all_serve && unplaced.empty())
            text += std::format(". If it is lost, {}",
                                site.if_lost == SiteLoss::stop && either_half_may_fail(status)
                                    ? "the other site takes over by itself"
                                    : consequence_of(site.if_lost));
        text += "\n";
    }
    for (const SiteReport& site : sites)
        if (site.from_leader && !site.leads)
            text += std::format("a round trip from the leader to {} takes {} ms\n", site.name,
                                (site.from_leader->us + 999) / 1000);
    if (!unplaced.empty())
        text += "no site is known of " + unplaced + ", and so not what the loss of a site costs\n";
    return text;
}

}  // namespace quorate::agent
