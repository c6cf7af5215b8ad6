#include "core/rules/sites.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/site_loss.hpp"

namespace quorate {
namespace {

// An agent with a site reports at each heartbeat. So a report after the limit shows that only its
// etcd is silent.
bool agent_is_away(const Facts& facts, Ordinal replica) {
    const PeerFact* peer = facts.peers.find(replica);
    const ProbeFact* probe = facts.probes.find(replica);
    if (probe == nullptr || replica == facts.settings.self) return false;
    return peer == nullptr || (!peer->report.site.empty() &&
                               peer->at < probe->quiet_since + silence_limit(facts, replica));
}

// Some releases of etcd add no member while a voter is down.
bool some_replica_asks_to_join(const Facts& facts) {
    return std::ranges::any_of(facts.record->replicas, [&](const auto& replica) {
        return replica.second.claim == VolumeClaim::wants_admission &&
               facts.desired->includes(replica.first);
    });
}

}  // namespace

std::string site_of(const Facts& facts, Ordinal replica) {
    if (replica == facts.settings.self) return facts.settings.site;
    const PeerFact* peer = facts.peers.find(replica);
    return peer == nullptr ? "" : peer->report.site;
}

std::vector<std::string> sites_of_voters(const Facts& facts) {
    std::vector<std::string> sites;
    if (const MemberList* list = newest_list(facts))
        for (const ListedMember& member : list->members)
            if (!member.learner)
                sites.push_back(site_of(facts, ordinal_of(facts, member).value_or(no_replica)));
    return sites;
}

bool site_needs_vote(const State& state, const MemberState& member) {
    const Facts& facts = state.facts;
    const MemberList* list = newest_list(facts);
    if (list == nullptr || !facts.record || !facts.desired ||
        !facts.desired->includes(member.ordinal) || !agent_is_away(facts, member.ordinal) ||
        some_replica_asks_to_join(facts))
        return false;
    // Voters are removed one at a time. Row M24 asks again after each removal.
    std::vector<std::string> staying;
    for (const ListedMember& listed : list->members) {
        const Ordinal replica = ordinal_of(facts, listed).value_or(no_replica);
        if (listed.learner && replica == member.ordinal) return false;
        if (!listed.learner && replica != member.ordinal)
            staying.push_back(site_of(facts, replica));
    }
    return raises_a_cost(sites_of_voters(facts), staying);
}

bool is_in_leader_site(const Facts& facts, Ordinal replica) {
    const std::string& chosen = facts.settings.leader_site;
    return !chosen.empty() && site_of(facts, replica) == chosen;
}

}  // namespace quorate
