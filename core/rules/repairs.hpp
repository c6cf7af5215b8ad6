// Which repairs wait for a person. A repair removes the member of a replica that is to stay, or
// moves that replica's data. With `repairs=ask` a repair needs an approval, and during a
// maintenance of its replica it does not happen at all. The rows that decide a repair are the same
// as without these: the planner and the volume table only ask here before they act.
//
// What a person has asked for is no repair: a scale-down, a restore or a rebuild. Neither is the
// removal of a learner that the agents have added themselves, since it has no vote.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/model/state.hpp"

namespace quorate {

enum class RepairHold : std::uint8_t { none, approval, maintenance };

// For the removal of this voter, or of a member that belongs to no replica.
RepairHold hold_on_member(const State& state, Ordinal replica, MemberId member);
// For setting this replica's data aside, and for stopping its etcd to that end.
RepairHold hold_on_own_data(const State& state);

// How long an approval lasts if the repair cannot go ahead: ten minutes by default.
inline Span approval_limit(const Policy& policy) { return policy.command_deadline * 60; }

enum class RepairCause : std::uint8_t {
    lost_data,      // the replica's agent has found no data on its volume
    silent,         // its member has not served for too long
    differs,        // its member's content is not that of the majority
    unusable_data,  // its agent cannot start etcd on the data
    damaged_files,  // its etcd runs, but could not start again
    stranger,       // the member belongs to no replica
};

// A repair that would begin now if a person approved it.
struct WaitingRepair {
    std::string id;  // changes with the facts that a person has judged the repair by
    RepairApproved approval;
    RepairCause cause = RepairCause::lost_data;
    std::string detail = {};  // of unusable data and of damaged files
    Instant since = {};       // zero: not known
    bool operator==(const WaitingRepair&) const = default;
};

// As this agent sees them: the repair of its own data first, and then the next removal.
std::vector<WaitingRepair> waiting_repairs(const State& state);

// For people, without a subject: "has lost its data", and "remove its member, add a learner ...".
std::string cause_in_words(const WaitingRepair& repair);
std::string steps_in_words(const WaitingRepair& repair);

}  // namespace quorate
