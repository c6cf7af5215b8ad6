#include "adapters/agent/comparison.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {
namespace {

// Learners are asked on their peer port (docs/etcd-facts.md#learners).
ContentHash hash_of(etcd::Client& client, const MemberStatus& status, Revision at, Span allowed) {
    const auto answer = status.learner ? client.peer_hash(at, status.cluster_id, allowed)
                                       : client.hash(at, allowed);
    const auto* got = std::get_if<ContentHash>(&answer);
    ContentHash hash;
    hash.revision = status.revision;
    if (got != nullptr) hash = *got;
    hash.member_id = status.member_id;
    hash.answered = got != nullptr;
    return hash;
}

// A hash at an old revision says little, and stalls the leader for as long as any other. So it
// waits while the learner is still applying the log, but leaves time for the hashes.
MemberStatus when_caught_up(etcd::Client& client, MemberStatus learner, Revision goal, Span time) {
    constexpr Span patience = seconds(2);
    const Instant end = clock::since_boot() + time;
    Instant until = std::min(end, clock::since_boot() + patience);
    while (learner.revision < goal && clock::since_boot() < until) {
        std::this_thread::sleep_for(std::chrono::milliseconds(50));  // etcd has no call that waits
        const MemberStatus now = client.status(patience);
        if (!now.answers || now.member_id != learner.member_id) continue;
        if (now.applied > learner.applied) until = std::min(end, clock::since_boot() + patience);
        learner = now;
    }
    return learner;
}

ContentCompared compare_voters(Members& members, const SmallMap<Ordinal, MemberStatus>& statuses,
                               Span allowed) {
    ContentCompared compared;
    for (const auto& [ordinal, status] : statuses)
        if (status.answers &&
            (compared.revision == Revision{} || status.revision < compared.revision))
            compared.revision = status.revision;
    // One after the other, so that clients find a member that applies their writes.
    for (const auto& [ordinal, status] : statuses)
        compared.hashes[ordinal] =
            status.answers ? hash_of(*members.client(ordinal), status, compared.revision, allowed)
                           : ContentHash{};
    return compared;
}

}  // namespace

ContentCompared compare_content(Members& members, const CompareContent& command, Span allowed) {
    SmallMap<Ordinal, MemberStatus> statuses;
    for (const Ordinal ordinal : command.replicas)
        statuses[ordinal] = members.client(ordinal)->status(Span{allowed.us - command.hashing.us});
    if (command.replicas.size() != 2) return compare_voters(members, statuses, allowed);
    const MemberStatus voter = statuses[command.replicas.front()];
    MemberStatus learner = statuses[command.replicas.back()];
    if (!voter.answers || !learner.answers || !learner.learner)
        return compare_voters(members, statuses, allowed);

    const auto of_voter = members.client(command.replicas.front());
    const auto of_learner = members.client(command.replicas.back());
    learner = when_caught_up(*of_learner, learner, voter.revision, Span{command.hashing.us / 4});
    ContentCompared compared;
    compared.revision = std::min(voter.revision, learner.revision);
    auto learners = std::async(std::launch::async, hash_of, std::ref(*of_learner), learner,
                               compared.revision, allowed);
    ContentHash voters = hash_of(*of_voter, voter, compared.revision, allowed);
    voters.revision = voter.revision;
    compared.hashes[command.replicas.front()] = voters;
    compared.hashes[command.replicas.back()] = learners.get();
    return compared;
}

}  // namespace quorate::agent
