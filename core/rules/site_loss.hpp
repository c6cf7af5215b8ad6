// What the loss of a site costs. A site is a group of replicas that can be lost together: a data
// centre of servers, or a zone of pods. The answer depends only on where the voters are.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/rules/quorum.hpp"

namespace quorate {

// The cheapest first.
enum class SiteLoss : std::uint8_t {
    nothing,     // the other voters are a quorum
    stop,        // writes stop until a take-over; each quorum has a voter elsewhere
    writes,      // as `stop`, but the site is a quorum, and may hold the last writes alone
    everything,  // no voter is elsewhere
};

// The site of each voter. A voter with an empty name shares its site with no other voter.
using VoterSites = std::span<const std::string>;

inline SiteLoss cost_of_losing(std::string_view site, VoterSites voters) {
    const auto there = static_cast<std::size_t>(std::ranges::count(voters, site));
    if (there == voters.size()) return SiteLoss::everything;
    if (voters.size() - there >= quorum(voters.size())) return SiteLoss::nothing;
    return there < quorum(voters.size()) ? SiteLoss::stop : SiteLoss::writes;
}

inline bool raises_a_cost(VoterSites before, VoterSites after) {
    return std::ranges::any_of(after, [&](const std::string& site) {
        return !site.empty() && cost_of_losing(site, after) > cost_of_losing(site, before);
    });
}

// As a value of a label in Kubernetes, in lower case. Such a name is safe to print.
inline bool is_site_name(std::string_view name) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789-_.";
    constexpr std::size_t letters_max = 63;
    return !name.empty() && name.size() <= letters_max && !name.starts_with('-') &&
           name.find_first_not_of(letters) == std::string_view::npos;
}

}  // namespace quorate
