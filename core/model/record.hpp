// The cluster record: a small document outside of all volumes. It names the lineage of the cluster
// and, for each replica, the identity that its volume must have. Agents write it by
// compare-and-swap only.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/small_map.hpp"
#include "core/model/operation.hpp"
#include "core/model/repairs.hpp"

namespace quorate {

// Each epoch goes through these stages in this order, and never back
// (docs/etcd-facts.md#wiped-majority). Only the first epoch has `gathering`.
enum class RecordStage {
    gathering,  // agents write that their volumes are empty; one with data stops the founding
    forming,    // the founders are named; they bootstrap with one token
    formed,     // a linearizable read has succeeded; no member bootstraps any more
};

// The state of a replica's volume, as the record has it.
enum class VolumeClaim {
    unknown,
    empty,            // while gathering: the volume is empty
    holding,          // the volume is to hold the data of the identity in this entry
    wants_admission,  // there is no usable data; the replica asks to be added as a learner
    expelled,         // its member was removed; the data is to be set aside
    // Only in an adopted cluster. In these three the volume is known by its member, not by a nonce.
    foreign,    // its owner's manager runs the member, and it has no agent
    adopting,   // it is being handed to an agent, which writes `holding` once the member serves
    returning,  // it is being handed back
};
inline bool is_unadopted(VolumeClaim claim) { return claim >= VolumeClaim::foreign; }
inline bool may_run_etcd(VolumeClaim claim) {
    return claim == VolumeClaim::holding || is_unadopted(claim);
}

struct ReplicaEntry {
    MemberId member_id;      // 0: not a member
    Nonce nonce;             // of the last start that was confirmed
    Nonce nonce_next;        // of the next start, announced before the volume is stamped; 0: none
    LogPosition high_water;  // the log of the volume reached at least this
    bool high_water_final = false;  // written at a clean stop: the log ends here
    VolumeClaim claim = VolumeClaim::unknown;
    std::string reason;                    // why it wants admission
    std::string initial_cluster;           // written on admission: how the learner starts
    std::optional<LogPosition> surviving;  // while quorum is lost: where the log ends, exactly
    LogIndex seen;  // with `surviving`: the highest commit that its agent saw
    // The etcd release that last wrote to the volume: raised when that release serves, lowered as
    // soon as an older one is about to start. 0: none has served yet.
    Version etcd_version;
    Nonce answers;  // with `empty`: the nonce that replica 0 had announced before
    // The operation for which this replica has done its part: its etcd has stopped for a restore,
    // or it is healthy enough for a rollout to restart another replica.
    OperationId ready_for = {};
    OperationId generation = {};  // that it ran when it last reported to a rollout
    // The revision of the record that last changed this entry. An old copy of the record can reach
    // any revision again; this shows what it lacks all the same (core/facts/fold_record.cpp).
    RecordRevision changed_in = {};
    bool has_other_history = false;  // with `surviving`: it holds writes that later terms lack
    UnknownFields unknown = {};
    bool operator==(const ReplicaEntry&) const = default;
};

// An approved order to rebuild the cluster from one survivor, until that is done.
struct Rebuild {
    Ordinal survivor;
    LogPosition position;  // the survivor's, as approved
    LogIndex bump;         // how far revisions are raised, so that clients never see them go back
    std::string token;
    // An agent put it back with its copy of the record. It may have been taken back since (S7).
    bool is_from_copy = false;
    UnknownFields unknown = {};
    bool operator==(const Rebuild&) const = default;
};

struct ClusterRecord {
    RecordRevision revision;  // of this document; 0: not written yet
    Lineage lineage;
    Epoch epoch;
    RecordStage stage = RecordStage::gathering;
    std::string token;  // initial-cluster-token of this epoch
    std::vector<Ordinal> founders;
    ClusterId cluster_id;  // 0 until the first member has reported it
    SmallMap<Ordinal, ReplicaEntry> replicas;
    std::optional<Rebuild> rebuild;
    Fence fence;  // of the last writer that held authority
    // Where the cluster runs, NAMESPACE/NAME in Kubernetes. Under another name this record is a
    // copy, and the cluster may still run at home. Empty: any place counts as home.
    std::string home;
    // The last operation. It stays after its end, so that its request cannot open it again.
    std::optional<Operation> operation = {};
    // The one replica that may be down for a planned restart (core/lifecycles/restart.cpp).
    std::optional<Ordinal> turn = {};
    // An agent put this record back from its copy, and no member that serves has updated it yet.
    // Replicas may have joined or run after the copy was made, so it does not show where logs end.
    bool is_from_copy = false;
    // On servers, with `is_from_copy`: the replicas that a person has declared lost. Without it:
    // the half that has lost a tie (core/model/tiebreak.hpp).
    std::vector<Ordinal> given_up = {};
    UnknownFields unknown = {};
    // Agents use only the features up to this level (core/lifecycles/features.cpp).
    FeatureLevel feature_level = {};
    std::optional<Maintenance> maintenance = {};
    bool operator==(const ClusterRecord&) const = default;
};

// Founders are named: from then on volumes can hold data of this lineage.
inline bool is_founded(const ClusterRecord& record) {
    return record.stage != RecordStage::gathering;
}

// Some member is not adopted yet, or no longer (core/rules/adoption.hpp).
inline bool is_adopting(const std::optional<ClusterRecord>& record) {
    return record && std::ranges::any_of(record->replicas, [](const auto& replica) {
               return is_unadopted(replica.second.claim);
           });
}

// As far as the record knows, etcd lists a member for this ordinal. Founders get their ids once the
// cluster has formed.
inline bool is_member(const ClusterRecord& record, Ordinal ordinal, const ReplicaEntry& entry) {
    if (entry.member_id.value != 0) return true;
    return record.stage == RecordStage::forming &&
           std::find(record.founders.begin(), record.founders.end(), ordinal) !=
               record.founders.end();
}

}  // namespace quorate
