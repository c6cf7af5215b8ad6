// The next single change of membership, or the reason there is none. Pure arithmetic over a view,
// without phases, commands or clock, so that a test can compare it with a brute-force model. Order
// of preference: finish the learner that is being added, remove what is lost, shrink, grow. One
// change at a time (S2), and never below quorum (S1).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/ids.hpp"
#include "core/model/policy.hpp"
#include "core/model/rules.hpp"

namespace quorate {

enum class MemberHealth : std::uint8_t {
    serving,  // a voter that serves linearizable reads, or a learner that answers
    quiet,    // neither, for less than the limit
    failed,   // silent beyond the limit, or its volume or content is lost
};

struct PlannedMember {
    MemberId id;
    std::optional<Ordinal> ordinal;  // nullopt: its peer URL belongs to no replica
    bool learner = false;
    bool leader = false;
    MemberHealth health = MemberHealth::quiet;
    bool stuck = false;    // a learner without progress beyond the limit
    bool recorded = true;  // the record names this member id for its replica
    bool is_held = false;  // its removal as a repair waits for a person (core/rules/repairs.hpp)
    bool operator==(const PlannedMember&) const = default;
};

struct PlanView {
    Desired desired;                     // not paused
    Version version;                     // the oldest among those that answer
    std::vector<PlannedMember> members;  // by id
    std::vector<Ordinal> asking;         // replicas that wait for admission, ascending
    std::vector<Ordinal> expelling;      // the record names a member id that is no longer listed
    bool content_is_disputed = false;    // voters differ, and it is not known which are right
};

enum class PlanKind : std::uint8_t {
    nothing,  // as desired
    wait,     // not as desired, but nothing can be done now
    expel,    // the record still names a member that is gone
    admit,    // go on with the learner: admit it in the record, catch up, promote
    add,      // add a learner for an ordinal
    remove,   // remove a member
};

struct Plan {
    PlanKind kind = PlanKind::wait;
    RuleId rule = RuleId::N01;
    Ordinal ordinal;  // no_replica: the member belongs to none
    MemberId member_id;
    bool lost = false;                       // remove: the member is lost, and not surplus
    std::optional<MemberId> move_leader_to;  // remove: leadership goes there first
    bool operator==(const Plan&) const = default;
};

Plan plan_membership(const PlanView& view);

// The member that is to lead when `leaving` goes: the serving voter with the lowest ordinal,
// because replicas with high ordinals are removed first. nullopt: no other member can lead.
std::optional<MemberId> heir_of(const PlanView& view, MemberId leaving);

// One line for docs/rules.md and explanations.
const char* because(RuleId planner_rule);

}  // namespace quorate
