#include "adapters/agent/failover.hpp"

#include <algorithm>
#include <chrono>
#include <thread>
#include <vector>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {
namespace {

// A follower with a shorter log loses its election, and nothing shows that except time. A slow disk
// looks the same, so each further candidate gets twice as long.
constexpr Span first_campaign_time = milliseconds(50);
constexpr int campaigns_max = 4;
// A member without a leader answers the status at once, and then lets the read wait this long.
constexpr Span campaign_poll_limit = milliseconds(20);
constexpr Span campaign_request_limit = milliseconds(200);

struct Candidate {
    Ordinal replica;
    MemberStatus status;
};

std::vector<Candidate> candidates_after(const CrashedLeader& leader) {
    std::vector<Candidate> candidates;
    for (const auto& [ordinal, status] : leader.replicas)
        if (status.leader == leader.id && status.member_id != leader.id && !status.learner)
            candidates.push_back({Ordinal{ordinal}, status});
    std::ranges::stable_partition(
        candidates, [&](const Candidate& one) { return one.status.member_id == leader.successor; });
    return candidates;
}

// False: the member knows of no new leader by `end`. It must be asked in its present term.
bool learns_of_new_leader(Candidate& member, Term crashed_in, Members& members, Instant end) {
    while (clock::since_boot() < end) {
        const MemberStatus now = members.client(member.replica)->status(campaign_poll_limit);
        if (now.member_id == member.status.member_id) {
            if (now.leader != MemberId{} && now.term > crashed_in) return true;
            member.status.term = now.term;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(2));  // etcd has no call that waits
    }
    return false;
}

}  // namespace

etcd::Answer<Done> hand_over_for(const CrashedLeader& leader, Members& members) {
    std::vector<Candidate> candidates = candidates_after(leader);
    if (candidates.empty()) return Refused{Refusal::not_leader, "another member leads already"};
    const Term crashed_in = candidates.front().status.term;
    etcd::Answer<Done> asked = Done{};
    for (int campaign = 0; campaign < campaigns_max; ++campaign) {
        const Candidate& candidate = candidates.front();
        asked = members.ask_to_campaign(candidate.replica, candidate.status, leader.version,
                                        campaign_request_limit);
        // The next candidate votes in this election, so it learns the result and the term.
        std::ranges::rotate(candidates, candidates.begin() + 1);
        const Instant end = clock::since_boot() + first_campaign_time * (1 << campaign);
        if (learns_of_new_leader(candidates.front(), crashed_in, members, end)) return Done{};
    }
    if (!std::holds_alternative<Done>(asked)) return asked;
    return Unknown{"no follower has won an election yet; etcd goes on with its own"};
}

}  // namespace quorate::agent
