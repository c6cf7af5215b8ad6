// quorate repair shows the repairs that wait for a person under `repairs=ask`, and approves one.
// The agents find a repair and carry it out (core/rules/repairs.hpp); the command only passes the
// approval on, and watches.
#include <algorithm>
#include <iostream>

#include "adapters/status/repairs.hpp"
#include "core/explain.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct RepairArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string id;
    Duration timeout = "10m";
};

std::string subject_of_repair(const RepairApproved& approval) {
    return approval.replica == no_replica ? "member " + hex(approval.member)
                                          : with_names(named({approval.replica}));
}

std::string step_to_allow(const Remote& target, const WaitingRepair& repair) {
    return target.command("repair apply", " --approve " + repair.id);
}

std::string repair_in_words(const Remote& target, const WaitingRepair& repair) {
    const std::vector<Ordinal>& keepers = repair.approval.keepers;
    return subject_of_repair(repair.approval) + " " + cause_in_words(repair) + ". Quorate would " +
           steps_in_words(repair) + ".\n" + with_names(named(keepers)) +
           (keepers.size() == 1 ? " keeps" : " keep") +
           " the quorum. To allow it: " + step_to_allow(target, repair) + "\n";
}

Result<ClusterStatus> status_of_agents(Remote& target) {
    ClusterStatus status = QUORATE_TRY(target.status());
    if (std::ranges::any_of(status.members, [](const auto& one) { return one.agent.has_value(); }))
        return status;
    return failure_of(FailureCause::unreachable,
                      "no agent answers; see " + target.command("status"));
}

std::string why_none_waits(const Remote& target, const ClusterStatus& status) {
    if (!agent::asks_before_repairs(status)) return "no repair waits, since repairs are automatic";
    if (status.phase == agent::Phase::steady) return "no repair waits for an approval";
    return "no repair waits for an approval now; see " + target.command("status");
}

Result<void> plan_repairs(const RepairArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const ClusterStatus status = QUORATE_TRY(status_of_agents(*target));
    if (printed(arguments.format, {{"repairs", agent::repairs_json(status.repairs)}})) return {};
    if (status.repairs.empty()) std::cout << why_none_waits(*target, status) << "\n";
    for (const WaitingRepair& repair : status.repairs)
        std::cout << repair_in_words(*target, repair);
    std::cout << std::flush;
    return {};
}

// Two agents may see different causes for one repair, and a person may have read either id.
std::optional<WaitingRepair> repair_with_id(const ClusterStatus& status, const std::string& id) {
    for (const MemberReport& member : status.members)
        for (const WaitingRepair& repair :
             member.agent ? member.agent->repairs : std::vector<WaitingRepair>())
            if (repair.id == id) return repair;
    return std::nullopt;
}

Result<void> pass_approval_on(const Remote& target, const RepairApproved& approval) {
    const auto replies = ask_each(target, target.replicas(), questions::AllowRepair{approval});
    // The replica that is to be repaired may be away. Its data then needs an approval of its own.
    for (const auto& [replica, answer] : replies)
        if (!answer && std::ranges::count(approval.keepers, replica.ordinal) > 0)
            warn(replica.name + " has not got the approval: " + answer.error().what);
    if (any_answered(replies)) return {};
    return failure_of(FailureCause::unreachable,
                      "no agent has got the approval; repeat the command");
}

// Empty: the repair goes on.
std::string end_of_repair(const ClusterStatus& status, const RepairApproved& approval) {
    const std::string subject = subject_of_repair(approval);
    if (approval.replica == no_replica)
        return std::ranges::count(status.other_members, approval.member,
                                  &agent::OtherMember::member_id) > 0
                   ? ""
                   : subject + " was removed";
    const auto member = std::ranges::find(status.members, approval.replica, &MemberReport::ordinal);
    if (member == status.members.end()) return "";
    if (member->ready && member->role == agent::Role::voter && member->member_id != approval.member)
        return subject + " is repaired, and serves with a new member";
    if (!member->agent && member->role == agent::Role::none)
        return "the member of " + subject + " was removed; " + subject +
               " joins again when it is back";
    return "";
}

// Each agent publishes its state within a second, so a repair may seem to wait for a moment.
Result<Outcome> watch_repair(Remote& target, const RepairApproved& approval, Span timeout) {
    constexpr Span waits_again_after = seconds(15);
    Progress progress(std::cout);
    progress.note_beginning();
    Instant went_ahead_at = clock::since_boot();
    for (Polling polling(target, timeout); polling.next();) {
        const auto status = target.status();
        if (!status) continue;
        if (const std::string end = end_of_repair(*status, approval); !end.empty())
            return changed(end);
        progress.show_readiness(*status);
        const auto waiting =
            std::ranges::find(status->repairs, approval.replica,
                              [](const WaitingRepair& one) { return one.approval.replica; });
        if (waiting == status->repairs.end()) went_ahead_at = clock::since_boot();
        if (clock::since_boot() >= went_ahead_at + waits_again_after)
            return failure_of(FailureCause::refusal,
                              "the facts have changed, so the approval has ended; see " +
                                  target.command("repair plan"));
    }
    return failure_of(FailureCause::timed_out,
                      "the repair is approved, but has not ended; see " + target.command("status"));
}

Result<Outcome> apply_repair(const RepairArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    if (arguments.id.empty())
        return bad_input("--approve is required; " + target->command("repair plan") +
                         " shows the id");
    const ClusterStatus status = QUORATE_TRY(status_of_agents(*target));
    const auto repair = repair_with_id(status, arguments.id);
    if (!repair && status.repairs.empty()) return unchanged(why_none_waits(*target, status));
    if (!repair)
        return failure_of(
            FailureCause::refusal,
            "the repair that waits has another id, so nothing was approved; review it: " +
                target->command("repair plan"));
    QUORATE_TRY(pass_approval_on(*target, repair->approval));
    std::cout << "approved: for " << subject_of_repair(repair->approval) << ", Quorate will "
              << steps_in_words(*repair) << std::endl;
    return watch_repair(*target, repair->approval, Span{arguments.timeout.us});
}

}  // namespace

void add_repair(const Verb& program, NewLocator new_locator) {
    const Verb repair =
        program.add_verb("repair", "shows and approves the repairs that wait under repairs=ask");

    auto planned = std::make_shared<RepairArguments>(new_locator);
    const Verb plan = repair.add_verb("plan", "shows what Quorate would do, and changes nothing");
    planned->add_format(plan);
    planned->locator->add_options(plan);
    plan.runs([planned] { return plan_repairs(*planned); });

    auto applied = std::make_shared<RepairArguments>(new_locator);
    const Verb apply = repair.add_verb("apply", "approves one repair, and watches it");
    apply.add_option("--approve", applied->id, "the id that plan or status has printed");
    apply.add_option("--timeout", applied->timeout, "how long to watch the repair").show_default();
    applied->locator->add_options(apply);
    runs_change(apply, [applied] { return apply_repair(*applied); });
}

}  // namespace quorate::cli
