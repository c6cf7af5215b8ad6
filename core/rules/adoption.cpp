#include "core/rules/adoption.hpp"

#include <algorithm>
#include <utility>

#include "core/facts/evidence.hpp"

namespace quorate {

RunningMember running_member(const MemberStatus& status) {
    return {status.member_id, status.cluster_id, position_of(status), status.version};
}

ClusterRecord adopted_record(Lineage lineage, const std::vector<RunningMember>& members) {
    ClusterRecord record;
    record.revision = RecordRevision{1};
    record.lineage = std::move(lineage);
    record.epoch = Epoch{1};
    record.stage = RecordStage::formed;
    record.token = record.lineage.value + "-1";
    record.cluster_id = members.front().cluster_id;
    for (Ordinal replica{0}; replica.value < members.size(); ++replica.value)
        record.replicas[replica] = foreign_entry(members[replica.value]);
    return record;
}

ReplicaEntry foreign_entry(const RunningMember& member) {
    ReplicaEntry entry;
    entry.claim = VolumeClaim::foreign;
    entry.member_id = member.id;
    entry.high_water = member.position;
    entry.etcd_version = member.version;
    return entry;
}

bool holds_its_member(const ClusterRecord& record, Ordinal replica, const DiskReport& disk) {
    const ReplicaEntry* entry = record.replicas.find(replica);
    return entry != nullptr && disk.shape != DiskShape::empty &&
           disk.member_id == entry->member_id && disk.cluster_id == record.cluster_id &&
           (disk.in_use || disk.last >= entry->high_water);
}

std::vector<Ordinal> unadopted_replicas(const ClusterRecord& record) {
    std::vector<Ordinal> replicas;
    for (const auto& [replica, entry] : record.replicas)
        if (is_unadopted(entry.claim)) replicas.push_back(replica);
    return replicas;
}

std::string as_token(std::uint64_t hash) {
    constexpr std::uint64_t twelfth_digit = 1ULL << 44;
    return hex(MemberId{hash >> 16 | twelfth_digit});
}

std::string adoption_progress(const ClusterRecord& record) {
    const auto in_state = [&](VolumeClaim claim) {
        return static_cast<std::size_t>(std::ranges::count_if(
            record.replicas, [&](const auto& replica) { return replica.second.claim == claim; }));
    };
    const std::size_t adopted = in_state(VolumeClaim::holding);
    return std::to_string(adopted) + " of " +
           std::to_string(adopted + in_state(VolumeClaim::wants_admission) +
                          unadopted_replicas(record).size());
}

}  // namespace quorate
