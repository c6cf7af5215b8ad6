#include "core/facts/history.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"

namespace quorate {
namespace {

// An equal index is left out: etcd raises the applied index of its status before the term.
bool contradicts(const OwnHistory& own, LogPosition committed_elsewhere) {
    return committed_elsewhere.term > own.committed.term &&
           committed_elsewhere.index < own.committed.index;
}

// A member that was started with --force-new-cluster keeps the cluster's id and leads itself in a
// later term. Its history must not stop the others.
bool majority_follows(const Facts& facts, MemberId leader) {
    std::size_t members = 0;
    std::size_t followers = 0;
    for (const auto& [replica, entry] : facts.record->replicas) {
        if (!is_member(*facts.record, replica, entry)) continue;
        ++members;
        const ProbeFact* probe = facts.probes.find(replica);
        if (probe != nullptr && probe->status.member_id == entry.member_id &&
            probe->status.leader == leader)
            ++followers;
    }
    return leader != MemberId{} && followers > members / 2;
}

bool serves_in_later_term(const OwnHistory& own, const MemberStatus& other) {
    return own.member_id != MemberId{} && other.serves && other.cluster_id == own.cluster_id &&
           other.member_id != own.member_id && other.term > own.committed.term;
}

std::optional<HistoryConflict> conflict_with(const Facts& facts, Ordinal replica,
                                             const MemberStatus& other) {
    const OwnHistory& own = facts.history;
    if (!serves_in_later_term(own, other)) return std::nullopt;
    // The other log may have grown past this one by now. No report stops a member that serves.
    const PeerFact* peer = facts.peers.find(replica);
    if (peer != nullptr && peer->report.self.member_id == other.member_id &&
        peer->report.first_served <= position_of(other) &&
        contradicts(own, peer->report.first_served) && !serves(facts, facts.settings.self))
        return HistoryConflict{replica, peer->report.first_served};
    if (other.leader == other.member_id && contradicts(own, position_of(other)))
        return HistoryConflict{replica, position_of(other)};
    return std::nullopt;
}

// A member has served on this volume after a restore or a rebuild that the record lacks. The copy
// of the record shows that: a volume that was rebuilt in vain has none of its own epoch.
bool ran_in_unrecorded_timeline(const DiskReport& disk, const ClusterRecord& record) {
    if (disk.shape == DiskShape::empty || !disk.identity || !disk.identity->record) return false;
    const ClusterRecord& copy = *disk.identity->record;
    if (copy.lineage != record.lineage || copy.epoch != disk.identity->epoch) return false;
    if (copy.epoch != record.epoch) return copy.epoch > record.epoch;
    return copy.cluster_id != ClusterId{} && copy.cluster_id == disk.cluster_id &&
           record.cluster_id != ClusterId{} && copy.cluster_id != record.cluster_id;
}

// A member that was cut off may follow the leader of another history with its term at once, so it
// serves again before the first report arrives.
bool has_served_throughout(const State& state) {
    const Facts& facts = state.facts;
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    return serves(facts, facts.settings.self) &&
           state.now >= std::max(own->healthy_since, facts.slept_at) +
                            facts.settings.policy.stability_window;
}

}  // namespace

void note_own_history(OwnHistory& history, const DiskReport& disk) {
    if (disk.in_use) return;
    OwnHistory read{disk.cluster_id, disk.member_id, {disk.last.term, disk.commit}, {}, {}};
    if (disk.shape != DiskShape::whole) read = {};
    if (const auto& conflict = history.conflict;
        conflict && conflict->entry.index < read.committed.index &&
        (history.member_id == MemberId{} ||
         (history.member_id == read.member_id && conflict->entry.term >= read.committed.term)))
        read.conflict = conflict;
    history = read;
}

void note_own_history(OwnHistory& history, const MemberStatus& own) {
    if (!own.serves) return;
    if (history.member_id != own.member_id) history = {own.cluster_id, own.member_id, {}, {}, {}};
    if (history.first_served == LogPosition{}) history.first_served = position_of(own);
    if (history.committed.index < own.applied) history.committed = {own.term, own.applied};
}

void look_for_history_conflict(Facts& facts) {
    OwnHistory& own = facts.history;
    if (own.conflict || own.member_id == MemberId{} || !facts.record) return;
    for (const auto& [replica, probe] : facts.probes)
        if (const auto conflict = conflict_with(facts, replica, probe.status);
            conflict && majority_follows(facts, probe.status.leader))
            own.conflict = conflict;
}

void note_return_of_peer(State& state, const PeerReported& seen, const PeerFact& before) {
    Facts& facts = state.facts;
    OwnHistory& own = facts.history;
    const Remembered& then = before.report.self;
    const Remembered& now = seen.report.self;
    const auto& record = newest_record(facts);
    // A report from before that restart may arrive just after the first report since.
    const bool may_be_overtaken =
        before.at >= facts.started_at && state.now < before.at + facts.settings.policy.peers_wait;
    if (own.conflict || !record || now.epoch != record->epoch || then.epoch != now.epoch ||
        now.member_id == MemberId{} || then.member_id != now.member_id || then.nonce == now.nonce ||
        may_be_overtaken || has_served_throughout(state))
        return;
    const LogPosition first = seen.report.first_served;
    const LogPosition began_at = first == LogPosition{} ? now.position : first;
    // If the volume is not read yet, note_own_history() compares it later.
    const bool holds_more =
        own.member_id == MemberId{} ? !facts.etcd_running : began_at.index < own.committed.index;
    if (began_at < then.position && holds_more) own.conflict = HistoryConflict{seen.from, began_at};
}

bool has_lost_writes(const Facts& facts) {
    if (!facts.record) return false;
    const auto& disk = facts.disk;
    // A person has approved the restore or the rebuild that has ended the volume's epoch.
    if (disk && disk->identity && disk->identity->epoch < facts.record->epoch) return false;
    if (facts.history.conflict || (disk && ran_in_unrecorded_timeline(*disk, *facts.record)))
        return true;
    // To keep data, one member is evidence enough: the probes of the others may be on their way.
    return std::ranges::any_of(facts.probes, [&](const auto& probe) {
        return conflict_with(facts, probe.first, probe.second.status).has_value();
    });
}

bool report_on_history_is_awaited(const Facts& facts, const Now& now) {
    const auto is_silent = [&](const auto& probe) {
        const PeerFact* peer = facts.peers.find(probe.first);
        // A member that is not adopted yet has no agent that could report.
        const ReplicaEntry* entry =
            facts.record ? facts.record->replicas.find(probe.first) : nullptr;
        const bool has_agent = entry == nullptr || !is_unadopted(entry->claim);
        return has_agent && serves_in_later_term(facts.history, probe.second.status) &&
               (peer == nullptr || peer->at < facts.started_at);
    };
    return std::ranges::any_of(facts.probes, is_silent) && !has_lost_writes(facts) &&
           now < facts.started_at + facts.settings.policy.peers_wait;
}

LogPosition first_served_of(const Facts& facts, const Remembered& self) {
    return self.member_id == facts.history.member_id ? facts.history.first_served : LogPosition{};
}

}  // namespace quorate
