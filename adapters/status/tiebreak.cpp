#include "adapters/status/tiebreak.hpp"

#include <algorithm>
#include <format>

#include "adapters/base/wording.hpp"
#include "adapters/status/prompt.hpp"
#include "adapters/status/repairs.hpp"
#include "adapters/status/sites.hpp"

namespace quorate::agent {
namespace {

const TiebreakReport* tiebreak_of(const MemberReport& member) {
    return member.agent && member.agent->tiebreak ? &*member.agent->tiebreak : nullptr;
}

const TiebreakReport* any_tiebreak(const ClusterStatus& status) {
    const auto found = std::ranges::find_if(status.members, tiebreak_of);
    return found == status.members.end() ? nullptr : tiebreak_of(*found);
}

std::size_t voters_in(const ClusterStatus& status) {
    return static_cast<std::size_t>(std::ranges::count_if(status.members, counts_as_voter));
}

std::string obstacle_at(const MemberReport& member, const std::string& id) {
    const TiebreakReport* own = tiebreak_of(member);
    if (!member.agent || !member.ready) return "does not serve";
    if (own == nullptr || own->id != id)
        return "has not read the setting, or runs a build that does not know it";
    if (!own->trouble) return "has not read the bucket yet";
    if (!own->trouble->empty()) return "cannot read the bucket";
    return own->is_prepared ? "" : "has yet to see all voters serve";
}

// Empty: either half may fail.
std::string obstacle_to_take_over(const ClusterStatus& status, const std::string& id) {
    if (asks_before_repairs(status)) return "repairs wait for an approval";
    if (status.maintenance) return "a server is in maintenance";
    if (std::ranges::any_of(status.members, [](const MemberReport& member) {
            return tiebreak_of(member) != nullptr && tiebreak_of(member)->delays_return;
        }))
        return "the other half was lost twice in a row, and joins only when it has stayed in reach";
    if (status.members.size() % 2 == 0 && voters_in(status) < status.members.size())
        return "the other half has not joined again";
    if (std::string why = why_no_equal_halves(status); !why.empty()) return why;
    for (const MemberReport& member : status.members)
        if (const std::string why = obstacle_at(member, id);
            counts_as_voter(member) && !why.empty())
            return named({member.ordinal}) + " " + why;
    if (status.acceptors.size() != voters_in(status)) return "a server is still joining or leaving";
    return {};
}

// Empty: no tie is under way.
std::string course_of_tie(const ClusterStatus& status) {
    for (const MemberReport& member : status.members) {
        const TiebreakReport* own = tiebreak_of(member);
        if (own == nullptr) continue;
        if (own->stage == TieStage::lost) return "the other half has won, and goes on";
        if (own->stage == TieStage::taken_over) return "this half has won, and takes over";
        if (!own->failure.empty()) return "this half cannot take over: " + own->failure;
    }
    const auto may_take_over = [](const MemberReport& member) {
        return tiebreak_of(member) != nullptr && tiebreak_of(member)->is_prepared;
    };
    if (std::ranges::none_of(status.members, &MemberReport::ready) &&
        std::ranges::any_of(status.members, may_take_over) && !asks_before_repairs(status) &&
        !status.maintenance)
        return "if the other half's machines stay silent, this half tries to take over within "
               "seconds; wait for that";
    return {};
}

}  // namespace

std::string why_no_equal_halves(const ClusterStatus& status) {
    const std::size_t voters = voters_in(status);
    if (voters % 2 != 0 || voters == 0)
        return std::format("equal halves need an even number of voters, not {}", voters);
    const std::vector<SiteReport> sites = sites_of(status);
    const auto is_no_half = [&](const SiteReport& site) { return site.voters * 2 != voters; };
    const auto unequal = std::ranges::find_if(sites, is_no_half);
    if (sites.size() < 2 || unequal == sites.end()) return {};
    return std::format("site {} has {} of {} voters, which is no half", unequal->name,
                       unequal->voters, voters);
}

bool either_half_may_fail(const ClusterStatus& status) {
    const TiebreakReport* any = any_tiebreak(status);
    return any != nullptr && obstacle_to_take_over(status, any->id).empty();
}

std::vector<Finding> problems_of_tiebreak(const ClusterStatus& status) {
    std::vector<Finding> problems;
    for (const MemberReport& member : status.members)
        if (const TiebreakReport* own = tiebreak_of(member);
            own != nullptr && !own->trouble.value_or("").empty())
            problems.push_back(
                {Topic::risk,
                 member.ordinal,
                 {},
                 "the bucket of the tie-breaker cannot be read: " + *own->trouble,
                 "tries again; no write waits for the bucket",
                 {"bring the bucket back. For other credentials, or after the bucket was emptied, "
                  "run",
                  verb_action({"set", as_word("tiebreak=" + own->store)})}});
    return problems;
}

std::string render_tiebreak(const ClusterStatus& status) {
    const TiebreakReport* any = any_tiebreak(status);
    if (any == nullptr) return {};
    std::string text = course_of_tie(status);
    if (const std::string obstacle = obstacle_to_take_over(status, any->id); text.empty())
        text = obstacle.empty()
                   ? "if one half is lost, the other goes on by itself, and no write is lost"
                   : "no half may fail, because " + obstacle;
    return "tie-breaker " + any->store + ": " + text + "\n";
}

}  // namespace quorate::agent
