// `vcluster restore` writes a snapshot key by key into an etcd that serves. When all data is lost,
// the pod of that restore therefore gets an empty etcd. That etcd is provisional: vCluster starts
// its pods again also after a restore that has failed, and they must not find it.
#pragma once

#include <cstdint>
#include <optional>

#include "core/model/record.hpp"
#include "core/rules/record_edits.hpp"

namespace quorate {

struct ProvisionalData {
    std::uint64_t key_records = 0;
    Revision newest_key;
    Revision compacted;
};

// vCluster's last step is a compaction at the revision of its last key [vCluster v0.36.1
// pkg/snapshot restoreKeyValueSnapshot].
inline bool restore_has_finished(const ProvisionalData& data) {
    return data.key_records > 0 && data.compacted >= data.newest_key;
}

struct VClusterRestoreFacts {
    bool is_restore_pod = false;
    bool volume_is_empty = false;
    // Of the volume of replica 0, if another pod has made it provisional.
    std::optional<ProvisionalData> provisional = {};
    bool is_founded = false;
    bool other_volumes_exist = false;
};

enum class VClusterRestoreStep { none, accept_data, set_data_aside, begin_provisionally };

inline VClusterRestoreStep next_vcluster_restore_step(const VClusterRestoreFacts& facts) {
    using enum VClusterRestoreStep;
    if (facts.provisional)
        return restore_has_finished(*facts.provisional) ? accept_data : set_data_aside;
    const bool all_is_lost =
        facts.is_founded && facts.volume_is_empty && !facts.other_volumes_exist;
    return facts.is_restore_pod && all_is_lost ? begin_provisionally : none;
}

// The other replicas have neither a pod nor a volume, so no agent of theirs will say so.
inline ClusterRecord with_only_first_replica(const ClusterRecord& record) {
    ClusterRecord next = record;
    for (const auto& [ordinal, entry] : record.replicas)
        if (ordinal != Ordinal{0}) next.replicas.erase(ordinal);
    return as_revision_after(record, std::move(next));
}

}  // namespace quorate
