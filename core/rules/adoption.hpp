// Adoption: Quorate takes over a running etcd from its owner's manager, one member after the other,
// and copies nothing. Until the last member is adopted, no agent removes a voter, moves a member's
// data or compacts (S27): the members without an agent could not follow. Only a replica whose
// member the former manager has removed joins again.
#pragma once

#include <string>
#include <vector>

#include "core/model/disk.hpp"
#include "core/model/members.hpp"
#include "core/model/record.hpp"

namespace quorate {

// From the status of a member that serves.
RunningMember running_member(const MemberStatus& status);

// The first record of an adopted cluster, in which every member is foreign. The index of a member
// becomes its ordinal.
ClusterRecord adopted_record(Lineage lineage, const std::vector<RunningMember>& members);

// The entry of a member without an agent. Its volume must reach what the member has reported.
ReplicaEntry foreign_entry(const RunningMember& member);

// Whether the owner's manager may start etcd on this data. Data of a removed member, or from before
// a restore, could form a second cluster with other such data (S3).
bool holds_its_member(const ClusterRecord& record, Ordinal replica, const DiskReport& disk);

// The replicas that are not adopted, ascending.
std::vector<Ordinal> unadopted_replicas(const ClusterRecord& record);

// Twelve hex digits of a hash, for a person to copy.
std::string as_token(std::uint64_t hash);

// "1 of 3"
std::string adoption_progress(const ClusterRecord& record);

}  // namespace quorate
