#include "core/rules/identity.hpp"

#include <algorithm>

#include "core/base/check.hpp"
#include "core/base/limits.hpp"

namespace quorate {
namespace {

bool nonce_is_ours(const ReplicaEntry& entry, Nonce nonce) {
    if (nonce.value == 0) return false;
    return nonce == entry.nonce || nonce == entry.nonce_next;
}

// The volume may have forgotten the start that the record confirms, or the record confirms none.
bool start_may_be_forgotten(const ReplicaEntry& entry, const VolumeIdentity& identity) {
    return entry.nonce.value == 0 || identity.former.size() >= limits::former_nonces_max;
}

// That this agent stamped the volume shows only that it passed against the record of that moment.
// That record may have gone back together with the volume, and the newer one may be here by now.
bool nonce_is_ours(const VolumeFacts& facts, const ReplicaEntry& entry) {
    const VolumeIdentity& identity = *facts.disk.identity;
    const bool is_stamped = identity.nonce.value != 0 && identity.nonce == facts.stamped;
    if (is_stamped && start_may_be_forgotten(entry, identity)) return true;
    return nonce_is_ours(entry, identity.nonce) || record_is_before_start(facts.record, identity);
}

std::optional<Discontinuity> of_identity(const VolumeFacts& facts, const ReplicaEntry& entry) {
    if (!may_run_etcd(entry.claim)) return Discontinuity::not_a_member;
    // The owner's manager stamps no volume. Until an agent has, the ids and the log must decide.
    if (is_unadopted(entry.claim) && entry.nonce.value == 0) return std::nullopt;
    if (!facts.disk.identity) return Discontinuity::unidentified;
    const VolumeIdentity& identity = *facts.disk.identity;
    if (identity.lineage != facts.record.lineage) return Discontinuity::other_lineage;
    if (identity.ordinal != facts.self) return Discontinuity::other_ordinal;
    if (identity.epoch != facts.record.epoch) return Discontinuity::other_epoch;
    if (!nonce_is_ours(facts, entry)) return Discontinuity::other_nonce;
    return std::nullopt;
}

std::optional<Discontinuity> of_shape(const DiskReport& disk) {
    switch (disk.shape) {
        case DiskShape::empty:
        case DiskShape::whole:
            return std::nullopt;
        case DiskShape::db_without_wal:
            return Discontinuity::without_wal;
        case DiskShape::wal_without_db:
            // etcd rebuilds the db from a log that begins at 1 (docs/etcd-facts.md#damaged-files).
            if (disk.first_index <= LogIndex{1} && disk.snapshot_index == LogIndex{})
                return std::nullopt;
            return Discontinuity::without_db;
        case DiskShape::unreadable:
            return Discontinuity::damaged;
    }
    return Discontinuity::damaged;
}

}  // namespace

const char* name_of(Discontinuity why) {
    switch (why) {
        case Discontinuity::not_a_member:
            return "not-a-member";
        case Discontinuity::unidentified:
            return "no-identity";
        case Discontinuity::other_lineage:
            return "other-cluster";
        case Discontinuity::other_epoch:
            return "other-epoch";
        case Discontinuity::other_ordinal:
            return "other-replica";
        case Discontinuity::other_nonce:
            return "rolled-back";
        case Discontinuity::behind:
            return "behind-high-water-mark";
        case Discontinuity::other_member:
            return "other-member";
        case Discontinuity::damaged:
            return "damaged";
        case Discontinuity::without_wal:
            return "wal-missing";
        case Discontinuity::without_db:
            return "db-missing";
        case Discontinuity::behind_memory:
            return "behind-peers-memory";
    }
    return "unknown";
}

bool record_is_before_start(const ClusterRecord& record, const VolumeIdentity& identity) {
    const ReplicaEntry* now = record.replicas.find(identity.ordinal);
    const auto is_former = [&](Nonce nonce) {
        return nonce.value != 0 && std::find(identity.former.begin(), identity.former.end(),
                                             nonce) != identity.former.end();
    };
    if (now != nullptr && (is_former(now->nonce) || is_former(now->nonce_next))) return true;
    if (!identity.record || identity.nonce.value == 0) return false;
    const ReplicaEntry* then = identity.record->replicas.find(identity.ordinal);
    return now != nullptr && then != nullptr && then->nonce_next == identity.nonce &&
           now->nonce == then->nonce && now->member_id == then->member_id;
}

std::optional<Discontinuity> discontinuity(const VolumeFacts& facts) {
    const ReplicaEntry* entry = facts.record.replicas.find(facts.self);
    if (entry == nullptr) return Discontinuity::not_a_member;
    const DiskReport& disk = facts.disk;
    if (auto why = of_identity(facts, *entry)) return why;
    if (auto why = of_shape(disk)) return why;
    if (entry->member_id.value != 0 && disk.member_id != entry->member_id)
        return Discontinuity::other_member;
    if (facts.record.cluster_id.value != 0 && disk.cluster_id != facts.record.cluster_id)
        return Discontinuity::other_member;
    if (disk.last < entry->high_water || (disk.identity && disk.last < disk.identity->high_water))
        return Discontinuity::behind;
    if (disk.last < facts.remembered) return Discontinuity::behind_memory;
    return std::nullopt;
}

bool start_unused(const VolumeFacts& facts) {
    const ReplicaEntry* entry = facts.record.replicas.find(facts.self);
    const DiskReport& disk = facts.disk;
    if (disk.shape != DiskShape::empty) return false;
    // The record has a position of its log: etcd ran here, may have voted or acknowledged writes,
    // and its data is gone.
    if (entry != nullptr && entry->high_water != LogPosition{}) return false;
    if (facts.remembered != LogPosition{}) return false;
    if (entry == nullptr || (entry->nonce.value == 0 && entry->nonce_next.value == 0)) return true;
    if (entry->nonce.value == 0 && !disk.identity) return true;  // announced, never stamped
    return disk.identity && disk.identity->lineage == facts.record.lineage &&
           disk.identity->ordinal == facts.self && disk.identity->epoch == facts.record.epoch &&
           nonce_is_ours(*entry, disk.identity->nonce) && !disk.identity->data_seen;
}

}  // namespace quorate
