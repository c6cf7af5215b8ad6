// What a pod does before its agent starts, when its StatefulSet may have run etcd without Quorate.
// An ordered decision table: the first row whose condition holds answers.
//
// Kubernetes replaces the pods in its own order, and the former manager may remove a member as it
// stops. So each new pod makes the record say what it finds: which members have no agent yet, and
// whether etcd still lists its own. It asks only what is true now, so a restart repeats nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/model/disk.hpp"
#include "core/model/policy.hpp"
#include "core/model/record.hpp"

namespace quorate {

// For so long a pod asks for a linearizable list before it goes by the one on its volume.
inline constexpr Span adoption_patience = seconds(10);

struct PodAdoptionFacts {
    Ordinal self;
    std::vector<ReplicaAddress> addresses;  // by ordinal, of at least the desired replicas
    std::uint32_t replicas = 0;             // desired
    std::string token;                      // that a person has given; empty: none
    Version binary;                         // that this pod would start
    Lineage new_lineage;
    std::string home;

    std::optional<ClusterRecord> record;
    DiskReport disk;
    std::vector<Ordinal> foreign_pods;  // the other replicas whose pods exist and have no agent

    // Needed only after PodAdoptionStep::ask_members.
    std::optional<MemberList> list = {};  // linearizable
    SmallMap<Ordinal, MemberStatus> statuses = {};
    Span asked_for = {};  // since the first attempt to get a list
};

enum class PodAdoptionStep : std::uint8_t { start_agent, ask_members, write_record, refuse };

struct PodAdoptionVerdict {
    PodAdoptionStep step;
    const char* because;  // of a refusal: with the next step
};
PodAdoptionVerdict next_pod_adoption_step(const PodAdoptionFacts& facts);

// For PodAdoptionStep::write_record. Its revision follows that of `facts.record`.
ClusterRecord record_after_adoption(const PodAdoptionFacts& facts);

// Twelve hex digits. They do not depend on the members' ids, which change at each restart under a
// manager that removes them.
std::string adoption_token(ClusterId cluster, std::uint32_t replicas);

}  // namespace quorate
