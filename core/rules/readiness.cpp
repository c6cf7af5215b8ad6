#include "core/rules/readiness.hpp"

#include <algorithm>

#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/quorum.hpp"

namespace quorate {
namespace {

// A majority disagrees with this member, nothing shows which member is right, or a CORRUPT alarm
// names this one. Found by this agent or reported by another. A member with wrong content serves
// reads as if nothing were wrong (docs/etcd-facts.md#damaged-files).
bool content_is_suspect(const State& state, const MemberStatus& newest) {
    const Facts& facts = state.facts;
    const MemberId self = newest.member_id;
    const auto names_self = [self](const std::vector<MemberId>& ids) {
        return std::find(ids.begin(), ids.end(), self) != ids.end();
    };
    return peers_doubt(state, self) || facts.judged.verdict == HashVerdict::undecided ||
           facts.diverged.contains(self) || names_self(doubted(facts)) ||
           names_self(accused(facts));
}

// The founders that exist before the next replica is created are no quorum of all founders. A
// StatefulSet that creates replicas in order needs only one founder, but more may have been named
// while it still created all at once.
bool others_found(const ClusterRecord& record, Ordinal self) {
    const auto started = std::count_if(record.founders.begin(), record.founders.end(),
                                       [&](Ordinal founder) { return founder <= self; });
    return static_cast<std::size_t>(started) < quorum(record.founders.size());
}

bool none_has_served_for_long(const State& state) {
    const Facts& facts = state.facts;
    return facts.none_serves_since &&
           state.now >= *facts.none_serves_since + facts.settings.policy.quorum_lost_after;
}

// Without a record, only an adoption explains data that no agent has stamped.
bool adoption_may_be_under_way(const Facts& facts) {
    if (const auto& known = newest_record(facts)) return is_adopting(known);
    return facts.disk && facts.disk->shape != DiskShape::empty && !facts.disk->identity;
}

// The only founder has run before and cannot serve, or its volume cannot be used. So other members
// may have been added since this record was written.
bool others_joined(const State& state) {
    const Facts& facts = state.facts;
    const bool has_run = facts.etcd_running || state.replica.phase == ReplicaPhase::parked;
    return has_run && none_has_served_for_long(state);
}

// After all replicas were stopped, the members up to this one are no quorum, so they cannot serve
// yet.
bool too_few_so_far(const ClusterRecord& record, Ordinal self) {
    std::size_t members = 0;
    std::size_t started = 0;
    for (const auto& [ordinal, entry] : record.replicas) {
        if (entry.member_id.value == 0) continue;
        ++members;
        if (ordinal <= self) ++started;
    }
    return members > 0 && started < quorum(members);
}

}  // namespace

bool is_ready(const State& state, const MemberStatus& newest) {
    return state.facts.etcd_running && newest.serves && !content_is_suspect(state, newest);
}

bool awaits_peers(const State& state, const MemberStatus& newest) {
    const Facts& facts = state.facts;
    const auto& known = newest_record(facts);
    if (is_ready(state, newest)) return false;
    // The rollout would go on to a pod without an agent, which stops whatever the quorum needs.
    if (adoption_may_be_under_way(facts) && !none_has_served_for_long(state)) return false;
    // The record may be on the volume of a replica that is created later.
    if (!known) return state.replica.phase == ReplicaPhase::parked && facts.record_known;
    const Ordinal self = facts.settings.self;
    // A restore has stopped every etcd, and only its seed can finish it.
    if (restore_holds_etcd(facts) && running_restore(facts)->seed > self) return true;
    const ClusterRecord& record = *known;
    if (!is_founded(record)) return false;
    if (record.rebuild) return record.rebuild->survivor > self;
    if (state.cluster.phase == ClusterPhase::quorum_lost ||
        state.cluster.phase == ClusterPhase::parked)
        return true;
    if (record.stage == RecordStage::forming)
        return others_found(record, self) || others_joined(state);
    // The store went back, and only a replica whose volume holds data may put the record back.
    if (!facts.record && !some_member_serves(facts)) return true;
    // A missing replica may hold the copy that decides.
    if (facts.etcd_running && content_is_suspect(state, newest)) return true;
    if (state.replica.phase == ReplicaPhase::awaiting_admission)
        return !some_member_serves(facts) || peers_doubt_some_member(state);
    const bool has_done_its_part =
        facts.etcd_running || !silent_members_that_may_be_ahead(facts).empty();
    // If other members serve, the replicas below this one exist already.
    return has_done_its_part && too_few_so_far(record, self) && !some_member_serves(facts);
}

bool passes_readiness_probe(const State& state, const MemberStatus& newest) {
    const auto& desired = state.facts.desired;
    const bool in_order = desired && desired->policy == PodManagement::ordered;
    return is_ready(state, newest) || (in_order && awaits_peers(state, newest));
}

bool is_unread(const State& state) {
    return state.replica.phase == ReplicaPhase::examining && !state.facts.disk &&
           state.facts.disk_unread.times > 0;
}

std::string why_unread(const State& state) {
    return "the volume cannot be examined: " + state.facts.disk_unread.why;
}

}  // namespace quorate
