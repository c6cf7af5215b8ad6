#include "core/facts/fold_record.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"

namespace quorate {
namespace {

// Two restores or rebuilds have opened the same epoch, the second on a replica that could not know
// of the first. Neither record is a copy of the other, so their revisions say nothing.
bool are_of_other_timelines(const ClusterRecord& a, const ClusterRecord& b) {
    if (a.epoch != b.epoch || a.epoch <= Epoch{1}) return false;
    const bool have_ids = a.cluster_id != ClusterId{} && b.cluster_id != ClusterId{};
    return a.founders != b.founders || (have_ids && a.cluster_id != b.cluster_id);
}

// `seen` is older than `known`, or missing. A record of replicas that gather for another cluster
// counts as older than a founded cluster's record: those replicas found no record and know of no
// cluster. A stage never returns within an epoch, whereas a revision can be reached again from an
// older record.
bool goes_back(const ClusterRecord& known, const std::optional<ClusterRecord>& seen) {
    if (!seen) return true;
    if (seen->lineage != known.lineage) return is_founded(known) && !is_founded(*seen);
    if (are_of_other_timelines(known, *seen)) return false;
    return std::tuple(seen->epoch, seen->stage, seen->revision) <
           std::tuple(known.epoch, known.stage, known.revision);
}

// `seen` with the entries that `known` has in a later state, as the revision after `seen`; nullopt:
// there are none. If there are, `seen` comes from an old copy that agents have written to. Both
// records may then hold starts and admissions that the other lacks, so neither replaces the other.
std::optional<ClusterRecord> with_later_entries(const ClusterRecord& known,
                                                const std::optional<ClusterRecord>& seen) {
    if (!seen || !is_founded(known) || seen->lineage != known.lineage ||
        seen->epoch != known.epoch || are_of_other_timelines(known, *seen))
        return std::nullopt;
    std::optional<ClusterRecord> merged;
    for (const auto& [ordinal, entry] : known.replicas) {
        const ReplicaEntry* there = seen->replicas.find(ordinal);
        if (entry.changed_in <= (there != nullptr ? there->changed_in : RecordRevision{})) continue;
        if (!merged) merged = seen;
        merged->replicas[ordinal] = entry;
    }
    if (merged) merged->revision.value = std::max(known.revision.value, seen->revision.value + 1);
    return merged;
}

// `seen` names another start of a member that has run since the start that `known` names.
bool replaces_start(const ClusterRecord& known, const ClusterRecord& seen, Ordinal replica) {
    const ReplicaEntry* here = known.replicas.find(replica);
    const ReplicaEntry* there = seen.replicas.find(replica);
    return here != nullptr && there != nullptr && here->claim == VolumeClaim::holding &&
           here->member_id != MemberId{} && there->member_id == here->member_id &&
           here->nonce != Nonce{} && there->nonce != Nonce{} && there->nonce != here->nonce &&
           there->nonce != here->nonce_next;
}

// A quorum of the servers went back together with its record and has gone on, and now the record of
// the server that was away has won. That record names starts of the members from the history that
// they have lost. It is no successor of `known` if it has changed this replica's entry at a
// revision that `known` has passed, or if a quorum that serves seems to have restarted at once.
bool is_of_a_lost_history(const State& state, const ClusterRecord& seen) {
    const Facts& facts = state.facts;
    const Ordinal self = facts.settings.self;
    const ClusterRecord& known = *facts.record;
    if (seen.lineage != known.lineage || seen.epoch != known.epoch ||
        are_of_other_timelines(known, seen) || !replaces_start(known, seen, self) ||
        known.replicas.find(self)->nonce != facts.stamped || !facts.etcd_running ||
        !serves(facts, self) || state.now < awake_since(facts))
        return false;
    // with_later_entries() keeps an entry that is later here. An older release dates no entry.
    const RecordRevision changed_in = seen.replicas.find(self)->changed_in;
    if (changed_in == RecordRevision{} || changed_in < known.replicas.find(self)->changed_in)
        return false;
    std::size_t members = 0;
    std::size_t replaced = 0;
    for (const auto& [replica, entry] : known.replicas) {
        members += entry.member_id != MemberId{};
        replaced += replaces_start(known, seen, replica) && serves(facts, replica);
    }
    return changed_in <= known.revision || replaced >= std::max<std::size_t>(2, members / 2 + 1);
}

// Makes each entry later than those of `seen`, so that no agent takes one back from that record.
void supersede(ClusterRecord& known, const ClusterRecord& seen) {
    known.revision.value = std::max(known.revision.value, seen.revision.value) + 1;
    for (auto& [replica, entry] : known.replicas)
        entry.changed_in = known.revision;
}

void note_behind(State& state, const std::optional<ClusterRecord>& there) {
    Facts& facts = state.facts;
    if (!facts.record_there) facts.record_behind_at = state.now;
    facts.record_there = there ? there->revision : RecordRevision{};
    facts.record_older = facts.record ? std::nullopt : there;
}

// The copy on a volume is from before its start was confirmed. An etcd that runs on the volume
// proves that the confirmation was written.
ClusterRecord copy_on(const VolumeIdentity& volume, const Facts& facts) {
    ClusterRecord copy = *volume.record;
    ReplicaEntry* entry = copy.replicas.find(volume.ordinal);
    if (!facts.found_etcd || entry == nullptr || entry->nonce_next != volume.nonce) return copy;
    entry->nonce = std::exchange(entry->nonce_next, Nonce{});
    entry->high_water_final = false;
    ++copy.revision.value;
    entry->changed_in = copy.revision;
    return copy;
}

void note_rebuild(State& state) {
    Facts& facts = state.facts;
    if (!facts.record || !facts.record->rebuild) {
        facts.rebuild_seen_at = Instant{};
        return;
    }
    if (facts.rebuild_seen_at == Instant{}) facts.rebuild_seen_at = state.now;
    // An approval is valid for one order. If that order is taken back, a new one needs a new
    // approval.
    facts.approved_token.reset();
}

void take_record(State& state, const RecordSeen& seen) {
    Facts& facts = state.facts;
    if (facts.record && seen.record && is_of_a_lost_history(state, *seen.record))
        supersede(*facts.record, *seen.record);
    const auto& newest = facts.record ? facts.record : facts.record_before;
    const bool gathers_anew =
        !facts.record && newest && seen.record && seen.record->lineage != newest->lineage;
    if (newest && goes_back(*newest, seen.record) && !gathers_anew)
        return note_behind(state, seen.record);
    auto merged = newest ? with_later_entries(*newest, seen.record) : std::nullopt;
    if (merged && facts.record) {
        facts.record = std::move(merged);
        note_rebuild(state);
        return note_behind(state, seen.record);
    }
    facts.record_there.reset();
    facts.record_older.reset();
    facts.record_behind_at = Instant{};
    facts.record = seen.record;
    // What an earlier life knew counts once the volume shows that it is of this cluster.
    if (!merged && newest_record(facts) == facts.record) facts.record_before.reset();
    note_rebuild(state);
}

}  // namespace

void vouch_for_record(State& state) {
    Facts& facts = state.facts;
    if (!facts.disk || !facts.disk->identity) return;
    const VolumeIdentity& volume = *facts.disk->identity;
    auto& before = facts.record_before;
    // The copy on a volume without data does not count: it may be from before the first start, and
    // what ran since is lost.
    const bool copied = volume.record && facts.disk->shape != DiskShape::empty;
    if (copied) {
        ClusterRecord copy = copy_on(volume, facts);
        if (!before || before->lineage != volume.lineage || goes_back(copy, before))
            before = std::move(copy);
    }
    const bool ours = before && before->lineage == volume.lineage;
    if (!ours || !facts.record_known || !facts.record_unreadable.empty()) return;
    if (goes_back(*before, facts.record)) {
        if (!facts.record_there) note_behind(state, facts.record);
        facts.record = with_starts_since(std::move(*before), facts);
        facts.record_older.reset();
    } else if (auto merged = with_later_entries(*before, facts.record)) {
        if (!facts.record_there) note_behind(state, facts.record);
        facts.record = std::move(merged);
    }
    before.reset();
}

void accept_older_record(Facts& facts) {
    const auto& older = facts.record_older;
    if (!older || older->stage != RecordStage::formed || !facts.disk ||
        facts.disk->shape != DiskShape::empty)
        return;
    const bool serves =
        std::any_of(facts.probes.begin(), facts.probes.end(), [&](const auto& probe) {
            const MemberStatus& status = probe.second.status;
            return status.serves && status.cluster_id == older->cluster_id;
        });
    if (!serves) return;
    facts.record = std::exchange(facts.record_older, std::nullopt);
    facts.record_before.reset();
    facts.record_there.reset();
    facts.record_behind_at = Instant{};
}

void fold_record(State& state, const RecordSeen& seen) {
    state.facts.record_known = true;
    state.facts.record_unreadable = seen.unreadable;
    if (!seen.unreadable.empty()) return;
    take_record(state, seen);
    vouch_for_record(state);
}

}  // namespace quorate
