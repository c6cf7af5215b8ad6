// What a person says about repairs: that agents ask before each, that one of them may go ahead,
// and that a replica is left alone for a time (core/rules/repairs.hpp).
#pragma once

#include <optional>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/features.hpp"

namespace quorate {

// Part of the cluster record. Until the end, the member of this replica is not removed and its data
// is not moved. Planned stops of other replicas do not count on its vote.
struct Maintenance {
    Ordinal replica;
    Instant ends_at;  // by the clock of the agent that has recorded it
    Span lasts;       // limits the maintenance for an agent whose clock is behind
    UnknownFields unknown = {};
    bool operator==(const Maintenance&) const = default;
};

// An observation: the setting `repairs` has changed while the agent runs.
struct RepairsSet {
    bool asks_first = false;
    bool operator==(const RepairsSet&) const = default;
};

// An observation: a person allows the replacement of this member and of its replica's data. Every
// agent gets the approval, because several agents take part in one repair.
struct RepairApproved {
    Epoch epoch;
    Ordinal replica;                    // no_replica: the member belongs to none
    MemberId member;                    // 0: the replica has data, but no member any more
    std::vector<Ordinal> keepers = {};  // the voters that keep the quorum meanwhile
    bool operator==(const RepairApproved&) const = default;
};

// An observation: a person begins or prolongs a maintenance, or ends it.
struct MaintenanceRequested {
    Ordinal replica;
    Span lasts;  // 0: it ends now
    bool operator==(const MaintenanceRequested&) const = default;
};

struct RepairApproval {
    RepairApproved of;
    Instant at;
    bool operator==(const RepairApproval&) const = default;
};

// What one life of an agent knows of these.
struct RepairFacts {
    std::vector<RepairApproval> approvals;  // at most one for each replica
    std::optional<MaintenanceRequested> request;
    Instant requested_at;
    Instant maintenance_seen_at;  // when this agent first saw the record's maintenance
    bool operator==(const RepairFacts&) const = default;
};

}  // namespace quorate
