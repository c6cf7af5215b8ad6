// What a person can do about a problem: advice in words, and the action that carries it out.
//
//     NextStep{"bring that replica back; run", scale_to(3)}
//
// The core names no command, because the same action is typed differently on a machine and in
// Kubernetes. adapters/status/prompt.hpp spells it for the reader.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.hpp"

namespace quorate {

enum class ActionKind : std::uint8_t {
    scale,          // to `replicas`
    plan_recovery,  // shows what a rebuild from the best survivor would lose
    // No usable copy is left. parked_causes() turns this into one of the next three.
    replace_lost_data,
    plan_salvage,  // shows what damaged volumes still hold
    // These two use the backup that `arguments` names, if one is known.
    plan_restore,         // of a cluster that exists
    begin_from_snapshot,  // creates the cluster again
    abort_operation,
    set_quota,      // to `quota`
    show_log,       // of `replica`
    explain,        // the decisions of `replica`, or of all
    remove_member,  // `member`
    disarm_alarm,
    // These two are for steps that only adapters know.
    run_verb,     // `arguments`: a verb of Quorate, then its flags
    run_program,  // `arguments`: the whole command
    // These two are run on the machine of a member.
    plan_adoption,
    undo_adoption,
};

struct StepAction {
    ActionKind kind = ActionKind::explain;
    std::optional<Ordinal> replica = {};
    std::uint32_t replicas = 0;
    MemberId member = {};
    Bytes quota = {};
    std::vector<std::string> arguments = {};  // quoted for a shell
    bool operator==(const StepAction&) const = default;
};

inline StepAction scale_to(std::uint32_t replicas) {
    return {.kind = ActionKind::scale, .replicas = replicas};
}

// A member of this type is initialized with `NextStep()`. After `{}`, g++ 12 wrongly warns that its
// action may be uninitialized.
struct NextStep {
    std::string advice = {};                // printed before the command, with a colon between
    std::optional<StepAction> action = {};  // absent: no command does it
    bool operator==(const NextStep&) const = default;

    bool is(ActionKind kind) const { return action && action->kind == kind; }
};

// A next step in a row of a table: "advice", or {"advice", ActionKind::plan_recovery}.
struct FixedStep {
    constexpr FixedStep(const char* words = "", std::optional<ActionKind> action = std::nullopt)
        : advice(words), kind(action) {}

    NextStep made() const {
        return {std::string(advice), kind ? std::optional(StepAction{*kind}) : std::nullopt};
    }

    std::string_view advice;
    std::optional<ActionKind> kind;
};

}  // namespace quorate
