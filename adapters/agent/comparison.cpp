#include "adapters/agent/comparison.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>

#include "adapters/base/random.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/revisions/running_db.hpp"
#include "core/facts/sizes.hpp"
#include "core/rules/content.hpp"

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

// A hash at an old revision says little, and takes as long as any other. So the comparison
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

// Not answered: the agent cannot make it, or not until `end`.
ContentHash hash_by_agent(const AskForHash& ask, const MemberStatus& status, Revision at,
                          Instant end) {
    const peer::HashRequest request{random_number(), status.member_id, at};
    while (clock::since_boot() < end) {
        const auto progress = ask(request);
        if (!progress) break;
        if (*progress) {
            ContentHash hash = **progress;
            hash.member_id = status.member_id;
            return hash;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(25));  // no answer waits for the end
    }
    return {};
}

using Statuses = SmallMap<Ordinal, MemberStatus>;
using Hashes = SmallMap<Ordinal, ContentHash>;

bool some_are_large(const Statuses& statuses) {
    return std::ranges::any_of(
        statuses, [](const auto& one) { return one.second.db_size > etcd_hashes_up_to; });
}

// Only those that were made. All agents work at once.
Hashes hashes_by_agents(const std::function<AskForHash(Ordinal)>& agent_of,
                        const Statuses& statuses, Revision at, Instant end) {
    if (!some_are_large(statuses)) return {};
    std::vector<std::pair<Ordinal, std::future<ContentHash>>> asked;
    for (const auto& [ordinal, status] : statuses)
        if (status.answers)
            asked.emplace_back(ordinal, std::async(std::launch::async, hash_by_agent,
                                                   agent_of(ordinal), status, at, end));
    Hashes hashes;
    for (auto& [ordinal, answer] : asked)
        if (const ContentHash hash = answer.get(); hash.answered) hashes[ordinal] = hash;
    return hashes;
}

}  // namespace

ContentCompared compare_content(Members& members,
                                const std::function<AskForHash(Ordinal)>& agent_of,
                                const CompareContent& command, Span allowed) {
    const Instant began = clock::since_boot();
    Statuses statuses;
    for (const Ordinal ordinal : command.replicas)
        statuses[ordinal] = members.client(ordinal)->status(Span{allowed.us - command.hashing.us});
    const Ordinal first = command.replicas.front();
    const Ordinal last = command.replicas.back();
    const bool has_learner =
        command.replicas.size() == 2 && statuses[first].answers && statuses[last].learner;
    if (has_learner)
        statuses[last] = when_caught_up(*members.client(last), statuses[last],
                                        statuses[first].revision, Span{command.hashing.us / 4});
    ContentCompared compared;
    for (const auto& [ordinal, status] : statuses)
        if (status.answers &&
            (compared.revision == Revision{} || status.revision < compared.revision))
            compared.revision = status.revision;

    // Half of the time is left for members that have to hash their own content.
    const Hashes of_files =
        hashes_by_agents(agent_of, statuses, compared.revision, began + Span{allowed.us / 2});
    const auto ask_etcd = [&](Ordinal ordinal) {
        return compared.hashes[ordinal] =
                   hash_of(*members.client(ordinal), statuses[ordinal], compared.revision, allowed);
    };
    compared.hashes = of_files;
    bool etcd_disagrees = false;
    // One after the other, so that clients find a member that applies their writes.
    for (const auto& [ordinal, status] : statuses) {
        if (of_files.contains(ordinal)) continue;
        const ContentHash hash = status.answers ? ask_etcd(ordinal) : compared.hashes[ordinal];
        for (const auto& [other, of_file] : of_files)
            etcd_disagrees |= hashes_differ(hash, of_file);
    }
    // A later etcd may hash in another way, and that must not cost a member its data.
    if (etcd_disagrees)
        for (const auto& [ordinal, of_file] : of_files)
            ask_etcd(ordinal);
    // What the two have applied since was not compared.
    if (has_learner)
        for (const Ordinal ordinal : {first, last})
            compared.hashes[ordinal].revision = statuses[ordinal].revision;
    return compared;
}

bool passes_initial_check(const std::filesystem::path& data, const Statuses& others,
                          const std::function<AskForHash(Ordinal)>& agent_of, Span allowed) {
    if (!some_are_large(others)) return false;
    const Instant end = clock::since_boot() + allowed;
    const auto at = revisions::revision_before_start(data);
    if (!at) return false;
    std::stop_source stop;
    auto hashing =
        std::async(std::launch::async, revisions::hash_before_start, data, stop.get_token());
    const Hashes theirs = hashes_by_agents(agent_of, others, *at, end);
    if (theirs.size() == others.size())
        hashing.wait_for(std::chrono::microseconds((end - clock::since_boot()).us));
    stop.request_stop();
    const auto own = hashing.get();
    return own && replaces_initial_check(*own, theirs, others.size());
}

}  // namespace quorate::agent
