#include "core/rules/take_over.hpp"

#include <algorithm>

#include "core/facts/acknowledged.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/revision_jump.hpp"

namespace quorate {
namespace {

// As the agent of this replica has last read its volume. nullopt: not in the record's epoch.
std::optional<Reach> reported_reach(const Facts& facts, Ordinal replica) {
    const PeerFact* peer = facts.peers.find(replica);
    std::optional<Reach> reach;
    if (replica == facts.settings.self)
        reach = own_reach(facts);
    else if (peer != nullptr)
        reach = peer->report.reach;
    if (!reach || reach->epoch != facts.record->epoch || reach->last == LogPosition{})
        return std::nullopt;
    return reach;
}

bool knows_of_later_entries(const ClusterRecord& record, const Survivor& best) {
    return std::ranges::any_of(record.replicas, [&](const auto& replica) {
        const ReplicaEntry& entry = replica.second;
        return best.position < entry.high_water || best.position.index < entry.seen ||
               (entry.surviving && entry.has_other_history);
    });
}

}  // namespace

bool every_quorum_survives(const Facts& facts, const ClusterRecord& record,
                           const RecoveryPlan& plan) {
    const Survivor& best = plan.survivors.front();
    const auto of_best = reported_reach(facts, best.ordinal);
    if (!of_best || of_best->voters.empty() || record.stage != RecordStage::formed ||
        knows_of_later_entries(record, best))
        return false;
    // The other side may have taken over first.
    if (of_best->revision < backup_read(facts).value_or(BackupRead{}).newest) return false;
    const std::vector<MemberId>& voters = of_best->voters;
    std::size_t witnesses = 0;
    for (const Survivor& survivor : plan.survivors) {
        const auto reach = reported_reach(facts, survivor.ordinal);
        if (reach && best.position.index < reach->commit_seen) return false;
        const MemberId member = record.replicas.find(survivor.ordinal)->member_id;
        if (reach && reach->last == survivor.position && reach->voters == voters &&
            std::ranges::contains(voters, member))
            ++witnesses;
        else if (survivor == best)
            return false;
    }
    return voters.size() < witnesses + quorum(voters.size());
}

ClusterRecord with_reported_survivors(const Facts& facts) {
    ClusterRecord record = with_survivor(facts);
    for (auto& [replica, entry] : record.replicas) {
        const ProbeFact* probe = facts.probes.find(replica);
        if (replica == facts.settings.self || entry.claim != VolumeClaim::holding ||
            probe == nullptr || probe->status.machine_is_away)
            continue;
        if (const auto reach = reported_reach(facts, replica)) entry.surviving = reach->last;
    }
    return record;
}

std::optional<ClusterRecord> record_after_give_up(const State& state) {
    const Facts& facts = state.facts;
    const ClusterPhase phase = state.cluster.phase;
    // The other agents notice the loss of the quorum at about the same time.
    const bool all_have_read =
        phase == ClusterPhase::parked ||
        (phase == ClusterPhase::quorum_lost &&
         state.now >= state.cluster.since + facts.settings.policy.peers_wait);
    if (!may_be_taken_over(facts.settings) || !all_have_read || !facts.disk ||
        own_entry(facts) == nullptr)
        return std::nullopt;
    ClusterRecord record = with_reported_survivors(facts);
    mark_as_copy(record);
    return record;
}

bool has_stopped_for_rebuild(const Facts& facts, Ordinal replica) {
    const auto reach = reported_reach(facts, replica);
    return reach && reach->voters.empty() && reach->last <= facts.record->rebuild->position;
}

LogIndex bump_of_rebuild(const State& state) {
    const Facts& facts = state.facts;
    const ClusterRecord& record = *facts.record;
    const Rebuild& order = *record.rebuild;
    const auto may_hold_more = [&](const auto& replica) {
        return replica.first != order.survivor && replica.second.surviving &&
               !has_stopped_for_rebuild(facts, replica.first);
    };
    if (order.bump != LogIndex{} || record.stage != RecordStage::formed ||
        std::ranges::none_of(record.replicas, may_hold_more))
        return order.bump;
    return {static_cast<std::uint64_t>(revision_jump(state.now))};
}

}  // namespace quorate
