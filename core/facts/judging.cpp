#include "core/facts/judging.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"

namespace quorate {
namespace {

// The members that answered the comparison. Empty without `peers_wait`: journals of releases in
// which agents did not report to each other must fold to the same facts as before.
std::vector<MemberId> members_compared(const Facts& facts, const ContentCompared& compared) {
    std::vector<MemberId> ids;
    if (facts.settings.policy.peers_wait == Span{}) return ids;
    for (const auto& [ordinal, hash] : compared.hashes)
        if (hash.answered && hash.member_id.value != 0) ids.push_back(hash.member_id);
    return ids;
}

// The members in doubt that did not answer a comparison: it says nothing of them.
std::vector<MemberId> doubted_beside(const Facts& facts, const std::vector<MemberId>& answered) {
    std::vector<MemberId> left = doubted(facts);
    left.erase(std::remove_if(left.begin(), left.end(),
                              [&](MemberId id) {
                                  return std::find(answered.begin(), answered.end(), id) !=
                                         answered.end();
                              }),
               left.end());
    return left;
}

// Some voter that did not answer this comparison may do so soon. One that lost its volume, or has
// been silent for long, is not waited for.
bool some_may_still_answer(const Facts& facts, const ContentCompared& compared, Instant now) {
    const MemberList* list = newest_list(facts);
    if (list == nullptr) return false;
    return std::any_of(list->members.begin(), list->members.end(), [&](const ListedMember& member) {
        const auto ordinal = ordinal_of(facts, member);
        if (member.learner || !ordinal) return false;
        const ContentHash* hash = compared.hashes.find(*ordinal);
        if (hash != nullptr && hash->answered) return false;
        const ReplicaEntry* entry = facts.record ? facts.record->replicas.find(*ordinal) : nullptr;
        if (entry != nullptr && entry->claim == VolumeClaim::wants_admission) return false;
        const ProbeFact* probe = facts.probes.find(*ordinal);
        return probe == nullptr || probe->status.answers || probe->status.unresolved ||
               now < probe->quiet_since + facts.settings.policy.unresponsive_after;
    });
}

CompactionsApart compactions_of(const ContentCompared& compared) {
    std::optional<CompactionsApart> seen;
    for (const auto& [ordinal, hash] : compared.hashes) {
        if (!hash.answered) continue;
        if (!seen) seen = {hash.compact_revision, hash.compact_revision, hash.revision};
        seen->lowest = std::min(seen->lowest, hash.compact_revision);
        seen->highest = std::max(seen->highest, hash.compact_revision);
        seen->newest = std::max(seen->newest, hash.revision);
    }
    return seen && seen->lowest != seen->highest ? *seen : CompactionsApart{};
}

// A compaction is an entry of the log. A voter that has applied a later write without it has
// another history, and waiting for the same compact revision would put off the verdict for ever.
bool a_compaction_was_skipped(const CompactionsApart& before, const CompactionsApart& now,
                              Revision compared_at) {
    return now.lowest == before.lowest && now.highest == before.highest &&
           compared_at > before.newest;
}

using Votes = SmallMap<std::uint32_t, std::uint32_t>;  // the number of members for each hash

// Names the members that disagree with a majority at one revision. If one of them is ahead of the
// majority, a person must decide: it may hold the only copy of what the others lost
// (docs/etcd-facts.md#wiped-majority).
void side_with_majority(Facts& facts, const ContentCompared& compared, const Votes& votes) {
    for (const auto& [winner, count] : votes) {
        if (count * 2 <= facts.judged.answered) continue;
        Revision newest;
        for (const auto& [ordinal, hash] : compared.hashes)
            if (hash.answered && hash.hash == winner) newest = std::max(newest, hash.revision);
        bool all_are_behind = true;
        for (const auto& [ordinal, hash] : compared.hashes) {
            if (!hash.answered || hash.hash == winner) continue;
            const bool ahead = hash.revision > newest;
            facts.diverged[hash.member_id] = ahead ? "ahead of the majority" : "";
            all_are_behind = all_are_behind && !ahead;
        }
        if (votes.size() == 1 || !all_are_behind) continue;
        facts.judged.verdict = HashVerdict::minority;
        facts.learners_differed = {};  // another member explains the difference
    }
}

}  // namespace

bool judged_bad(const Facts& facts) {
    return facts.judged.verdict == HashVerdict::minority ||
           facts.judged.verdict == HashVerdict::undecided;
}

void forget_judgement(Facts& facts, const MemberList* now) {
    std::vector<MemberId> left = doubted(facts);
    if (now != nullptr) {
        const std::vector<MemberId> voters = voters_of(*now);
        std::erase_if(left, [&](MemberId id) {
            return voters.size() < 2 || std::find(voters.begin(), voters.end(), id) == voters.end();
        });
    }
    if (facts.judged.at != Instant{}) facts.hashes_at = Instant{};
    // The instant stays with a doubt, because only a later comparison can end it.
    const Instant at = left.empty() ? Instant{} : facts.judged.at;
    facts.judged = HashJudgement{HashVerdict::none, 0, at};
    facts.compared.clear();
    facts.still_doubted = std::move(left);
}

ContentCompared of_voters_only(const Facts& facts, ContentCompared compared) {
    const MemberList* list = newest_list(facts);
    if (list == nullptr) return compared;
    for (auto& [ordinal, hash] : compared.hashes) {
        const bool votes = std::any_of(
            list->members.begin(), list->members.end(),
            [&, of = ordinal, id = hash.member_id](const ListedMember& member) {
                return !member.learner &&
                       (id.value != 0 ? member.id == id : ordinal_of(facts, member) == of);
            });
        if (!votes) hash = {};
    }
    return compared;
}

void judge_hashes(Facts& facts, const ContentCompared& compared, Instant now) {
    Votes votes;
    std::uint32_t answered = 0;
    for (const auto& [ordinal, hash] : compared.hashes) {
        if (!hash.answered) continue;
        ++answered;
        ++votes[hash.hash];
    }
    const CompactionsApart apart = compactions_of(compared);
    const CompactionsApart before = std::exchange(facts.compactions_apart, apart);
    bool comparable =
        apart == CompactionsApart{} || a_compaction_was_skipped(before, apart, compared.revision);
    comparable = comparable && answered > 1;
    if (!comparable && judged_bad(facts)) return;
    // The members that agree now say nothing about one that differed before and did not answer.
    if (votes.size() == 1 && judged_bad(facts) && some_may_still_answer(facts, compared, now))
        return;
    // A member that answered, but was compared with no other, stays in doubt too.
    std::vector<MemberId> known_report;
    if (comparable) known_report = members_compared(facts, compared);
    facts.still_doubted = doubted_beside(facts, known_report);
    facts.diverged.clear();
    facts.judged = HashJudgement{HashVerdict::none, comparable ? answered : 0, now};
    facts.compared.clear();
    if (!comparable) return;
    facts.compared = std::move(known_report);
    facts.judged.verdict = votes.size() == 1 ? HashVerdict::equal : HashVerdict::undecided;
    if (answered > 2) side_with_majority(facts, compared, votes);
}

}  // namespace quorate
