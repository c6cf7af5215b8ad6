// Whether this etcd may start on this volume: no binary runs on newer data, and no minor release is
// skipped (S18). People replace the binary under the agents, one replica after the other or all at
// once. If the new one does not fit, the replica parks with the reason and the next step before
// etcd touches any data, and goes on once the reason is gone.
//
// The gate looks at the volume, at the releases in the record, and at those that the other replicas
// run. Its rules U01, U02, ... are tried in this order.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/model/disk.hpp"
#include "core/model/rules.hpp"
#include "core/model/state.hpp"

namespace quorate {

struct OtherRelease {
    Ordinal ordinal;
    Version version;  // the release that it runs, or last served with
};

// 0.0.0 stands for: not known.
struct VersionCase {
    Version binary;
    bool has_data = false;                   // else it joins, or founds
    Version stored;                          // has_data: storage version of the db, from 3.6
    Version cluster_version;                 // has_data: what the cluster agreed on
    Version last;                            // has_data: the release that last served on it
    std::vector<OtherRelease> others;        // other members whose release is known, ascending
    std::optional<MembershipStores> stores;  // has_data: as on the disk
    bool v2_requests = false;                // has_data: a start would replay one
    bool refused_by_etcd = false;            // in this life etcd said that the data is newer
    std::string etcd_said;
};

struct VersionGate {
    RuleId rule;
    std::string why;
    std::string next_step;
};

// nullopt: this etcd may start on this volume.
std::optional<VersionGate> version_gate(const VersionCase& input);

// The case of this agent and its volume.
VersionCase version_case(const Facts& facts);

// Empty when both stores name the same members; else the first differences, with ids.
std::string difference_of(const MembershipStores& stores);

// The rolling restarts that lead to a release, one for each step, such that the gate stays open.
struct UpgradePath {
    std::vector<Version> steps;  // the last is the target; empty: there is no way
    bool goes_back = false;      // etcd must enable a downgrade before the only step
    std::string refusal = {};    // why there is no way, and what to do
};
// `running`: the releases of the members; not empty. `available`: those that may be used on the
// way.
UpgradePath upgrade_path(const std::vector<Version>& running, Version target,
                         const std::vector<Version>& available);

// The reason of such a rule; "" for any other.
const char* because_of_gate(RuleId rule);

}  // namespace quorate
