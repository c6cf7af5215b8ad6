#include "core/facts/acknowledged.hpp"

#include <algorithm>
#include <limits>

#include "core/facts/evidence.hpp"

namespace quorate {
namespace {

// Up to 3.5 etcd takes its members from the v2 store, and the db may differ. Empty: not known.
std::vector<MemberId> applied_voters(const DiskReport& disk) {
    std::vector<MemberId> voters;
    const auto take = [&](const auto& members) {
        for (const auto& member : members)
            if (!member.learner) voters.push_back(member.id);
    };
    if (disk.stores)
        take(disk.stores->v2);
    else if (!disk.storage_version.empty())
        take(disk.members);
    std::ranges::sort(voters);
    return voters;
}

}  // namespace

void note_voters_reached(Facts& facts) {
    if (!may_be_taken_over(facts.settings) || !facts.etcd_running ||
        !serves(facts, facts.settings.self))
        return;
    const MemberList* list = newest_list(facts);
    if (list == nullptr) return;
    VotersReached now{{std::numeric_limits<std::uint64_t>::max()}, {}};
    bool has_own_member = false;
    for (const ListedMember& member : list->members) {
        if (member.learner) continue;
        const Ordinal replica = ordinal_of(facts, member).value_or(no_replica);
        const ProbeFact* probe = facts.probes.find(replica);
        if (probe == nullptr || !probe->status.answers || probe->status.member_id != member.id)
            return;
        now = {std::min(now.applied, probe->status.applied),
               std::max(now.commit, probe->status.index)};
        has_own_member = has_own_member || replica == facts.settings.self;
    }
    VotersReached& reached = facts.voters_reached;
    if (has_own_member)
        reached = {std::max(reached.applied, now.applied), std::max(reached.commit, now.commit)};
}

void add_voters(Reach& reach, const DiskReport& disk, const Facts& facts) {
    const VotersReached& reached = facts.voters_reached;
    if (reach.last == LogPosition{} || !disk.in_use || reached.applied == LogIndex{} ||
        std::min(reached.applied, disk.consistent_index) < disk.last_member_change ||
        facts.storage_fails_since || !facts.damage.empty())
        return;
    reach.voters = applied_voters(disk);
    reach.commit_seen = reached.commit;
}

}  // namespace quorate
